package compliance

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// checkDecision checks the access decision for pairs of principals and objects that are likely to
// be related: owners and their objects, members and objects shared into their scopes, and each
// principal and object with a random counterpart.
func checkDecision(c *checkRun, row any) {
	switch x := row.(type) {
	case *identity.Principal:
		if o, ok := randomRow[objects.Header](c, key.Object, string(x.ID)); ok {
			c.compareDecision(x.ID, o)
		}
	case *objects.Header:
		if x.IsFile() {
			x, _ = objects.Find(c.v, x.ID) // with its owner
		}
		c.compareDecision(x.OwnerID, x)
		if p, ok := randomRow[identity.Principal](c, key.Principal, string(x.ID)); ok {
			c.compareDecision(p.ID, x)
		}
		c.compareReceivers(x)
	case *tuple.Row:
		if o, ok := objects.Find(c.v, x.ObjectID); ok && x.ObjectID == o.ID {
			c.compareDecision(x.SubjectID, o)
		}
	case *tenancy.Membership:
		for _, scope := range append([]urn.ID{x.ScopeID}, x.Above...) {
			first(tenancy.Shown(c.v, scope, ""), func(p *tenancy.Projection) {
				if o, ok := objects.Find(c.v, p.ObjectID); ok {
					c.compareDecision(x.PrincipalID, o)
				}
			})
		}
	}
}

// randomRow returns a pseudorandom row of a key space. The seed determines the row.
func randomRow[R any](c *checkRun, space key.Space, seed string) (found *R, ok bool) {
	sum := sha256.Sum256([]byte(seed))
	for _, after := range []key.Key{key.New(space).Fixed16([16]byte(sum[:16])), nil} {
		step := state.ScanPosition{After: after, Budget: 1}
		step.Walk(c.v, space, func(_ key.Key, _ []byte, row any) { found, ok = row.(*R) }, func(state.Inconsistency) {})
		if ok {
			return found, true
		}
	}
	return nil, false
}

const (
	// comparisonCost is the number of rows that one comparison counts for in the budget.
	comparisonCost = 20
	// pairsPerRow is the number of pairs of a share and a membership that count as one further row.
	pairsPerRow = 8
)

// compareDecision compares the access decision and the list of visible objects with the independent
// computation. A run reads one revision on all its pages, so it ignores leases, which have no history.
func (c *checkRun) compareDecision(principal urn.ID, o *objects.Header) {
	pairs := 0
	want := referenceLevel(c.v, principal, o, c.v.At, &pairs)
	c.Budget = max(c.Budget-comparisonCost-pairs/pairsPerRow, 0)

	r := op.Request{Principal: principal, Action: "read", Target: op.Object(o.ID), Need: op.Read, Time: c.v.At, Past: true}
	d := c.v.Authorizer.Decide(c.v.View, r)
	if d.Level != want {
		c.violation(o.ID, "%s should have the level %s on it, but the decision is %s", principal, want, d.Level)
	}

	if grants.Inherits(c.v, o.Type) { // only a list with through has such objects
		r.OmitsInherited = true
		d = c.v.Authorizer.Decide(c.v.View, r)
	}

	hasEnded := o.IsDraft() && o.Lifecycle != objects.Active
	if (d.Allowed && !o.IsFile() && !hasEnded) != c.listed(principal, o) {
		c.violation(o.ID, "for %s, the access decision (allowed: %t) and the list of visible objects differ", principal, d.Allowed)
	}
}

// listed reports whether the object is in the principal's list of visible objects.
func (c *checkRun) listed(principal urn.ID, o *objects.Header) bool {
	g := op.ObjectQuery{Principal: principal, Time: c.v.At, Past: true, After: before(o.ID), Homed: op.IncludeHomed}
	if o.IsDraft() { // only the list of its branch has it
		g.HomeID, g.Drafts = o.HomeID, true
	}

	g.FirstOnly = true // otherwise each hidden object would cost the decisions for the hidden ones after it
	walk := c.v.Authorizer.Visible(c.v.View, g)
	defer walk.Close()
	return walk.Next() && walk.ID() == o.ID
}

