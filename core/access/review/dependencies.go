package review

import (
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// dependencies are the records that an answer of access.check depends on, now or earlier. Rows are
// never deleted, so the newest state leads to all of them. Too many records cost time, but change no
// answer.
type dependencies struct {
	view  state.View
	ids   []urn.ID
	known map[urn.ID]bool
	// subject is the principal that the question is about.
	subject urn.ID
	// groups has the results of principal.
	groups map[urn.ID][]urn.ID
	// outgoing has the outgoing scope and its organization, if the subject is the connector that sends the object.
	outgoing []urn.ID
	// hidden is op.Request.HiddenScopes.
	hidden op.ScopeSet
	// concealedIn returns the access by data that the answers omit.
	concealedIn func(past state.View, object urn.ID) access.Concealed
	// ofContract has the objects for each contract that has had a grant or a reference with inherit.
	ofContract map[urn.ID][]urn.ID
	// types lists the types of the objects.
	types []string
}

func dependenciesOf(v *op.View, q *access.Question, hidden op.ScopeSet) *dependencies {
	d := &dependencies{
		view: v.Now, known: map[urn.ID]bool{}, subject: q.PrincipalID, groups: map[urn.ID][]urn.ID{}, hidden: hidden,
		ofContract: map[urn.ID][]urn.ID{}, types: []string{objects.FileType},
	}
	d.concealedIn = func(past state.View, object urn.ID) (c access.Concealed) {
		if d.subject != v.Caller.ID {
			c = access.ConcealedIn(v, past, object)
		}

		return c
	}

	d.add(system.Entity) // the feature level
	for _, id := range d.principal(d.subject) {
		d.rules(rules.TargetPrincipal, string(id))
	}
	if q.ObjectID != "" {
		d.object(q.ObjectID)
	} else {
		d.scope(q.ScopeID)
	}
	return d
}

func (d *dependencies) add(ids ...urn.ID) {
	for _, id := range ids {
		if id != "" && !d.known[id] {
			d.known[id] = true
			d.ids = append(d.ids, id)
		}
	}
}

// principal adds a principal, its groups and the relationships between them. It returns the principal and
// the groups.
func (d *dependencies) principal(id urn.ID) []urn.ID {
	if d.groups[id] == nil {
		d.groups[id] = withGroups(d.view, id)
		for _, member := range d.groups[id] {
			d.add(member)
			for r := range relation.OfMember(d.view, member).Each {
				d.add(r.ID)
			}
		}
	}
	return d.groups[id]
}

// withGroups returns a principal and the groups that it may ever have belonged to.
func withGroups(v state.View, principal urn.ID) []urn.ID {
	ids := []urn.ID{principal}
	for _, g := range relation.PastGroups(v, principal) {
		ids = append(ids, g.ID)
	}
	return ids
}

// rules adds the rules that were ever bound to a target.
func (d *dependencies) rules(targetType, targetID string) {
	for b := range rules.BindingsOf(d.view, targetType, targetID) {
		if !d.known[b.RuleID] {
			d.exemptions(b.RuleID)
		}
		d.add(b.ID, b.RuleID)
	}
}

// exemptions adds the memberships of the subject that the condition unless_member_of of a rule has ever depended on.
func (d *dependencies) exemptions(rule urn.ID) {
	for _, scope := range rules.ExemptScopes(d.view, rule) {
		for h := range tenancy.Lineage(d.view, scope) {
			d.add(h.ID)
			d.member(h.ID, d.subject)
		}
	}
}

// object adds an object and everything by which the subject reaches it.
func (d *dependencies) object(id urn.ID) {
	d.add(id)
	h, ok := objects.Find(d.view, id)
	if !ok {
		return
	}

	if !slices.Contains(d.types, h.Type) {
		d.types = append(d.types, h.Type)
	}

	if h.OrgID != "" {
		d.add(h.OrgID)
		d.member(h.OrgID, d.subject)
		d.rules(rules.TargetScope, string(h.OrgID))
	}

	d.rules(rules.TargetObject, string(id))
	d.rules(rules.TargetObjectType, h.Type)
	if h.IsFile() {
		d.object(h.ParentID)
		return
	}

	if h.IsDraft() {
		d.object(h.OriginalID)
	}

	for _, t := range pastTuples(d.view, d.subject, id) {
		d.add(t.ID)
		if t.Stay == "" {
			continue
		}
		if first, ok := tenancy.FindMembership(d.view, t.Stay); ok {
			d.member(first.ScopeID, d.subject)
		}
	}

	reached := reachedBy(d.view, d.subject)
	eachShare(d.view, id, "", "", func(p *tenancy.Projection) bool {
		d.share(p, reached)
		return true
	})

	if p, ok := grants.PolicyOf(d.view, h.Type); ok { // update adds its receivers
		d.add(p.ContractID)
		d.ofContract[p.ContractID] = append(d.ofContract[p.ContractID], id)
	}
}

// share adds the dependencies of a share. reached is the result of reachedBy for the subject.
func (d *dependencies) share(p *tenancy.Projection, reached map[urn.ID][]*tenancy.Membership) {
	d.publicShare(p)
	if d.hidden.Has(p.ScopeID) {
		return
	}

	if sends(d.subject, p) {
		org, _ := tenancy.OrgOf(d.view, p.ScopeID)
		d.add(p.ID, p.ScopeID, org)
		d.outgoing = []urn.ID{p.ScopeID, org}
		d.rules(rules.TargetScope, string(p.ScopeID))
		d.rules(rules.TargetConnector, string(d.subject.WithPrefix(urn.PrefixConnector)))
	}

	for _, m := range reached[p.ScopeID] {
		if p.ConnectorID != "" { // the incoming scope has the terms and the lease
			d.add(state.OrZero(tenancy.IncomingOf(d.view, p.ConnectorID)).ID)
		}

		d.add(p.ID, m.ID)
		d.rules(rules.TargetScope, string(p.ScopeID))
		d.membership(m)
	}
}

// pastTuples returns the tuples to an object that a principal may ever have had, itself or by a group.
func pastTuples(v state.View, principal, object urn.ID) []tuple.Holding {
	return tuple.Held(v, principal, relation.PastGroups(v, principal), object, true)
}

// reachedBy returns all memberships of a principal and its groups for each scope that they reach, now or
// earlier.
func reachedBy(v state.View, principal urn.ID) map[urn.ID][]*tenancy.Membership {
	reached := map[urn.ID][]*tenancy.Membership{}
	for _, member := range withGroups(v, principal) {
		for m := range tenancy.Of(v, member).Each {
			reached[m.ScopeID] = append(reached[m.ScopeID], m)
			for _, above := range m.Above {
				reached[above] = append(reached[above], m)
			}
		}
	}
	return reached
}

// membership adds what a membership depends on: its scope, those above it, and the membership in the
// organization.
func (d *dependencies) membership(m *tenancy.Membership) {
	d.add(m.ScopeID)
	d.add(m.Above...)
	d.environment(m.ScopeID)
	d.rules(rules.TargetScope, string(m.ScopeID))
	if len(m.Above) > 0 {
		d.member(m.Above[len(m.Above)-1], m.PrincipalID)
	}
}

// environment adds the environment of a scope, if it has one. Its entries record the changes of the scope.
func (d *dependencies) environment(scope urn.ID) {
	if tenancy.IsEnvironment(d.view, scope) {
		id := scope.WithPrefix(urn.PrefixEnvironment)
		d.add(id)
		d.rules(rules.TargetEnvironment, string(id))
	}
}

// member adds all memberships of a principal and its groups in a scope.
func (d *dependencies) member(scope, principal urn.ID) {
	for _, member := range d.principal(principal) {
		for m := range tenancy.History(d.view, scope, member, "").Each {
			d.add(m.ID, m.ScopeID)
		}
	}
}

// scope adds a scope, those above it and the memberships of the subject in them. If the subject was
// an owner of the organization above, it acts for a scope without owners, so those count as well.
func (d *dependencies) scope(id urn.ID) {
	d.environment(id)
	root := urn.ID("")
	for h := range tenancy.Lineage(d.view, id) {
		root = h.ID
		d.add(root)
		d.member(root, d.subject)
		d.rules(rules.TargetScope, string(root))
	}
	if root == "" {
		return
	}
	for _, member := range d.principal(d.subject) {
		d.member(root, member)
	}
	owner := state.Any(tenancy.History(d.view, root, d.subject, "").Each, func(m *tenancy.Membership) bool { return m.Role == tenancy.Owner })
	if !owner || root == id {
		return
	}
	for m := range tenancy.In(d.view, id) {
		if m.Role == tenancy.Owner {
			d.add(m.PrincipalID, m.ID)
			d.member(root, m.PrincipalID)
		}
	}
}

// expiry is a time at which a membership or a role expires; 0 for never.
type expiry struct {
	id urn.ID
	at state.Time
}

// update adds the records to which a changed one refers, and returns when it expires.
func (d *dependencies) update(past state.View, id urn.ID) (expires []expiry) {
	switch {
	case id == d.subject:
		if p, ok := identity.Find(past, id); ok {
			for _, a := range p.Assigned {
				d.add(urn.ID(a.Role))
				expires = append(expires, expiry{id, a.ExpiresAt})
			}
		}
	case urn.IsValid(id, urn.PrefixMembership):
		if m, ok := tenancy.FindMembership(past, id); ok {
			expires = append(expires, expiry{id, m.ExpiresAt})
		}
	case d.ofContract[id] != nil:
		for _, object := range d.ofContract[id] {
			if h, ok := objects.Find(past, object); ok {
				d.byData(past, h)
			}
		}
	case urn.IsValid(id, urn.PrefixObject):
		if h, ok := objects.Find(past, id); ok {
			d.add(h.OwnerID)
			d.byData(past, h)
			if h.HomeID != "" { // a promotion clears it
				for _, m := range reachedBy(d.view, d.subject)[h.HomeID] {
					d.add(m.ID)
					d.membership(m)
				}
			}
			for _, scope := range d.outgoing {
				d.member(scope, h.OwnerID)
			}
			if h.OrgID != "" { // its owners can recover the object when the owner leaves
				d.member(h.OrgID, h.OwnerID)
			}
		}
	}

	return expires
}
