package auth

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

var byAuthenticator = &state.Index[account]{
	Space: key.Authenticator,
	Keys: func(a *account, add func(key.Key)) {
		for i := range a.Factors {
			if k := a.Factors[i].Key; k != nil && k.Made.ID != "" {
				add(authenticatorKey(k.Made.ID))
			}
		}
	},
}

func authenticatorKey(id string) key.Key {
	digest := sha256.Sum256([]byte(id)) // credential IDs can be long
	return state.Key(key.Authenticator, string(digest[:]))
}

// accountByKey returns the account that a security key is registered with.
func accountByKey(v state.View, id string) (*account, bool) {
	for row := range byAuthenticator.Scan(v, state.Range{Prefix: authenticatorKey(id)}) {
		return find(v, row.PrincipalID), true
	}
	return nil, false
}

// acceptSignature records the use of a security key, or returns why it is rejected.
func (a *account) acceptSignature(tx *op.Tx, s *mfa.Signed) mfa.Flaw {
	flaw := a.Factors.Check(s)
	switch flaw {
	case "":
		a.updateFactor(tx, s.Factor, func(f *mfa.Factor) { f.Step = s.Count })
	case mfa.FlawCopied:
		a.updateFactor(tx, s.Factor, func(f *mfa.Factor) { f.SuspendedAt = tx.Time() })
		a.recordFactor(tx, "alert", s.Factor, fault.Member{Name: "reason", Value: "sign_count_decreased"}, fault.Member{Name: "lifecycle", Value: "suspended"})
	}
	return flaw
}

// disablePasskeyLogin turns passkeys into second factors that require the password. It returns
// the ID of the first one. The caller must store the account.
func (a *account) disablePasskeyLogin() (first urn.ID) {
	a.Factors = slices.Clone(a.Factors) // stored rows are shared between readers
	for i := range a.Factors {
		f := &a.Factors[i]
		if f.Key == nil || !f.Key.Passkey {
			continue
		}
		second := *f.Key
		second.Passkey = false
		f.Key, first = &second, cmp.Or(first, f.ID)
	}
	return first
}

// KeyInput is the input of EnrollKey.
type KeyInput struct {
	Name      string `json:"name,omitempty" op:"max=128" doc:"name for the key, such as phone"`
	Passkey   bool   `json:"passkey,omitempty" doc:"whether you can also log in with it without a password"`
	Site      string `json:"site,omitempty" op:"prepared" doc:"domain that it is registered for"`
	Challenge string `json:"challenge,omitempty" op:"prepared" doc:"challenge to sign"`
}

// KeyEnrolled holds the options to create the credential of a security key.
type KeyEnrolled struct {
	ID      urn.ID       `json:"id" doc:"ID of the factor"`
	Options mfa.Creation `json:"options" doc:"options for navigator.credentials.create, to be parsed by PublicKeyCredential.parseCreationOptionsFromJSON"`
	Until   state.Time   `json:"expires_at" doc:"the credential must be confirmed before this time"`
}

// EnrollKey adds a security key or passkey. It becomes active once it is confirmed.
var EnrollKey = op.NewCommand(mfa.Ops, op.Spec[KeyInput, KeyEnrolled]{
	Name:    "webauthn",
	Since:   feature.SecurityKeys,
	Summary: "Add a security key, or a passkey that works without a password.",
	Doc: "For browsers: pass the options to navigator.credentials.create, and send its result to confirm within ten minutes. " +
		"Requires a session that started within the last 30 minutes and, if you have a second factor, used it.",
	Route:   "POST /v1/auth/mfa/webauthn",
	Status:  201,
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.StepUpRequired, fault.PreconditionFailed, fault.LimitExceeded},
	Example: KeyInput{Name: "telephone", Passkey: true},
	Result:  KeyEnrolled{ID: exampleKey, Options: exampleKeys.Creation(exampleKey, sample.User, new(op.Sealed("alice@example.com")), "Alice"), Until: 1767226200000000},
	Undo:    op.Reversible("mfa.remove"),
	Needs:   []op.Service{webAuthn},
	Prepare: func(env op.Env, in *KeyInput) (string, error) {
		var f *fault.Fault
		in.Site, in.Challenge, f = newChallenge(env)
		if f != nil {
			return "", f
		}
		return defaultAccountName, nil // not a secret, but Assemble is only called with one
	},
	Assemble: func(out *KeyEnrolled, name string) {
		if out.Options.User.Name == nil {
			out.Options.User.Name = new(op.Sealed(name))
		}
	},
}, func(tx *op.Tx, in KeyInput) (KeyEnrolled, error) {
	if f := session.CheckRecent(tx.View(), false); f != nil {
		return KeyEnrolled{}, f
	}
	a := find(tx, tx.Caller.ID)
	id, f := a.addFactor(tx, mfa.Factor{Key: &mfa.Key{Site: in.Site, Challenge: in.Challenge, Name: in.Name, Passkey: in.Passkey}})
	if f != nil {
		return KeyEnrolled{}, f
	}
	principal, _ := identity.Find(tx, tx.Caller.ID)
	var name *op.Sealed
	if address, ok := identifier.First(tx, tx.Caller.ID); ok {
		name = &address.Sealed
	}
	return KeyEnrolled{ID: id, Options: a.Factors.Creation(id, a.PrincipalID, name, principal.DisplayName), Until: tx.Time() + mfa.ConfirmFor}, nil
})

var exampleKeys = mfa.Factors{{ID: exampleKey, Key: &mfa.Key{Site: "example.com", Challenge: strings.Repeat("x", 43), Passkey: true}}}

const challengeSize = 32 // bytes

// newChallenge returns a random challenge and the domain of the cluster.
func newChallenge(env op.Env) (site, challenge string, f *fault.Fault) {
	if site = op.Use[mfa.CredentialVerifier](env).Domain(); site == "" {
		return "", "", fault.New(fault.PreconditionFailed, "security keys are not configured; set --public-url or --webauthn-origins on the nodes")
	}
	return site, base64.RawURLEncoding.EncodeToString(env.Random(challengeSize)), nil
}
