package apikey

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// leased contains the keys of jobs. Their expiry moves with each heartbeat, so they have no history.
var leased = state.NewTable(state.Spec[Credential]{
	Space:      key.JobCredential,
	Key:        func(c *Credential) key.Key { return state.Key(key.JobCredential, c.ID) },
	References: func(c *Credential, to func(key.Key)) { to(state.Key(key.Principal, string(c.PrincipalID))) },
})

// IsLeased reports whether an ID identifies the key of a job.
func IsLeased(v state.View, id urn.ID) bool {
	return urn.IsValid(id, urn.PrefixKey) && leased.Has(v, state.Key(key.JobCredential, id))
}

// peekAny is FindAny for a key that is only read.
func peekAny(v state.View, id urn.ID) (*Credential, bool) {
	if b, ok := id.Bytes(); ok {
		if c, ok := credentials.Peek(v, key.New(key.Credential).Fixed16(b)); ok {
			return c, true
		}
	}
	return FindAny(v, id)
}

// FindAny is like Find, but also returns the keys of jobs.
func FindAny(v state.View, id urn.ID) (*Credential, bool) {
	if c, ok := Find(v, id); ok || !urn.IsValid(id, urn.PrefixKey) {
		return c, ok
	}
	c, ok := leased.Get(v, state.Key(key.JobCredential, id))
	if ok && c.RevokedAt == 0 {
		if at := revokedAt(v, c.PrincipalID); at >= c.CreatedAt {
			c = new(*c) // queries share the row
			c.RevokedAt = at
		}
	}
	return c, ok
}

// revocation is the time at which all keys of a principal were last revoked. It ends the earlier grants of jobs and
// schedules, whatever their number. Otherwise they would keep issuing keys to an intruder after a password reset.
type revocation struct {
	PrincipalID urn.ID     `cbor:"1,keyasint"`
	At          state.Time `cbor:"2,keyasint"`
}

var revocations = state.TableOn(key.JobRevocation, func(r *revocation) []any { return []any{string(r.PrincipalID)} })

func revokeGrants(tx *op.Tx, principal urn.ID) {
	if feature.Jobs.Enabled(tx) {
		revocations.Put(tx.Tx, &revocation{principal, tx.Time()})
	}
}

// revokedAt returns the time of the last revocation; 0 if there is none.
func revokedAt(v state.View, principal urn.ID) state.Time {
	return state.OrZero(revocations.Get(v, state.Key(key.JobRevocation, string(principal)))).At
}

// GrantRevoked reports whether all keys of a principal were revoked after it chose a grant. It accepts nil.
func (r *Restrictions) GrantRevoked(v state.View, principal urn.ID) bool {
	return r != nil && revokedAt(v, principal) >= r.GrantedAt
}

// RefuseLeased returns an error if the caller uses the key of a job, or is a plugin. Access that is derived from it would not end with
// the job or the grant.
func RefuseLeased(tx *op.Tx, action string, target op.Target) error {
	if tx.Caller.PluginID != "" {
		d := op.Decision{Visible: true, NotForPlugins: true}
		return &op.AccessDenied{Fault: d.Fault(op.None), Action: action, Target: target, Decision: d}
	}
	if !IsLeased(tx, tx.Caller.Credential) {
		return nil
	}
	return &op.AccessDenied{
		Fault:  fault.New(fault.PermissionDenied, "the token of a job cannot create access that outlasts the job; use an API key of the owner"),
		Action: action, Target: target, Decision: op.Decision{Visible: true},
	}
}

// PutLeased stores the key of a job.
func PutLeased(tx *op.Tx, c *Credential) { leased.Insert(tx.Tx, c) }

// DeleteLeased removes the key of a job.
func DeleteLeased(tx *op.Tx, id urn.ID) { leased.Delete(tx.Tx, state.Key(key.JobCredential, id)) }
