package tuple

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Grantable returns an error if the caller cannot create a relationship now: it follows from
// memberships, its object does not exist, or the caller lacks the rights. The subject may be
// empty.
func Grantable(tx *op.Tx, k Key) error { return callerOf(tx.View()).checkCreate(k) }

// GrantableBy is Grantable for a principal other than the caller.
func GrantableBy(v *op.View, by urn.ID, k Key) error {
	p, ok := partyOf(v, by)
	if !ok {
		return fault.New(fault.PermissionDenied, "the principal who granted this is no longer active")
	}
	return p.checkCreate(k)
}

// Grant creates a relationship on behalf of a principal. If stay is set, the relationship ends
// with that stay. If the relationship already exists and is in effect, it is returned with
// existed set. The caller must check the rights. The relationship is accepted, so the subject must have asked for it.
func Grant(tx *op.Tx, k Key, by, stay urn.ID) (r *Row, existed bool, err error) {
	if r, existed, err = grant(tx, k, by, stay, ""); existed && r.OfferedBy != "" {
		r.accept(tx)
	}
	return r, existed, err
}

func grant(tx *op.Tx, k Key, by, stay, offeredBy urn.ID) (r *Row, existed bool, err error) {
	if f := checkExists(tx.View(), k); f != nil {
		return nil, false, f
	}
	if r, ok := stored(tx, k); ok {
		if r.stayContinues(tx, tx.Time()) && !r.Lapsed(tx, tx.Time()) {
			return r, true, nil
		}
		r.end(tx)
	}
	return insert(tx, k, by, stay, offeredBy), false, nil
}

// checkExists returns an error if the subject or the object does not exist.
func checkExists(v *op.View, k Key) *fault.Fault {
	if k.Subject != "" && !exists(v.Now, v.Catalog, k.Subject) || !exists(v.Now, v.Catalog, k.Object) || !k.inOrg(v) {
		return op.NotFound()
	}
	return nil
}

// errManaged returns the error for writing a relation that follows from memberships.
func errManaged() *fault.Fault {
	return fault.New(fault.ManagedTuple, "this relation to an organization or a scope follows from a membership; add, change or end the membership")
}
