package inbox

import (
	"cmp"

	"github.com/weir-store/weir/core/canon"
)

// The signature schemes. All but the first two are the presets of a sender.
const (
	Standard = "standard"
	HexHMAC  = "hmac_sha256_hex"
	GitHub   = "github"
	Stripe   = "stripe"
	Slack    = "slack"
	Shopify  = "shopify"
	Svix     = "svix"
)

// scheme describes the requests of a sender.
type scheme struct {
	verify func(r *request, secret string) error
	// describe returns the ID and the type of a verified message; each is empty if the sender has none.
	describe func(r *request, data canon.Value) (id, messageType string)
	// typeHeader is the default of Source.TypeHeader.
	typeHeader string
	// base64Secret is set if the key is the decoded secret, and formPayload if forms have JSON in their field payload.
	base64Secret, formPayload bool
}

var schemes = map[string]scheme{
	Standard: {
		verify:       func(r *request, secret string) error { return verifyStandard(r, secret, "webhook") },
		describe:     func(r *request, _ canon.Value) (string, string) { return r.header("Webhook-Id"), "" },
		base64Secret: true,
	},
	HexHMAC: {
		verify:   func(r *request, secret string) error { return verifyHex(r, secret, r.source.SignatureHeader) },
		describe: func(r *request, _ canon.Value) (string, string) { return r.header(r.source.IDHeader), "" },
	},
	GitHub: {
		verify:     func(r *request, secret string) error { return verifyHex(r, secret, "X-Hub-Signature-256") },
		describe:   func(r *request, _ canon.Value) (string, string) { return r.header("X-GitHub-Delivery"), "" },
		typeHeader: "X-GitHub-Event", formPayload: true,
	},
	Stripe: {
		verify:   verifyStripe,
		describe: func(_ *request, data canon.Value) (string, string) { return text(data, "id"), text(data, "type") },
	},
	Slack:   {verify: verifySlack, describe: describeSlack, formPayload: true},
	Shopify: {verify: verifyShopify, describe: describeShopify, typeHeader: "X-Shopify-Topic"},
	Svix: {
		verify: func(r *request, secret string) error { return verifyStandard(r, secret, svixPrefix(r)) },
		describe: func(r *request, data canon.Value) (string, string) {
			return r.header(svixPrefix(r) + "-id"), cmp.Or(text(data, "type"), text(data, "event_type"), text(data, "eventType"))
		},
		base64Secret: true,
	},
}

// svixPrefix returns the first word of the headers. Customers of Svix can choose the names of Standard Webhooks.
func svixPrefix(r *request) string {
	if r.header("Svix-Signature") == "" && r.header("Webhook-Signature") != "" {
		return "webhook"
	}
	return "svix"
}

// describeSlack reads events, interactions and slash commands. Only events have an ID.
func describeSlack(_ *request, data canon.Value) (id, messageType string) {
	event, _ := data.Get("event")
	if messageType = cmp.Or(text(event, "type"), text(data, "type")); messageType == "" && text(data, "command") != "" {
		messageType = "command." + text(data, "command")
	}
	return text(data, "event_id"), messageType
}

// describeShopify identifies a message by its event. One action of a merchant is one event, and can cause several messages.
func describeShopify(r *request, _ canon.Value) (id, messageType string) {
	if event := r.header("X-Shopify-Event-Id"); event != "" {
		return event + "\n" + r.header("X-Shopify-Topic") + "\n" + r.Body, ""
	}
	return r.header("X-Shopify-Webhook-Id"), ""
}

// text returns a member of an object, or "" unless it is a string or a number.
func text(object canon.Value, name string) string {
	member, _ := object.Get(name)
	return member.Text
}
