package notify

import (
	"cmp"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// source is a rule or a built-in notification that matches an event.
type source struct {
	name string
	// account is empty for a built-in notification.
	account growth.Account
	// rule is nil for a built-in notification.
	rule     *rule.Rule
	match    notifications.Match
	channels []string
	// candidates yields the principals after a cursor, each with its own cursor. An empty ID only moves the cursor.
	candidates func(after string) iter.Seq2[string, urn.ID]
	// scope is the scope filter. It must not reveal a share to a recipient that is not a member, or only a guest.
	scope  urn.ID
	guests bool
}

// admits reports whether the caller of a view, which is the candidate at a cursor, may be notified of an event.
func (s *source) admits(v *op.View, e *events.Event, cursor string) bool {
	member := cursor != string(v.Caller.ID) && !s.guests
	return notifications.Reaches(v, s.rule, e) && (member || events.InScope(v, e, s.scope))
}

// maxCachedScopes limits the scopes in a ruleCache, most of which have no rules.
const maxCachedScopes = 1 << 14

// ruleCache keeps the active rules by scope, so that an event costs nothing for the rules of other scopes.
type ruleCache struct {
	revision uint64
	byScope  map[urn.ID][]*rule.Rule
	builtIns []*notifications.BuiltIn
}

func newRuleCache() *ruleCache { return &ruleCache{byScope: map[urn.ID][]*rule.Rule{}} }

func (c *ruleCache) refresh(v state.View) {
	if revision := rule.TotalsOf(v).Revision; revision != c.revision || len(c.byScope) > maxCachedScopes {
		c.revision = revision
		clear(c.byScope)
	}
	c.builtIns = notifications.BuiltIns(v)
}

func (c *ruleCache) in(v state.View, scope urn.ID) []*rule.Rule {
	rules, cached := c.byScope[scope]
	if !cached {
		rules = rule.ActiveIn(v, scope)
		c.byScope[scope] = rules
	}
	return rules
}

// sources returns the sources that match an event, ordered by name.
func (c *ruleCache) sources(v *op.View, e *events.Event) (all []source) {
	for _, scope := range scopesOf(v, e) {
		for _, current := range c.in(v, scope) {
			if r, ok := current.Before(v, e.Revision); ok && r.Matches(v, e) {
				all = append(all, ruleSource(v, r, e))
			}
		}
	}
	for _, b := range c.builtIns {
		if b.Matches(v, e) {
			all = append(all, builtInSource(v, b, e))
		}
	}
	slices.SortFunc(all, func(a, b source) int { return cmp.Compare(a.name, b.name) })
	return slices.CompactFunc(all, func(a, b source) bool { return a.name == b.name })
}

// scopesOf returns the scopes for which events.InScope can be true, including the empty ID.
func scopesOf(v state.View, e *events.Event) []urn.ID {
	scopes := []urn.ID{""}
	for _, id := range []urn.ID{e.ScopeID, e.OrgID} {
		if urn.IsValid(id, urn.PrefixScope, urn.PrefixOrg) {
			scopes = append(scopes, id)
		}
	}

	switch {
	case e.Entry.Entity != op.EntityObject:
	case e.Number == 0 && !isPurgeOfImport(v, e):
		scopes = slices.AppendSeq(scopes, tenancy.SharedInto(v, e.Shared()))
		scopes = append(scopes, grants.NamedScopes(v, e.SharedType(v))...)
	default:
		if h, ok := objects.Find(v, e.TargetID); ok {
			if incoming, ok := tenancy.IncomingOf(v, h.OwnerID); ok {
				scopes = append(scopes, incoming.ID)
			}

			scopes = slices.AppendSeq(scopes, tenancy.SharedInto(v, cmp.Or(h.ParentID, h.ID)))
		}
	}
	return scopes
}

// isPurgeOfImport reports whether an event without a receipt ends an import. Other changes of imports have receipts.
func isPurgeOfImport(v state.View, e *events.Event) bool {
	if e.Entry.Action != "delete" && e.Entry.Action != objects.ActionPurge {
		return false
	}

	h, ok := objects.Find(v, e.TargetID)

	return ok && h.IsImport()
}

func ruleSource(v *op.View, r *rule.Rule, e *events.Event) source {
	return source{
		name: string(r.ID), account: r.Account(), rule: r, match: notifications.Match{RuleID: r.ID}, channels: r.Channels,
		candidates: func(after string) iter.Seq2[string, urn.ID] { return candidates(v, r.ScopeID, r.Recipients, after) },
		scope:      r.ScopeID, guests: slices.Contains(r.Recipients.Roles, tenancy.Guest),
	}
}

func builtInSource(v *op.View, b *notifications.BuiltIn, e *events.Event) source {
	return source{
		name: b.Name, match: notifications.Match{BuiltIn: b.Name, Topic: b.Topic}, channels: notifications.BuiltInChannels(),
		candidates: func(after string) iter.Seq2[string, urn.ID] {
			to := rule.Recipients{Principals: slices.Sorted(slices.Values(b.Recipients(v, e)))}
			if e.ScopeID != "" {
				to.Roles = b.Roles
			}
			return candidates(v, e.ScopeID, to, after)
		},
	}
}