// before returns the ID that directly precedes the given one.
func before(id urn.ID) urn.ID {
	b, _ := id.Bytes()
	for i := len(b) - 1; i >= 0; i-- {
		b[i]--
		if b[i] != 0xFF {
			break
		}
	}
	return urn.FromBytes(urn.PrefixObject, b)
}

// referenceQuery is the input of the independent computation: whether a principal may read an
// object.
type referenceQuery struct {
	*op.View
	principal *identity.Principal
	// subject is the principal with its groups.
	subject tenancy.Subject
	object  *objects.Header
	at      state.Time
	// byOffer is set while the access by an offered group is computed. The rules of such groups apply only then.
	byOffer bool
	// file is set if the query is about a file of object.
	file urn.ID
	// pairs counts the memberships that were compared with a share.
	pairs *int
	// branch is the environment of the draft whose original is the object, if any.
	branch urn.ID
	// heir is the query about an object that inherits access from this one, if any.
	heir *referenceQuery
}

// referenceLevel computes the access level independently of core/access. It starts from the
// projections of the object and looks for memberships of the principal below each of them.
func referenceLevel(v *op.View, principal urn.ID, o *objects.Header, at state.Time, pairs *int) op.Level {
	return referenceLevelIn(v, principal, o, at, pairs, "")
}

// referenceLevelIn is referenceLevel with the rules that are bound to a branch, which may be empty.
func referenceLevelIn(v *op.View, principal urn.ID, o *objects.Header, at state.Time, pairs *int, branch urn.ID) op.Level {
	p, ok := identity.Find(v, principal)
	if !ok || p.Lifecycle != identity.Active {
		return op.None
	}

	q := referenceQuery{v, p, tenancy.SubjectOf(v, principal), o, at, false, "", pairs, branch, nil}
	if o.IsFile() {
		parent, ok := objects.Find(v, o.ParentID)
		if !ok || parent.Lifecycle != objects.Active || (p.IsConnector() && !connector.SendsFiles(v, p.ConnectorID)) {
			return op.None
		}

		parent.Lifecycle = o.Lifecycle
		q.file = o.ID
		q.object = parent
	}

	return q.level()
}

// level returns the level of an active principal on an object that is not a file.
func (q *referenceQuery) level() op.Level {
	v := q.View
	p := q.principal
	o := q.object

	member := true
	if o.OrgID != "" {
		org, ok := tenancy.Find(v, o.OrgID)
		if !ok || !org.Shares() {
			return op.None
		}
		member = tenancy.Belongs(v, org, p.ID, q.at)
	}

	switch {
	case q.denied(""):
		return op.None
	case p.IsConnector() || o.IsImport():
		if o.Lifecycle == objects.Active && (q.sends() || (member && (q.receives() || q.isRouted()))) {
			return op.Read
		}
		return op.None
	case o.IsDraft():
		original, ok := objects.Find(v, o.OriginalID)
		if !ok || original.HomeID != "" || referenceLevelIn(v, p.ID, original, q.at, q.pairs, o.EnvironmentID()) == op.None {
			return op.None
		}
		return q.homeLevel(member)
	case o.HomeID != "":
		return q.homeLevel(member)
	case o.OwnerID == p.ID && member:
		return op.Own
	case o.Lifecycle == objects.Tombstoned:
		return op.None
	}

	best := max(q.inheritedLevel(), q.tupleLevel())
	if member {
		best = max(best, q.grantLevel())
	}

	for p := range tenancy.Shares(v, o.ID).Each {
		if p.Live() && member {
			best = max(best, q.projectionLevel(p))
		}
	}
	return best
}

// homeLevel returns the level on an object in an environment.
func (q *referenceQuery) homeLevel(member bool) op.Level {
	if !member || q.object.Lifecycle == objects.Tombstoned && !q.object.IsDraft() {
		return op.None
	}
	level := q.projectionLevel(&tenancy.Projection{ScopeID: q.object.HomeID, Level: op.Admin})
	if level == op.Write && q.object.OwnerID == q.principal.ID {
		return op.Admin
	}
	return level
}

// sends reports whether the principal belongs to a connector, and the object is in its outgoing scope.
func (q *referenceQuery) sends() bool {
	scope, ok := tenancy.OutgoingOf(q, q.principal.ID)
	if !ok || !q.principal.IsConnector() || !scope.Shares() || q.denied(scope.ID) {
		return false
	}
	org, ok := tenancy.Find(q, scope.ParentID)
	p, shared := tenancy.Projected(q, scope.ID, q.object.ID)
	return ok && org.Shares() && shared && p.Live() && !access.OwnerCannotShare(q, q.object, p, q.at)
}

