package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// The data of an object can open it to the members of a scope and to the readers of a target, which its owner has no
// right to know. Questions about other principals leave this access out.

// Concealed is the access by the data of an object about which the caller may not ask.
type Concealed struct {
	// Scopes, Inherited and Granted are op.Request.HiddenScopes, OmitsInherited and OmitsGranted.
	Scopes             op.ScopeSet
	Inherited, Granted bool
	// Partial reports that an answer can lack access. It does not depend on whether such access exists.
	Partial bool
}

// ConcealedIn returns the access to an object in a state that the current rights of the caller do not cover.
func ConcealedIn(v *op.View, past state.View, object urn.ID) (c Concealed) {
	h, ok := objects.Find(past, deciding(v.Now, object))
	if ok && !mayAskAboutOthers(v) {
		c.add(v, past, h)
	}

	return c
}

// deciding returns the object whose data and shares give access to an object, its files and its drafts.
func deciding(v state.View, object urn.ID) urn.ID {
	return objects.Granting(v, cmp.Or(objects.OriginalOf(v, object), object))
}

func (c *Concealed) add(v *op.View, past state.View, h *objects.Header) {
	p, ok := grants.PolicyOf(past, h.Type)
	if !ok {
		return
	}

	reviews := h.OrgID != "" && org.Reviews(v, op.Object(h.ID)) // not for the time before an adoption
	for i := range p.Declarations {
		d := &p.Declarations[i]
		switch {
		case d.IsToScope():
			if scope := d.ScopeFor(h.OrgID); scope != "" && !reviews && !seesMembersIn(v, scope) {
				c.Scopes = c.Scopes.With(scope)
				c.Partial = true
			}
		case isMasked(v, h.ID, d.Names):
			c.Inherited = c.Inherited || d.Inherits()
			c.Granted = c.Granted || d.IsToPrincipals()
			c.Partial = true
		case d.Inherits():
			c.addTarget(v, past, h, reviews)
		}
	}
}

// addTarget conceals the readers of the target unless the caller may review that. A missing one counts as hidden.
// A reviewer of the organization may review each target that counts.
func (c *Concealed) addTarget(v *op.View, past state.View, h *objects.Header, reviewsOrg bool) {
	target, ok := grants.Named(past, h)
	if !ok || authorizeAboutOthers(v, op.Object(target.ID)) != nil {
		c.Inherited = true
		c.Partial = c.Partial || !reviewsOrg

		return
	}

	c.Scopes += HiddenScopes(v, target.ID)
	if !grants.Inherits(past, target.Type) { // otherwise the reference names an object of the wrong type
		c.add(v, past, target)
	}
}

// seesMembersIn reports whether the caller may list the members of a scope or an organization.
func seesMembersIn(v *op.View, scope urn.ID) bool {
	h, ok := tenancy.Find(v.Now, scope)
	lists := ok && v.Decide("list", op.Read, op.Scope(scope)).Allowed && h.CheckList(v) == nil

	return lists || org.Reviews(v, op.Scope(scope))
}

// isMasked reports whether a redaction rule hides a path of an object from the caller.
func isMasked(v *op.View, object urn.ID, path rename.Path) bool {
	return v.MaskFor("read", object).Affects(path)
}

// Restrict leaves the concealed access out of a request.
func (c *Concealed) Restrict(r *op.Request) {
	r.HiddenScopes += c.Scopes
	r.OmitsGranted = c.Granted
	r.OmitsInherited = c.Inherited && !isAudience(r.Principal) // each user can see a public target
}

// conceal restricts a request about another principal in a state, and returns Verdict.Partial.
func (q *Question) conceal(v *op.View, past state.View, r *op.Request) (partial bool) {
	if q.ObjectID == "" || q.about(v) == v.Caller.ID {
		return false
	}

	c := ConcealedIn(v, past, q.ObjectID)
	c.Restrict(r)

	return c.Partial
}

// withoutMaskedTarget removes the target from the reasons in a state, if the reference is hidden from the caller.
func (q *Question) withoutMaskedTarget(v *op.View, past state.View, why []op.Reason) []op.Reason {
	if !slices.ContainsFunc(why, func(way op.Reason) bool { return way.ThroughID != "" }) {
		return why
	}

	h, _ := objects.Find(past, deciding(v.Now, q.ObjectID)) // it has a reason
	if d, ok := grants.Inherited(past, h.Type); !ok || mayAskAboutOthers(v) || !isMasked(v, h.ID, d.Names) {
		return why
	}

	why = slices.Clone(why) // decisions are cached
	for i := range why {
		why[i].ThroughID = ""
	}

	return why
}
