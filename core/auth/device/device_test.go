package device_test

import (
	"encoding/base64"
	"errors"
	"testing"

	"github.com/weir-store/weir/core/auth/device"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// node has the parts of op.Env that tokens use. If outage is set, its keys are unavailable.
type node struct {
	op.Env
	sealer op.Sealer
	outage error
}

func (node) Random(n int) []byte { return make([]byte, n) }

func (n node) Identifier(text string) (op.Identifier, error) {
	if n.outage != nil {
		return op.Identifier{}, n.outage
	}

	return n.sealer.Identifier(text)
}

// A login with an unknown address has the empty user, so such a token would count for all of these addresses.
func TestTokenNeedsAUser(t *testing.T) {
	t.Parallel()
	env := node{sealer: testkit.New(t).Sealer()}

	for user, want := range map[urn.ID]bool{"ann": true, "": false} {
		token, err := device.New(env, user, 0)
		testkit.ExpectCode(t, "create a token", err, "")

		if _, got := token.Digest(env, user, 0); got != want {
			t.Errorf("the token of the user %q is valid: got %t, want %t", user, got, want)
		}
	}
}

// Without the keys, the computed signature consists of zeros.
func TestNoTokenIsValidWithoutKeys(t *testing.T) {
	t.Parallel()
	env := node{outage: errors.New("the keys are unavailable")}
	token := device.Token("random." + base64.RawURLEncoding.EncodeToString(make([]byte, len(op.Digest{}))))

	if _, ok := token.Digest(env, "ann", 1); ok {
		t.Errorf("check %s without keys: got a valid token, want an invalid one", token)
	}
}
