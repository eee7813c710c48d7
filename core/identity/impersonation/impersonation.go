// Package impersonation lets support staff act on behalf of a user: with a reason, for a
// limited time, and recorded in the audit trail, where the user can see it. By default an
// impersonation is read-only.
package impersonation

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on impersonations.
var Ops = &op.Set{
	Noun: "impersonation", Group: "Authentication", Short: "Act as a user for a limited time", IgnoresImpersonation: true,
	Doc: "An impersonation allows a principal to act on behalf of a user, for a limited time and a stated reason. Each request is recorded " +
		"with both principals in the audit trail, where the user can see it.",
}

// Entity is the entity name of impersonations in audit entries.
const Entity = "impersonation"

// The modes of an impersonation.
const (
	ModeRead  = "read"
	ModeWrite = "write"
)

// The reasons why impersonations end.
const (
	ByHand        = "manual"
	ByTime        = "expired"
	ActorRevoked  = "actor_revoked"
	TargetRevoked = "target_revoked"
	ByAdmin       = "admin_revoked"
)

// Record is an impersonation.
type Record struct {
	ID      urn.ID `cbor:"1,keyasint" json:"id" doc:"ID of the impersonation"`
	ActorID urn.ID `cbor:"2,keyasint" json:"actor_id" doc:"the principal that acts"`
	// CredentialID is the session or key with which it was started. It is valid only with
	// this one.
	CredentialID urn.ID     `cbor:"3,keyasint" json:"credential_id" doc:"the session or API key with which it was started; it is valid only with this one"`
	UserID       urn.ID     `cbor:"4,keyasint" json:"user_id" doc:"the impersonated user"`
	Mode         string     `cbor:"5,keyasint" json:"mode" doc:"read or write"`
	Reason       string     `cbor:"6,keyasint" json:"reason" doc:"reason that the actor stated"`
	Ticket       string     `cbor:"7,keyasint,omitempty" json:"ticket,omitempty" doc:"the support ticket that it relates to"`
	StartedAt    state.Time `cbor:"8,keyasint" json:"started_at" doc:"time at which it started"`
	ExpiresAt    state.Time `cbor:"9,keyasint" json:"expires_at" doc:"time at which it expires"`
	EndedAt      state.Time `cbor:"10,keyasint,omitempty" json:"ended_at,omitzero" doc:"time at which it ended"`
	EndedBy      urn.ID     `cbor:"11,keyasint,omitempty" json:"ended_by,omitempty" doc:"the principal that ended it; system if it expired"`
	EndReason    string     `cbor:"12,keyasint,omitempty" json:"end_reason,omitempty" doc:"manual, expired, actor_revoked, target_revoked or admin_revoked"`
	// Incarnation is the incarnation of the cluster in which it started. It is not valid in
	// a later one.
	Incarnation uint64 `cbor:"13,keyasint" json:"-"`
	// Address and Agent describe the client that started it. They are encrypted.
	Address op.Sealed `cbor:"14,keyasint,omitempty" json:"-"`
	Agent   op.Sealed `cbor:"15,keyasint,omitempty" json:"-"`
	// Reads and Writes are the total numbers of impersonations in each mode up to this one.
	Reads  uint64 `cbor:"16,keyasint,omitempty" json:"-"`
	Writes uint64 `cbor:"17,keyasint,omitempty" json:"-"`
}

// open indexes the impersonations whose end is not recorded. Some of them may have expired.
var open = state.IndexOn(key.ImpersonationOpen, func(r *Record) []any { return state.If(r.EndedAt == 0, r.ID) })

var records = state.NewTable(state.Spec[Record]{
	Space: key.Impersonation,
	Parts: func(r *Record) []any { return []any{r.ID} },
	References: func(r *Record, to func(key.Key)) {
		to(state.Key(key.Principal, string(r.ActorID)))
		to(state.Key(key.Principal, string(r.UserID)))
	},
	Indexes: []*state.Index[Record]{open},
})

func find(v state.View, id urn.ID) (*Record, bool) {
	return records.FindByID(v, urn.PrefixImpersonation, id)
}

// listOpen returns the impersonations whose end is not recorded, oldest first.
func listOpen(v state.View) []*Record {
	return slices.Collect(state.ChargeLeftovers(v, open.Under(v)))
}

