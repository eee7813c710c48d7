package owned

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Who is a set of the principals that have to do with a record.
type Who uint8

// The principals that have to do with a record.
const (
	// Owner counts in an organization only as its member. For the history and rollbacks, it includes cluster administrators.
	Owner Who = 1 << iota
	ScopeReader
	ScopeAdmin
	OrgOwner

	Managers = Owner | ScopeAdmin | OrgOwner
)

// String describes the principals, for the reference and for faults.
func (w Who) String() string {
	var names []string
	for i, name := range [...]string{"its owner", "the readers of its scope", "the administrators of its scope", "the owners of its organization"} {
		if bit := Who(1) << i; w&bit != 0 && (bit != ScopeAdmin || w&ScopeReader == 0) {
			names = append(names, name)
		}
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}

// scopeRight returns the right on the scope that makes a principal one of who, if there is one.
func (r Record) scopeRight(who Who) (op.Right, bool) {
	right := op.Right{Target: op.Scope(r.ScopeID), Level: op.Admin}
	if who&ScopeReader != 0 {
		right.Level = op.Read
	}
	return right, r.ScopeID != "" && who&(ScopeReader|ScopeAdmin) != 0
}

// Right reports whether the caller is among who, and returns the right on a scope by which it is; none for the owner.
func (r Record) Right(v *op.View, who Who) (op.Right, bool) {
	if who&Owner != 0 {
		if org := v.OrgID(); org != "" && org != cmp.Or(r.OrgID, op.Personal) {
			return op.Right{}, false
		}
		if r.OwnerID == v.Caller.ID && Counts(v, r.OwnerID, r.OrgID) {
			return op.Right{}, true
		}
	}
	if who&OrgOwner != 0 && OwnsOrg(v, r.OrgID) {
		return op.Right{Target: op.Scope(r.OrgID), Level: op.Own}, true
	}
	right, ok := r.scopeRight(who)
	return right, ok && v.Decide("read", right.Level, right.Target).Allowed
}

// Allows reports whether the caller is among who.
func (r Record) Allows(v *op.View, who Who) bool {
	_, ok := r.Right(v, who)
	return ok
}

// Rights returns the rights of who, for op.Entity.Rights.
func (r Record) Rights(v state.View, who Who) (rights []op.Right) {
	if who&OrgOwner != 0 && r.OrgID != "" && consent.Enabled(v) {
		rights = append(rights, op.Right{Target: op.Scope(r.OrgID), Level: op.Own})
	}
	if right, ok := r.scopeRight(who); ok {
		rights = append(rights, right)
	}
	if who&Owner != 0 {
		rights = append(rights, op.Right{Target: op.Principal(r.OwnerID), Level: op.Own, OrgID: r.OrgID}, op.Right{Permission: op.Administer})
	}
	return rights
}
