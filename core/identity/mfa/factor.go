// Package mfa implements the factors of multi-factor authentication: authenticator apps,
// security keys, passkeys and recovery codes. Package auth decides when one is required.
package mfa

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on second factors.
var Ops = &op.Set{Noun: "mfa", Group: "Authentication", Short: "Manage second factors", Credentials: true, Doc: "Multi-factor authentication " +
	"requires a second factor after the password: the code of an authenticator app, a security key or a recovery code."}

// Factor is an authenticator app or a security key of a user.
type Factor struct {
	ID urn.ID `cbor:"1,keyasint"`
	// Seed is the shared secret of an authenticator app, in base 32.
	Seed     op.Sealed  `cbor:"2,keyasint"`
	Since    state.Time `cbor:"3,keyasint"`
	ActiveAt state.Time `cbor:"4,keyasint,omitempty"`
	// Step is the time step of the last code, or the signature counter of the key. Values
	// up to it are no longer accepted.
	Step uint64 `cbor:"5,keyasint,omitempty"`
	// Recovery contains the digests of the recovery codes, in rows from before the feature
	// level that allows several factors.
	Recovery []op.Digest `cbor:"6,keyasint,omitempty"`
	// Key is nil for an authenticator app.
	Key *Key `cbor:"7,keyasint,omitempty"`
	// SuspendedAt is the time at which a copy of the security key was detected. A suspended
	// factor still requires multi-factor authentication, but is not accepted.
	SuspendedAt state.Time `cbor:"8,keyasint,omitempty"`
}

// ConfirmFor is the time in which a new factor must be confirmed.
const ConfirmFor = 10 * state.Minute

// The types of factors, and recovery codes.
const (
	TOTP     = "totp"
	WebAuthn = "webauthn"
	Recovery = "recovery"
)

// Type returns TOTP or WebAuthn.
func (f *Factor) Type() string {
	if f.Key != nil {
		return WebAuthn
	}
	return TOTP
}

// IsPending reports whether the factor can still be confirmed.
func (f *Factor) IsPending(t state.Time) bool { return f.ActiveAt == 0 && t < f.Since+ConfirmFor }

// IsUsable reports whether the factor is accepted at login.
func (f *Factor) IsUsable() bool { return f.ActiveAt != 0 && f.SuspendedAt == 0 }

// Factors are the factors of one user.
type Factors []Factor

// Required reports whether a login requires a second factor.
func (all Factors) Required() bool {
	return slices.ContainsFunc(all, func(f Factor) bool { return f.ActiveAt != 0 })
}

// Find returns a factor by its id, or nil.
func (all Factors) Find(id urn.ID) *Factor {
	return all.first(func(f *Factor) bool { return f.ID == id })
}

// App returns the usable authenticator app, or nil.
func (all Factors) App() *Factor {
	return all.first(func(f *Factor) bool { return f.Key == nil && f.IsUsable() })
}

func (all Factors) first(is func(f *Factor) bool) *Factor {
	for i := range all {
		if is(&all[i]) {
			return &all[i]
		}
	}
	return nil
}

// Methods returns the methods that the user can choose at login.
func (all Factors) Methods() (methods []string) {
	for _, kind := range []string{TOTP, WebAuthn} {
		if all.first(func(f *Factor) bool { return f.IsUsable() && f.Type() == kind }) != nil {
			methods = append(methods, kind)
		}
	}
	return append(methods, Recovery)
}
