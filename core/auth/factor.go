package auth

import (
	"slices"

	"github.com/weir-store/weir/core/auth/demand"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const maxFactors = 20

// addFactor adds a factor and replaces one that was not confirmed. If the user already has a
// confirmed factor, the session must have used it recently.
func (a *account) addFactor(tx *op.Tx, f mfa.Factor) (urn.ID, *fault.Fault) {
	if a.Factors.Required() {
		if f := session.CheckRecent(tx.View(), true); f != nil {
			return "", f
		}
	}
	f.ID, f.Since = tx.NewID(urn.PrefixFactor), tx.Time()
	a.Factors = slices.DeleteFunc(slices.Clone(a.Factors), func(f mfa.Factor) bool { return f.ActiveAt == 0 })
	if len(a.Factors) == maxFactors {
		return "", fault.New(fault.LimitExceeded, "you have %d factors, the maximum; remove one first", maxFactors)
	}
	a.Factors = append(a.Factors, f)
	a.put(tx)
	a.recordFactor(tx, "create", f.ID)
	return f.ID, nil
}

// updateFactor changes a factor in a copy, because stored rows are shared between readers.
func (a *account) updateFactor(tx *op.Tx, id urn.ID, change func(f *mfa.Factor)) {
	a.Factors = slices.Clone(a.Factors)
	change(a.Factors.Find(id))
	a.put(tx)
}

// removeFactor removes a factor, and the recovery codes with the last confirmed one.
func (a *account) removeFactor(tx *op.Tx, id urn.ID) {
	a.recordFactor(tx, "revoke", id)
	a.Factors = slices.DeleteFunc(slices.Clone(a.Factors), func(f mfa.Factor) bool { return f.ID == id })
	if !a.Factors.Required() {
		a.Recovery = nil
	}
	a.put(tx)
}

func (a *account) recordFactor(tx *op.Tx, action string, id urn.ID, more ...fault.Member) {
	tx.Record(op.Record{
		Action: action, Entity: op.EntityPrincipal, TargetID: a.PrincipalID, Metadata: append([]fault.Member{{Name: "factor", Value: string(id)}}, more...),
	})
}

// Factor is a second factor as its user sees it.
type Factor struct {
	ID        urn.ID     `json:"id" doc:"ID of the factor"`
	Type      string     `json:"type" doc:"totp for an authenticator app, webauthn for a security key or passkey"`
	Status    string     `json:"status" doc:"pending until confirmed, then active; suspended if the security key may have been copied: logins still require a factor but reject this one"`
	CreatedAt state.Time `json:"created_at" doc:"when it was added"`
	Recovery  int64      `json:"recovery_codes" doc:"number of unused recovery codes; they are valid for all factors"`
	Name      string     `json:"name,omitempty" doc:"name that you gave it"`
	Passkey   bool       `json:"passkey,omitempty" doc:"whether you can log in with it without a password"`
}

// FactorsInput is the input of ListFactors.
type FactorsInput struct{}

// Protection describes multi-factor authentication of the caller.
type Protection struct {
	Enabled bool     `json:"enabled" doc:"whether login requires a second factor"`
	Methods []Factor `json:"methods" doc:"your second factors"`
	// Required and From reflect the policies that apply to the user.
	Required bool       `json:"required" doc:"whether a policy requires you to have a second factor"`
	From     state.Time `json:"required_from,omitzero" doc:"from this time on, you cannot log in without a second factor; absent if the policy already applies"`
}

// ListFactors returns the caller's second factors without their secrets.
var ListFactors = op.NewQuery(mfa.Ops, op.Spec[FactorsInput, Protection]{
	Name:    "list",
	Summary: "List your second factors.",
	Route:   "GET /v1/auth/mfa",
	Access:  op.Anyone("read"),
	Result: Protection{Enabled: true, Methods: []Factor{
		{ID: exampleFactor, Type: mfa.TOTP, Status: "active", CreatedAt: sample.Time, Recovery: 10},
		{ID: exampleKey, Type: mfa.WebAuthn, Status: "active", CreatedAt: sample.Time, Recovery: 10, Name: "telephone", Passkey: true},
	}},
}, func(v *op.View, _ FactorsInput) (Protection, error) {
	out := Protection{Methods: []Factor{}}
	out.From, out.Required = demand.RequiredFrom(v, v.Caller.ID, v.At)
	a := find(v, v.Caller.ID)
	out.Enabled = a.Factors.Required()
	for i := range a.Factors {
		f := &a.Factors[i]
		shown := Factor{ID: f.ID, Type: f.Type(), Status: "pending", CreatedAt: f.Since}
		switch {
		case f.SuspendedAt != 0:
			shown.Status = "suspended"
		case f.ActiveAt != 0:
			shown.Status, shown.Recovery = "active", int64(len(a.Recovery))
		case !f.IsPending(v.At):
			continue
		}
		if f.Key != nil {
			shown.Name, shown.Passkey = f.Key.Name, f.Key.Passkey
		}
		out.Methods = append(out.Methods, shown)
	}
	return out, nil
})

const (
	exampleFactor urn.ID = "mfa_01890a5d0c1e7000a000000000000062"
	exampleKey    urn.ID = "mfa_01890a5d0c1e7000a000000000000063"
)
