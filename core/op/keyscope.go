package op

import (
	"slices"

	"github.com/weir-store/weir/core/keyscope"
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