// receives reports whether the object is an import, and the principal has a role in its incoming scope.
func (q *referenceQuery) receives() bool {
	scope, ok := tenancy.IncomingOf(q, q.object.OwnerID)
	return ok && q.object.IsImport() && scope.Shares() && !scope.Hidden && len(q.roles(scope.ID)) > 0 && !q.denied(scope.ID)
}

// isRouted reports whether the object is an import with routing, and the principal reads a share of it.
func (q *referenceQuery) isRouted() bool {
	scope, ok := tenancy.IncomingOf(q, q.object.OwnerID)
	if !ok || !q.object.IsImport() || q.principal.IsConnector() || !scope.Routing || !scope.Shares() || scope.Hidden {
		return false
	}

	return state.Any(tenancy.Shares(q, q.object.ID).Each, func(p *tenancy.Projection) bool {
		return p.Live() && q.projectionLevel(p) >= op.Read
	})
}

// tupleLevel returns the level that the tuples between the principal and the object grant.
func (q *referenceQuery) tupleLevel() op.Level {
	best := op.None
	for _, t := range tuple.Held(q, q.principal.ID, q.subject.Groups, q.object.ID, true) {
		q.byOffer = t.Group.Offered
		if t.EndedAt == 0 && (!q.byOffer || !q.denied("")) && (t.Stay == "" || q.stayContinues(t.Stay)) && t.InactiveReason(q, q.at) == "" {
			best = max(best, tenancy.Role(t.Relation).Cap())
		}
	}
	return best
}

// stayContinues reports whether the stay that began with the given membership continues.
func (q *referenceQuery) stayContinues(first urn.ID) bool {
	m, ok := tenancy.FindMembership(q, first)
	if !ok {
		return false
	}
	org, ok := tenancy.Find(q, m.ScopeID)
	if !ok {
		return false
	}
	in, ok := tenancy.Stay(q, org, m.PrincipalID, q.at)
	return ok && in.Root == first
}

// projectionLevel returns the level that one projection grants to the principal.
func (q *referenceQuery) projectionLevel(p *tenancy.Projection) op.Level {
	best := op.None
	members := []urn.ID{q.principal.ID}
	for _, g := range q.subject.Groups {
		members = append(members, g.ID)
	}
	for i, member := range members {
		if i > 0 && !q.subject.Groups[i-1].Lasts(q.at) {
			continue
		}
		q.byOffer = i > 0 && q.subject.Groups[i-1].Offered
		for m := range tenancy.Of(q, member).Each {
			*q.pairs++
			if m.Live(q.at) && (i == 0 || m.Extends) {
				best = max(best, q.membershipLevel(m, p))
			}
		}
	}
	return best
}

// membershipLevel returns the level that one membership grants to the object of one projection.
func (q *referenceQuery) membershipLevel(m *tenancy.Membership, p *tenancy.Projection) op.Level {
	home, ok := tenancy.Find(q, m.ScopeID)
	if !ok || !home.Shares() || m.Role.Cap() == op.None {
		return op.None
	}
	level := q.hierarchyLevel(home, m, p)
	if level == op.None || !q.inOrg(home, m) || q.denied(home.ID) || q.denied(p.ScopeID) {
		return op.None
	}
	return level
}

// hierarchyLevel is membershipLevel without organizations and rules, which take much longer. home is the scope of the membership.
func (q *referenceQuery) hierarchyLevel(home *tenancy.Header, m *tenancy.Membership, p *tenancy.Projection) op.Level {
	if p.ScopeID == home.ID {
		if home.Frozen {
			return op.Read
		}
		return min(p.Level, m.Role.Cap())
	}
	if !home.Inherits() {
		return op.None
	}
	for h := range tenancy.Lineage(q, home.ParentID) {
		switch {
		case !h.Shares():
			return op.None
		case h.ID == p.ScopeID:
			return op.Read
		case !h.Inherits():
			return op.None
		}
	}
	return op.None
}

