package inbox

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
)

// The vectors are from the documentation of GitHub and of Svix.
var vectors = []struct {
	source                                 Source
	secret, id, timestamp, signature, body string
}{
	{
		Source{Scheme: HexHMAC, SignatureHeader: "Webhook-Signature"},
		"It's a Secret to Everybody", "", "",
		"757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17", "Hello, World!",
	},
	{
		Source{Scheme: Standard},
		"whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330",
		"v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", `{"test": 2432232314}`,
	},
}

// FuzzVerify checks that only the signed message passes, whatever the headers contain.
func FuzzVerify(f *testing.F) {
	for _, v := range vectors {
		f.Add(v.id, v.timestamp, v.signature, v.body)
		f.Add(v.id, v.timestamp, v.signature, v.body+" ")
		f.Add(v.id, "-9223372036854775808", "sha256=", v.body)
	}
	f.Fuzz(func(t *testing.T, id, timestamp, signed, body string) {
		r := op.SignedRequest{Body: body, Headers: map[string]string{"webhook-id": id, "webhook-timestamp": timestamp, "webhook-signature": signed}}
		for _, v := range vectors {
			_, err := verify(&v.source, v.secret, r, 1614265330e6)
			exact := id == v.id && timestamp == v.timestamp && signed == v.signature && body == v.body
			similar := body == v.body && strings.Contains(id, v.id) && strings.Contains(timestamp, v.timestamp) &&
				strings.Contains(strings.ToLower(signed), strings.ToLower(v.signature))
			if exact && err != nil || !similar && err == nil {
				t.Errorf("%s: %v", v.source.Scheme, err)
			}
		}
		if data, err := parseBody(body); err == nil && (!json.Valid(data) || data[0] != '{') {
			t.Errorf("accepted %q", data)
		}
	})
}
