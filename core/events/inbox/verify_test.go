package inbox

import (
	"encoding/json"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
)

const slackCommand = "token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow&channel_id=G8PSS9T3V&channel_name=foobar" +
	"&user_id=U2CERLKJA&user_name=roadrunner&command=%2Fwebhook-collect&text=&response_url=https%3A%2F%2Fhooks.slack.com%2Fcommands" +
	"%2FT1DC2JH3J%2F397700885554%2F96rGlfmibIGlgcZRskXaIFfN&trigger_id=398738663015.47445629121.803a0bc887a14d10d2c447fce8b6703c"

// vector is a request with a valid signature in the header name. Its time is 0 if the scheme signs none.
type vector struct {
	scheme, secret, body string
	time                 int64
	name, signature      string
	headers              map[string]string
}

// GitHub, Slack and Svix publish their vectors. The others are computed with OpenSSL, as Stripe and Shopify describe it.
var vectors = []vector{
	{HexHMAC, "It's a Secret to Everybody", "Hello, World!", 0, "x-signature", "757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17", nil},
	{
		GitHub, "It's a Secret to Everybody", "Hello, World!", 0,
		"x-hub-signature-256", "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17", nil,
	},
	{
		Slack, "8f742231b10e8888abcd99yyyzzz85a5", slackCommand, 1531420618,
		"x-slack-signature", "v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503",
		map[string]string{"x-slack-request-timestamp": "1531420618"},
	},
	standardVector(Standard, "webhook"),
	standardVector(Svix, "svix"),
	standardVector(Svix, "webhook"),
	{Stripe, "whsec_example", `{"id":"evt_1"}`, 1700000000, "stripe-signature", "t=1700000000,v1=" + stripeDigest, nil},
	{Shopify, "shpss_example", `{"id":1}`, 0, "x-shopify-hmac-sha256", "QvBzlTPo5RYh0lGvEXvN6nLJRmU2XrsL6x7vnfUCHCs=", nil},
}

const stripeDigest = "2f6f24854ba5c8d505c37e6fc0a06fc74456f1a4042208e7acdd4bd0bdbd599e"

func standardVector(scheme, prefix string) vector {
	return vector{
		scheme, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", `{"test": 2432232314}`, 1614265330,
		prefix + "-signature", "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
		map[string]string{prefix + "-id": "msg_p5jXN8AQM9LWM0D4loKWxJek", prefix + "-timestamp": "1614265330"},
	}
}

func (v vector) verify(signature, body string, age int64) error {
	headers := map[string]string{v.name: signature}
	maps.Copy(headers, v.headers)
	return schemes[v.scheme].verify(&request{
		SignedRequest: op.SignedRequest{Body: body, Headers: headers},
		source:        &Source{Scheme: v.scheme, SignatureHeader: v.name}, now: time.Unix(v.time+age, 0),
	}, v.secret)
}

func TestSignedTimeExpires(t *testing.T) {
	t.Parallel()
	for _, v := range vectors {
		for age, recent := range map[int64]bool{0: true, 300: true, -300: true, 301: false, -301: false} {
			var want error
			if !recent && v.time != 0 {
				want = errTimestamp
			}
			if err := v.verify(v.signature, v.body, age); !errors.Is(err, want) {
				t.Errorf("%s after %d s: %v, want %v", v.scheme, age, err, want)
			}
		}
	}
}

func TestStripeSendsSeveralSignatures(t *testing.T) {
	t.Parallel()
	v, other := vector{scheme: Stripe, secret: "whsec_example", time: 1700000000, name: "stripe-signature"}, strings.Repeat("0", 64)
	for header, valid := range map[string]bool{
		"t=1700000000,v1=" + other + ",v1=" + stripeDigest + ",v0=" + other: true,
		"v1=" + stripeDigest + ", t=1700000000":                             true,
		"t=1700000000,v1=" + other + ",v0=" + stripeDigest:                  false,
		"t=1700000001,v1=" + stripeDigest:                                   false,
		"v1=" + stripeDigest:                                                false,
	} {
		if err := v.verify(header, `{"id":"evt_1"}`, 0); (err == nil) != valid {
			t.Errorf("%s: %v", header, err)
		}
	}
}

// FuzzVerify checks that only the signed message passes, whatever the signature header contains.
func FuzzVerify(f *testing.F) {
	for _, v := range vectors {
		f.Add(v.signature, v.body)
		f.Add(v.signature, v.body+" ")
		f.Add(v.signature[:len(v.signature)-8], v.body)
		f.Add("", v.body)
	}
	f.Fuzz(func(t *testing.T, signature, body string) {
		for _, v := range vectors {
			err := v.verify(signature, body, 0)
			digits := v.signature[len(v.signature)-42 : len(v.signature)-2] // the last digit of base64 has unused bits
			similar := body == v.body && strings.Contains(strings.ToLower(strings.NewReplacer("\r", "", "\n", "").Replace(signature)), strings.ToLower(digits))
			if signature == v.signature && body == v.body && err != nil || !similar && err == nil {
				t.Errorf("%s: %v", v.scheme, err)
			}
		}
	})
}

// FuzzMessage checks that each accepted body yields a JSON object or array, and a type that patterns can match.
func FuzzMessage(f *testing.F) {
	for _, body := range []string{slackCommand, `payload={"type":"ä/b"}`, "a=1&a=2&b", "a=%ff", "a;b", "[1]", `{"event":{"type":"..*"}}`, `{"type":1}`, ""} {
		f.Add(body, formType, "")
		f.Add(body, "application/json", strings.Repeat("a/", 100))
	}
	f.Fuzz(func(t *testing.T, body, mediaType, messageType string) {
		for scheme := range schemes {
			r := &request{
				SignedRequest: op.SignedRequest{Body: body, Headers: map[string]string{"content-type": mediaType, "x-type": messageType}},
				source:        &Source{Scheme: scheme, TypeHeader: "X-Type"},
			}
			parsed, err := r.parse()
			if err != nil {
				continue
			}
			_, found := r.identify(parsed)
			data, name := parsed.Append(nil), events.InboundName("a", found)
			if !json.Valid(data) || data[0] != '{' && data[0] != '[' || !events.CheckType("inbound."+name) {
				t.Errorf("%s accepted %q as %q", scheme, data, name)
			}
		}
	})
}
