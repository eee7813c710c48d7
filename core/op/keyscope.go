package op

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/state"
)

// Covers reports whether the caller's key permits everything that a key with the given permission
// scopes would.
func (c *Caller) Covers(scopes []keyscope.Scope) bool { return keyscope.Cover(c.Scopes, scopes) }

// WithoutScopes returns the caller as if its credential had no permission scopes.
func (c *Caller) WithoutScopes() Caller {
	free := *c
	free.Scopes = nil
	if c.Agent != nil {
		free.Agent = &Agent{ID: c.Agent.ID, EnvironmentID: c.Agent.EnvironmentID}
	}
	return free
}

// keyPermits reports whether the permission scopes of the caller's key include an operation. The
// scope for reading does not include byte streams, which return more than such a key is meant for, nor
// POST operations on a node, which trigger work. They must be named explicitly.
func (c *Caller) keyPermits(o *Operation) bool {
	reads := o.Kind == KindQuery || o.Feed != nil || o.Kind == KindLocal && o.Method != "POST" //nolint:usestdlibvars // core knows no net/http
	return c.scopesAdmit(o.Noun, o.Verb, reads)
}

// PermitsQuery reports whether the permission scopes of the caller's key include a query, or the grants of a plugin do.
func (c *Caller) PermitsQuery(noun, verb string) bool { return c.scopesAdmit(noun, verb, true) }

func (c *Caller) scopesAdmit(noun, verb string, reads bool) bool {
	admit := func(scopes []keyscope.Scope) bool {
		return len(scopes) == 0 || slices.ContainsFunc(scopes, func(s keyscope.Scope) bool { return s.Admits(noun, verb, reads) })
	}
	return admit(c.Scopes) && (c.Agent == nil || admit(c.Agent.CreatorScopes))
}

// PermitsSome reports whether the permission scopes of the caller's key include an operation on a noun. If verbs are given,
// only these count.
func (v *View) PermitsSome(noun string, verbs ...string) bool {
	return slices.ContainsFunc(state.Wired[Wiring](v.Now).operations, func(o *Operation) bool {
		return o.Noun == noun && (len(verbs) == 0 || slices.Contains(verbs, o.Verb)) && o.rule.kind != ruleSystem && v.Caller.Permits(o)
	})
}

// ImpliedBy allows a query to a key whose permission scopes do not include it, if implies reports that its other scopes are
// enough for the input. It never extends the grants of a plugin.
func ImpliedBy[In any](a Access, implies func(v *View, in In) bool) Access {
	a.implied = func(v *View, in any) bool { return implies(v, in.(In)) }
	return a.taking(reflect.TypeFor[In]())
}

// isImplied reports whether ImpliedBy overrides a denial.
func (a *Access) isImplied(denial *Decision, v View, in any) bool {
	return a.implied != nil && denial.MissingScope != "" && v.Caller.PluginID == "" && a.implied(&v, in)
}