// inOrg reports whether a membership below an organization is in effect.
func (q *referenceQuery) inOrg(home *tenancy.Header, m *tenancy.Membership) bool {
	root, ok := home.Root(q)
	if !ok {
		return false
	}
	if root.Kind != tenancy.KindOrg {
		return true
	}
	return !tenancy.Barred(q, root, q.principal.ID, q.at) && (root.ID == home.ID || m.InStay(q, root, q.at))
}

// denied reports whether a rule denies read access: for access through the given scope or, if it is
// empty, in general.
func (q *referenceQuery) denied(scope urn.ID) bool {
	if q.deniedToHeir(scope) {
		return true
	}

	targets := []struct{ kind, id string }{
		{rules.TargetPrincipal, string(q.principal.ID)},
		{rules.TargetObjectType, q.object.Type},
		{rules.TargetObject, string(q.object.ID)},
		{rules.TargetEnvironment, string(cmp.Or(q.object.EnvironmentID(), q.branch))},
	}
	if feature.Groups.Enabled(q) {
		for _, g := range q.subject.Groups {
			if !g.Offered || q.byOffer {
				targets = append(targets, struct{ kind, id string }{rules.TargetPrincipal, string(g.ID)})
			}
		}
	}

	if q.file != "" {
		targets = append(targets, []struct{ kind, id string }{{rules.TargetObjectType, objects.FileType}, {rules.TargetObject, string(q.file)}}...)
	}

	if q.principal.IsConnector() {
		targets = append(targets, struct{ kind, id string }{rules.TargetConnector, string(q.principal.ConnectorID)})
	}

	if scope != "" {
		targets = append(targets, struct{ kind, id string }{rules.TargetScope, string(scope)})
	}

	for _, t := range targets {
		for _, r := range rules.BoundRules(q, t.kind, t.id) {
			exempt := r.ObjectID != nil && tenancy.Moderates(q, q.principal.ID, q.object.ID, q.at, "")
			if r.Effect == rules.Deny && !exempt && q.matches(r, scope) {
				return true
			}
		}
	}

	return slices.ContainsFunc(rules.BoundRules(q, rules.TargetScope, string(q.object.OrgID)), func(r rules.Rule) bool {
		return r.Effect == rules.Deny && r.Reach == rules.ReachOrganization && q.matches(r, cmp.Or(scope, q.object.OrgID))
	})
}

// matches reports whether all conditions of a rule are met.
func (q *referenceQuery) matches(r rules.Rule, scope urn.ID) bool {
	conditions, f := canon.Parse(r.Conditions)
	if f != nil {
		return false
	}
	for _, c := range conditions.Members {
		var have []string
		switch c.Name {
		case "action":
			have = []string{"read"}
		case "principal_kind":
			have = []string{q.principal.Kind}
		case "object_type":
			have = []string{q.object.Type}
			if q.file != "" {
				have = append(have, objects.FileType)
			}
		case "scope_id":
			have = []string{string(scope)}
		case "role":
			have = q.roles(scope)
		case "unless_member_of":
			if q.isExempt(urn.ID(c.Value.Text)) {
				return false
			}
			continue
		}
		values := c.Value.Elems
		if c.Value.Kind == canon.String {
			values = []canon.Value{c.Value}
		}
		if !slices.ContainsFunc(values, func(v canon.Value) bool { return slices.Contains(have, v.Text) }) {
			return false
		}
	}
	return true
}

// isExempt reports whether the principal is an accepted member of a scope, and not as a guest.
func (q *referenceQuery) isExempt(scope urn.ID) bool {
	h, ok := tenancy.Find(q, scope)
	return ok && h.Shares() && slices.ContainsFunc(q.subject.Held(q, scope), func(m tenancy.Holding) bool {
		return m.Live(q.at) && q.inOrg(h, m.Membership) && m.Role != tenancy.Guest && !m.Group.Offered && m.IsAccepted(q, q.at)
	})
}

// roles returns the roles of the principal in a scope.
func (q *referenceQuery) roles(scope urn.ID) []string {
	var roles []string
	if h, ok := tenancy.Find(q, scope); ok {
		for _, m := range q.subject.Held(q, scope) {
			if m.Live(q.at) && q.inOrg(h, m.Membership) {
				roles = append(roles, string(m.Role))
			}
		}
	}
	return roles
}
