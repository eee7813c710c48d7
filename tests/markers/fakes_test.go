package markers_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/tests/authenticator"
	"github.com/weir-store/weir/tests/testkit"
	builder "github.com/weir-store/weir/worker/unique"
)

// fakes plays the devices and the partners of the person, and the leader that builds constraints.
type fakes struct {
	*script
	store   *testkit.Solo
	passkey *authenticator.Authenticator
}

// step sets $prepared for the next call. A step of a partner also sets $partnerOrg and $connector.
func (f *fakes) step(name string) {
	f.t.Helper()
	switch name {
	case "passkey":
		f.names["prepared"] = f.passkey.Make(f.text("challenge"), f.text("user"))
	case "assertion":
		f.names["prepared"] = f.passkey.Sign(f.text("challenge"))
	case "signature":
		mac := hmac.New(sha256.New, []byte("a shared secret"))
		mac.Write([]byte(`["` + f.markerOf("inbox.receive body") + `"]`))
		f.names["prepared"] = hex.EncodeToString(mac.Sum(nil))
	case "constraints":
		for more := true; more; {
			var err error
			more, err = builder.Step(f.t.Context(), f.store.Gateway, new(unique.Turns))
			noError(f.t, err)
		}
	default:
		f.partner(name)
	}
}

func (f *fakes) partner(step string) {
	f.t.Helper()
	here, there := testkit.NewSides(f.store, f.text("sam"))
	terms := connector.TermsInput{Send: []string{"invoice"}, Receive: []string{"order"}}
	switch step {
	case "invitation":
		f.names["prepared"] = there.Invite(terms)
	case "connector":
		here.Connect(terms)
	default:
		f.t.Fatalf("the step %s does not exist", step)
	}
	f.names["partnerOrg"], f.names["connector"] = here.OrgID, here.ID
}
