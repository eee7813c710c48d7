package review

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A review lists the public as one reader, instead of each user. It decides for a principal that stands for the audience.

// audiences has the audience of each such principal.
var audiences = map[urn.ID]tenancy.Audience{op.Visitor: tenancy.Anyone, op.AnyUser: tenancy.AllUsers}

// newReader returns the reader for a principal, which may stand for an audience.
func newReader(principal urn.ID) Reader {
	if audience, ok := audiences[principal]; ok {
		return Reader{PrincipalID: urn.ID(audience.Words()), Audience: audience.Words()}
	}
	return Reader{PrincipalID: principal}
}

// audienceAnswer answers a question about an audience. All users are not listed while anyone is.
func audienceAnswer(v *op.View, past state.View, at state.Time, q access.Question) access.Verdict {
	answer := q.Answer(v, past, at, op.AnyScope, "")
	if q.PrincipalID == op.AnyUser && answer.Allowed {
		q.PrincipalID = op.Visitor
		if q.Answer(v, past, at, op.AnyScope, "").Allowed {
			return access.Verdict{Why: []op.Reason{}, Partial: answer.Partial}
		}
	}
	return answer
}

// public searches the audiences after a position.
func (s *sources) public(p path) bool {
	if s.ofTarget || !s.mayBePublic() {
		return true
	}
	for _, id := range [...]urn.ID{op.AnyUser, op.Visitor} {
		if (len(p) == 0 || id > p[1]) && !s.visit(path{urn.ID(stagePublic), id}, candidate{id, way{stage: stagePublic}}) {
			return false
		}
	}
	return true
}

// mayBePublic reports whether a scope may publish the object at the time or in the period of the search.
func (s *sources) mayBePublic() bool {
	if hasPolicy(s.view, s.object) {
		return true
	}

	if s.past == nil {
		_, published := state.First(tenancy.Published(s.view, s.object))
		return published
	}
	return state.Any(tenancy.Shares(s.view, s.object).Each, func(p *tenancy.Projection) bool { return wasPublic(s.view, p.ScopeID) })
}

func wasPublic(v state.View, scope urn.ID) bool {
	h, ok := tenancy.Find(v, scope)
	return ok && h.WasPublic
}

// publicShare adds what the public access by a share depends on, if its scope has ever been public.
func (d *dependencies) publicShare(p *tenancy.Projection) {
	if !wasPublic(d.view, p.ScopeID) {
		return
	}
	d.add(p.ID)
	d.rules(rules.TargetScope, string(p.ScopeID))
	for h := range tenancy.Lineage(d.view, p.ScopeID) {
		d.add(h.ID)
		if _, ok := audiences[d.subject]; ok { // a strict read policy excludes calls without a credential
			d.add(reads.PolicyIDs(h.ID, d.types...)...)
		}
	}
}
