package email

import (
	"crypto/subtle"
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// DailyTopics is the topic in the token of a digest with several topics. It stands for all topics that are set to daily.
const DailyTopics = "@daily"

// Token returns the token with which a principal stops the e-mails of a topic. It does not expire.
func Token(by op.Sealer, principal urn.ID, topic string) (string, error) {
	subject := string(principal) + " " + topic
	// No identifier has this form, because identifiers are trimmed.
	mac, err := by.Login(" Unsubscribe " + subject)
	return base64.RawURLEncoding.EncodeToString([]byte(subject)) + "." + base64.RawURLEncoding.EncodeToString(mac[:]), err
}

// parseToken returns the principal and the topic of a valid token.
func parseToken(by op.Sealer, token string) (urn.ID, string, error) {
	encoded, _, _ := strings.Cut(token, ".")
	subject, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		return "", "", invalidToken()
	}
	principal, topic, _ := strings.Cut(string(subject), " ")
	want, err := Token(by, urn.ID(principal), topic)
	if err == nil && subtle.ConstantTimeCompare([]byte(token), []byte(want)) != 1 {
		return "", "", invalidToken()
	}
	return urn.ID(principal), topic, err
}

func invalidToken() *fault.Fault {
	return fault.New(fault.InvalidToken, "the link to unsubscribe is not valid; use the complete link from the e-mail")
}

// UnsubscribeInput is the input of Unsubscribe.
type UnsubscribeInput struct {
	Token       string `json:"token,omitempty" op:"query,secret" doc:"the token in the link of an e-mail"`
	PrincipalID urn.ID `json:"principal_id,omitempty" op:"prepared" doc:"the principal in the token"`
	Topic       string `json:"topic,omitempty" op:"prepared" doc:"the topic in the token"`
}

// Unsubscribed is the output of Unsubscribe.
type Unsubscribed struct {
	Topics []string `json:"topics" doc:"the topics whose e-mail is now off"`
}

// Unsubscribe sets the e-mail of a topic to off.
var Unsubscribe = op.NewCommand(Ops, op.Spec[UnsubscribeInput, Unsubscribed]{
	Name:    "unsubscribe",
	Since:   feature.MailManagement,
	Summary: "Stop the e-mails of a topic, with the token from one of them.",
	Doc: "Mail programs send the form List-Unsubscribe=One-Click (RFC 8058). GET returns a page with a button, and changes nothing. " +
		"The token of a digest with several topics stops all topics that are set to daily.",
	Route:   "POST /v1/notifications/unsubscribe",
	Access:  op.Open("update"),
	Options: []op.Option{op.OneClick},
	Faults:  []fault.Code{fault.InvalidToken},
	Example: UnsubscribeInput{Token: "from-the-link"},
	Result:  Unsubscribed{Topics: []string{"billing"}},
	Undo:    op.Reversible("set the preferences again"),
	Alone:   true,
	Prepare: func(env op.Env, in *UnsubscribeInput) (_ string, err error) {
		in.PrincipalID, in.Topic, err = parseToken(env, strings.TrimSpace(in.Token))
		in.Token = ""
		return "", err
	},
	Screen: checkPrincipal,
}, func(tx *op.Tx, in UnsubscribeInput) (Unsubscribed, error) {
	if err := checkPrincipal(tx.View(), in); err != nil {
		return Unsubscribed{}, err
	}
	topics := []string{in.Topic}
	if in.Topic == DailyTopics {
		settings := notifications.PreferencesOf(tx, in.PrincipalID).Topics
		topics = slices.DeleteFunc(slices.Sorted(maps.Keys(settings)), func(t string) bool { return settings[t].Email != notifications.Daily })
	}
	notifications.StopEmail(tx, in.PrincipalID, topics...)
	return Unsubscribed{Topics: append([]string{}, topics...)}, nil
})

// checkPrincipal rejects the token of a principal that a restored backup does not contain.
func checkPrincipal(v *op.View, in UnsubscribeInput) error {
	if _, ok := identity.Find(v, in.PrincipalID); !ok {
		return invalidToken()
	}
	return nil
}
