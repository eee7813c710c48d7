package owned

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Orgs returns the organizations for which OwnsOrg is true. For a host, these are its own and the one that the call names.
func Orgs(v *op.View) []urn.ID {
	orgs := []urn.ID{v.OrgID()}
	subject := tenancy.SubjectOf(v.Now, v.Caller.ID)
	subject.EachOrg(v.Now, v.Time, func(org *tenancy.Header, role tenancy.Role) bool {
		if role == tenancy.Owner && org.ID != v.OrgID() {
			orgs = append(orgs, org.ID)
		}
		return true
	})
	return slices.DeleteFunc(orgs, func(org urn.ID) bool { return org == op.Personal || !OwnsOrg(v, org) })
}

// JoinedScopes returns the scopes in which the caller has or had a membership, in order.
func JoinedScopes(v *op.View) (scopes []urn.ID) {
	subject := tenancy.SubjectOf(v.Now, v.Caller.ID)
	subject.EachHeld(v.Now, func(h tenancy.Holding) bool {
		scopes = append(scopes, h.ScopeID)
		return true
	})
	return slicesx.SortUnique(scopes)
}

// Full reports whether an owner has a number of records. Records in organizations that it has left do not count, since it
// cannot archive them, unless they fill a page scan.
func Full[R any](v *op.View, rows iter.Seq[*R], limit int, of func(*R) Record) bool {
	n, read := 0, 0
	for row := range rows {
		if r := of(row); Counts(v, r.OwnerID, r.OrgID) {
			n++
		}
		read++
		if n == limit || read == op.PageScan {
			return true
		}
	}
	return false
}
