package review

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// receivers are the records to which the data of an object give access in some states, as far as the caller may learn
// them. Each list is sorted.
type receivers struct {
	// groups are the principals whose members are searched too.
	principals, groups []urn.ID
	scopes             []urn.ID
	// targets lists the objects that the reference with inherit names.
	targets []urn.ID
	// partial is access.Concealed.Partial for any of the states.
	partial bool
}

// add adds the receivers of one state. own is timeline.own.
func (r *receivers) add(v *op.View, past state.View, object urn.ID, own bool) {
	h, ok := objects.Find(past, object)
	if !ok || !grants.Applies(past, h.Type, "") {
		return
	}

	var concealed access.Concealed
	if !own {
		concealed = access.ConcealedIn(v, past, object)
		r.partial = r.partial || concealed.Partial
	}

	for held := range grants.Of(past, h) {
		id := held.Receivers[0].ID
		switch {
		case held.IsToScope() && !concealed.Scopes.Has(id):
			r.scopes = inserted(r.scopes, id)
		case held.IsToPrincipals() && !concealed.Granted:
			r.addPrincipals(v, held.Receivers, h.OrgID, own)
		case held.Inherits() && !concealed.Inherited: // also in another organization, which an adoption can change
			r.targets = inserted(r.targets, id)
		}
	}
}

func (r *receivers) addPrincipals(v *op.View, all []grants.Receiver, org urn.ID, own bool) {
	for _, to := range all {
		if to.Suspended {
			continue
		}

		r.principals = inserted(r.principals, to.ID)
		if relation.IsGroup(v.Now, to.ID) && (own || seesGranted(v, to.ID, org, to.OfferedBy())) {
			r.groups = inserted(r.groups, to.ID)
		}
	}
}

// seesGranted is seesMembers for a grant of a contract.
func seesGranted(v *op.View, group, org, offeredBy urn.ID) bool {
	given := consent.Grant{ReceiverID: group, OrgID: org, OfferedBy: offeredBy}

	return seesMembers(v, group, consent.Accepted(v.Now, given, v.Time))
}

func inserted(sorted []urn.ID, id urn.ID) []urn.ID {
	at, found := slices.BinarySearch(sorted, id)
	if found {
		return sorted
	}

	return slices.Insert(sorted, at, id)
}

// hasPolicy reports whether the type of an object has ever had a grant or a reference with inherit.
func hasPolicy(v state.View, object urn.ID) bool { return policyOf(v, object) != nil }

func policyOf(v state.View, object urn.ID) *grants.Policy {
	h, ok := objects.Find(v, object)
	if !ok {
		return nil
	}

	p, _ := grants.PolicyOf(v, h.Type)

	return p
}

// resume calls search for each of some sorted IDs from a position on, with its path and the position within it. It
// visits an ID as a row unless the position is within it.
func (s *sources) resume(
	st stage, ids []urn.ID, p path, own func(id urn.ID) candidate, search func(at path, id urn.ID, rest path) bool,
) bool {
	for _, id := range ids {
		at := path{urn.ID(st), id}

		var rest path
		switch {
		case len(p) > 0 && id < p[1]:
			continue
		case len(p) > 0 && id == p[1]:
			rest = p[2:]
		case !s.visit(at, own(id)):
			return false
		}

		if !search(at, id, rest) {
			return false
		}
	}

	return true
}

func noCandidate(urn.ID) candidate { return candidate{} }

// grantedPrincipals searches the principals that the data name, and the members of those that are groups.
func (s *sources) grantedPrincipals(p path) bool {
	members := relation.Members
	if s.past != nil {
		members = relation.PastMembers
	}

	itself := func(id urn.ID) candidate { return candidate{id, way{stage: stageGrant}} }

	return s.resume(stageGrant, s.byData.principals, p, itself, func(at path, id urn.ID, rest path) bool {
		if !slices.Contains(s.byData.groups, id) {
			return true
		}

		for position, member := range members(s.view, id, relation.Position(rest)) {
			if !s.visit(slices.Concat(at, path(position)), candidate{member, way{stage: stageGrant, id: id}}) {
				return false
			}
		}

		return true
	})
}

// grantedScopes searches the members of the scopes that get the object by a grant.
func (s *sources) grantedScopes(p path) bool {
	granted := *s
	granted.visit = func(at path, c candidate) bool {
		c.way.stage = stageGrantedScope
		return s.visit(at, c)
	}

	return s.resume(stageGrantedScope, s.byData.scopes, p, noCandidate, func(at path, id urn.ID, rest path) bool {
		h, ok := tenancy.Find(s.view, id)

		return !ok || granted.scope(at, id, h, rest)
	})
}

