package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// Any user can share an object into some public scopes, and then ask which principals have access to it. The answers must not
// reveal the members of these scopes.

// HiddenScopes returns op.Request.HiddenScopes for the caller's questions about the access of others to an object: the scopes of its
// present and former shares that are or were public, and that the caller cannot see.
func HiddenScopes(v *op.View, object urn.ID) (hidden op.ScopeSet) {
	if object == "" || mayAskAboutOthers(v) {
		return ""
	}
	for id := range tenancy.SharedInto(v.Now, deciding(v.Now, object)) {
		h, ok := tenancy.Find(v.Now, id)
		if ok && h.WasPublic && !v.Decide("read", op.Read, op.Scope(id)).Allowed && !org.Reviews(v, op.Scope(id)) {
			hidden = hidden.With(id)
		}
	}
	if hidden != "" && org.Reviews(v, op.Object(object)) {
		return ""
	}
	return hidden
}

// withoutHiddenMembers removes the memberships that reach an object through one of some scopes.
func withoutHiddenMembers(why []op.Reason, hidden op.ScopeSet) []op.Reason {
	if hidden == "" {
		return why
	}
	return slices.DeleteFunc(why, func(way op.Reason) bool {
		return way.MembershipID != "" && hidden.Has(cmp.Or(way.FromScopeID, way.ScopeID))
	})
}