// endReason returns the reason why an impersonation is no longer in force at a time,
// recorded or not. It is empty while the impersonation is in force.
func (r *Record) endReason(v state.View, t state.Time) string {
	switch {
	case r.EndedAt != 0:
		return r.EndReason
	case t >= r.ExpiresAt:
		return ByTime
	case !apikey.IsLive(v, r.CredentialID, t) || !identity.IsActive(v, r.ActorID) || r.Incarnation != system.IncarnationOf(v):
		return ActorRevoked
	case !identity.IsActive(v, r.UserID):
		return TargetRevoked
	}
	return ""
}

// mayImpersonate reports whether a caller may impersonate users in a mode.
func mayImpersonate(c *op.Caller, mode string) bool {
	return c.HoldsAny(op.Impersonate, op.Administer) && (mode != ModeWrite || c.HoldsAny(op.ImpersonateWrite, op.Administer))
}

// covers reports whether a caller has a permission. Cluster administrators have all
// permissions.
func covers(c *op.Caller, p op.Permission) bool { return c.HoldsAny(p, op.Administer) }

// Claim identifies the origin of a request and the impersonation under which it is made.
type Claim struct {
	apikey.Claim
	Impersonation urn.ID
	// Apart is set for operations on the caller's own account. They are not rejected if the
	// impersonation is no longer in force.
	Apart bool
}

// Authenticate verifies a claim in a view at a time, like apikey.Authenticate. Under an
// impersonation the caller gets the identity of the user, and those permissions that both
// have. The request must use the session or key with which the impersonation was started.
func Authenticate(v state.View, claim Claim, t state.Time) (op.Caller, *fault.Fault) {
	actor, f := apikey.Authenticate(v, claim.Claim, t)
	if f != nil || claim.Impersonation == "" {
		return actor, f
	}

	r, ok := find(v, claim.Impersonation)
	if !ok || r.ActorID != actor.ID || r.CredentialID != actor.Credential || actor.Host != "" {
		return actor, claim.reject("you do not have this impersonation; omit the header Impersonation", "")
	}

	reason := r.endReason(v, t)
	if reason == "" && !mayImpersonate(&actor, r.Mode) {
		reason = ActorRevoked
	}
	if reason != "" {
		return actor, claim.reject("the impersonation has ended; omit the header Impersonation, or start a new one", reason)
	}

	caller := actor
	caller.Impersonation = &op.Impersonation{ID: r.ID, UserID: r.UserID, ExpiresAt: r.ExpiresAt, ActorID: actor.ID, Writes: r.Mode == ModeWrite}
	if claim.Apart {
		return caller, nil
	}

	user, _ := identity.Find(v, r.UserID) // active, since the impersonation is in force
	caller.ID, caller.Kind = user.ID, user.Kind
	caller.Permissions = nil
	for _, p := range user.PermissionsAt(v, t) {
		if covers(&actor, p) {
			caller.Permissions = append(caller.Permissions, p)
			continue
		}

		if givesAccess(v, p) {
			return actor, claim.reject("the user has received a permission that you do not have; "+
				"omit the header Impersonation, or ask a cluster administrator", "")
		}
	}

	return caller, nil
}

// givesAccess reports whether access decisions read a permission from the principal instead of the caller. An
// impersonator would get its access although the caller lacks it.
func givesAccess(v state.View, p op.Permission) bool {
	if state.InCommand(v) && !feature.OutrankedImpersonations.Enabled(v) {
		return false
	}

	return p == op.Administer || p == op.ActAsHost || p == op.ReadUsers
}

// reject returns the fault for a request under an impersonation that is not in force.
func (claim *Claim) reject(why, reason string) *fault.Fault {
	if claim.Apart {
		return nil
	}
	f := fault.New(fault.ImpersonationEnded, "%s", why).At(fault.Item{Header: "Impersonation", Code: string(fault.ImpersonationEnded), Detail: why})
	if reason != "" {
		f = f.With("end_reason", reason)
	}
	return f
}

// DeniedAction returns the audit action, target and decision for a request of a known
// caller that may not act for the named user.
func (claim *Claim) DeniedAction() (action string, target op.Target, d *op.Decision) {
	if claim.Impersonation != "" {
		return apikey.ActFor, op.Target{Entity: Entity, ID: claim.Impersonation}, &op.Decision{Visible: true, AuditAction: op.ImpersonationDenied}
	}
	return apikey.ActFor, op.Principal(claim.Principal), nil
}