// inherited searches the readers of the targets. Their public access is in the first stage of the referrer.
func (s *sources) inherited(p path) bool {
	if s.ofTarget {
		return true
	}

	return s.resume(stageThrough, s.byData.targets, p, noCandidate, func(at path, id urn.ID, rest path) bool {
		target := sources{v: s.v, view: s.view, at: s.at, object: objects.Granting(s.view, id), ofTarget: true}
		target.hidden = access.HiddenScopes(s.v, id)
		if s.past != nil {
			target.past = s.past.target(id)
			target.byData = target.past.byData
		} else {
			target.byData.add(s.v, s.view, target.object, false)
		}

		target.visit = func(within path, c candidate) bool {
			c.way.through = id
			return s.visit(slices.Concat(at, within), c)
		}

		return target.after(rest)
	})
}

// maxStates limits the changes of an object, its targets and their contracts that one request examines.
const maxStates = 20_000

const tooManyChanges = "the data have changed so often in the period that the list may lack readers by grants or by " +
	"inherit; ask for a shorter period"

func (s *pastSources) isExhausted() bool { return s.states != nil && *s.states >= maxStates }

// findReceivers sets the receivers in the period. Only a change of the object or of its contract, which includes the
// steps of builds, adds one.
func (s *pastSources) findReceivers() {
	p := policyOf(s.v.Now, s.object)
	if p == nil {
		return
	}

	s.states = cmp.Or(s.states, new(0))
	add := func(past state.View) { s.byData.add(s.v, past, s.object, s.own) }
	s.v.AtRevision(s.period.start.revision, add)

	for _, changes := range []audit.Filter{{Entity: op.EntityObject, TargetID: s.object}, {TargetID: p.ContractID}} {
		changes.Since = s.period.start.at
		s.entries(changes, func(e *chain.Entry) bool {
			s.v.AtRevision(e.Revision, add)
			*s.states++

			return !s.isExhausted()
		})
	}
}

// target returns the sources of a target in the same period.
func (s *pastSources) target(id urn.ID) *pastSources {
	if t, ok := s.targets[id]; ok {
		return t
	}

	t := &pastSources{v: s.v, object: objects.Granting(s.v.Now, id), period: s.period, own: s.own, ofTarget: true}
	t.states = s.states
	if !s.own {
		t.hidden = access.HiddenScopes(s.v, id)
	}

	t.findOwners()
	t.findReceivers()

	if s.targets == nil {
		s.targets = map[urn.ID]*pastSources{}
	}

	s.targets[id] = t

	return t
}

// firstByData is first for the grants and the targets.
func (s *pastSources) firstByData(principal urn.ID, reached map[urn.ID][]*tenancy.Membership) way {
	if slices.Contains(s.byData.principals, principal) {
		return way{stage: stageGrant}
	}

	if len(s.byData.groups) > 0 {
		for _, g := range relation.PastGroups(s.v.Now, principal) {
			if slices.Contains(s.byData.groups, g.ID) {
				return way{stage: stageGrant, id: g.ID}
			}
		}
	}

	for _, scope := range s.byData.scopes {
		for _, m := range reached[scope] {
			if s.isSearched(scope, m, principal) {
				return way{stage: stageGrantedScope, scope: scope, id: m.ID}
			}
		}
	}

	if s.ofTarget {
		return way{}
	}

	for _, id := range s.byData.targets {
		if w := s.target(id).first(principal); w != (way{}) {
			w.through = id
			return w
		}
	}

	return way{}
}

// byData adds the records on which the access by the data of an object depends in a state.
func (d *dependencies) byData(past state.View, h *objects.Header) {
	if !grants.Applies(past, h.Type, "") {
		return
	}

	concealed := d.concealedIn(past, h.ID)
	_, isAudience := audiences[d.subject]
	for held := range grants.Of(past, h) {
		id := held.Receivers[0].ID
		switch {
		case held.IsToPrincipals():
			d.offers(h.ID, &held)
		case held.IsToScope() && concealed.Scopes.Has(id):
			d.publicShare(&tenancy.Projection{ScopeID: id})
		case held.IsToScope():
			d.share(&tenancy.Projection{ScopeID: id}, reachedBy(d.view, d.subject))
		case !d.known[id] && (!concealed.Inherited || isAudience):
			d.object(id)
		}
	}
}

// offers adds the offers of a grant to the subject and its groups.
func (d *dependencies) offers(object urn.ID, held *grants.Held) {
	for i := range held.Receivers {
		if to := &held.Receivers[i]; to.Offered && slices.Contains(d.principal(d.subject), to.ID) {
			d.add(held.OfferID(object, to))
		}
	}
}
