package inbox

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// AnsweredError ends the preparation of a request that succeeds without a log entry. The node replies with the receipt.
type AnsweredError struct{ Receipt Receipt }

func (*AnsweredError) Error() string { return "inbox: the request needs no event" }

// prepare replaces the request by its message, if the signature is valid.
func (in *ReceiveInput) prepare(v *op.View, sealer op.Sealer) error {
	s, err := findActive(v, in.ID)
	if err != nil {
		return err
	}

	r := &request{SignedRequest: in.SignedRequest, source: s, now: time.UnixMicro(int64(v.Time)).UTC()}
	in.SignedRequest = op.SignedRequest{}
	// Slack shows the response to a form to its user. It tests the certificate with a form that has no signature.
	silent := s.Scheme == Slack && r.isForm()
	if silent && strings.Contains("&"+r.Body+"&", "&ssl_check=1&") {
		return &AnsweredError{Receipt{Silent: true}}
	}

	data, err := r.open(sealer)
	if err != nil {
		return err
	}

	if s.Scheme == Slack && text(data, "type") == "url_verification" && text(data, "challenge") != "" {
		return &AnsweredError{Receipt{Challenge: text(data, "challenge")}}
	}

	var messageType string
	in.Message, messageType = r.identify(data)
	if id, ok := received(v, v.Time, messageID(s.ID, in.Message)); ok && events.CheckOpen(v, s.ScopeID) == nil {
		return &AnsweredError{Receipt{EventID: id, Duplicate: true, Silent: silent}}
	}

	encoded := data.Append(nil)
	if err := checkData(encoded); err != nil {
		return err
	}

	if !feature.InboundPresets.Enabled(v) {
		in.Data = encoded
		return checkEarlier(encoded)
	}

	in.Data = op.JSON("{}") // the log has this member, and it must be an object
	in.Content = &content{Data: base64.StdEncoding.EncodeToString(encoded), Name: events.InboundName(s.Name, messageType), Silent: silent}
	in.Content.Hops, err = r.hops()
	return err
}

// open verifies the signature, and returns the body.
func (r *request) open(sealer op.Sealer) (canon.Value, error) {
	secret, ok := sealer.Unseal(r.source.Sealed)
	if !ok {
		return canon.Value{}, fault.New(fault.DependencyUnavailable, "this node cannot decrypt the secret of the source; try again, or set a new secret")
	}
	if err := schemes[r.source.Scheme].verify(r, secret); err != nil {
		return canon.Value{}, fault.New(fault.Unauthenticated, "%s", err.Error())
	}
	return r.parse()
}

// identify returns a digest that is equal for all deliveries of a message, and its type.
func (r *request) identify(data canon.Value) (digest op.Digest, messageType string) {
	id, messageType := schemes[r.source.Scheme].describe(r, data)
	named := r.header(r.source.TypeHeader)
	if messageType = cmp.Or(named, messageType); urn.ContainsToken([]byte(messageType)) {
		messageType = "" // the audit trail would keep it
	}
	return sha256.Sum256([]byte(cmp.Or(id, named+r.Body))), messageType
}

// hops returns the number of webhooks that the message has passed.
func (r *request) hops() (uint64, error) {
	hops, _ := strconv.ParseUint(r.header(events.HeaderHops), 10, 64) // 0 if it is invalid, and the maximum if it is too large
	if hops > events.MaxHops {
		return 0, fault.New(fault.LimitExceeded, "the message has passed more than %d hops; remove the loop of webhooks and sources", events.MaxHops)
	}
	return hops, nil
}
