package access

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// reader has the state that lists and queries of one principal share.
type reader struct {
	view  state.View
	query op.ObjectQuery
	// judge is nil if the principal is not active.
	judge   *evaluator
	subject tenancy.Subject
	// types are the stored spellings of the type of the query.
	types []string
	// cuts contains the results of orgCut by organization.
	cuts map[urn.ID]string
	// routing has the results of routes.
	routing map[urn.ID]bool
	// redactions and affected are set for queries. redactions is nil if no rule hides anything.
	redactions *rules.Redactions
	affected   objects.Affected
	// maskCosts counts the cost of affectingMask.
	maskCosts op.MaskBudget
}

func newReader(v state.View, g op.ObjectQuery) reader {
	w := reader{view: v, query: g, cuts: map[urn.ID]string{}}
	if p, ok := findPrincipal(v, g.Principal); ok && p.Lifecycle == identity.Active {
		w.judge = newEvaluator(v, p, g.Agent, g.Time, g.Environment)
		w.subject, w.types = tenancy.SubjectOf(v, g.Principal), storedTypes(v, g.Type)
	}
	return w
}

// request returns the request to read a target.
func (w *reader) request(target op.Target) op.Request {
	return op.Request{
		Principal: w.query.Principal, Agent: w.query.Agent, Action: "read", Target: target, Need: op.Read,
		Time: w.query.Time, Past: w.query.Past, Environment: w.query.Environment, Brief: true,
		Blocks: w.query.Blocks, OmitsOffers: w.query.Omitted != nil, PublicIn: w.query.PublicIn,
		OmitsInherited: true,
	}
}

// noteOmitted records that the query omits an object because it is only offered. Declined objects stay with their receiver, but are deleted.
func (w *reader) noteOmitted(d *op.Decision, h *objects.Header) {
	if d.Offered && h.Lifecycle == objects.Active {
		*w.query.Omitted = true
	}
}

// hasRules reports whether rules that are bound to an object can have an effect.
func (w *reader) hasRules() bool { return w.judge.denials != nil || w.redactions != nil }

// affectingMask returns the mask of objects like h that the principal reads in some ways; nil unless it affects the query.
func (w *reader) affectingMask(h *objects.Header, ways []op.Reason) *redaction.Mask {
	if w.redactions == nil {
		return nil
	}

	m := masker{evaluator: w.judge, redactions: w.redactions, budget: &w.maskCosts, literal: readsLiterally(w.view)}
	mask := m.mask(h, ways)
	if !w.affected(mask) {
		return nil
	}
	return mask
}

// Work implements search.Gate.
func (w *reader) Work() int {
	work := search.WorkPerMaskCost * w.maskCosts.Spent()
	w.maskCosts = op.MaskBudget{}
	return work
}

// storedTypes returns the stored spellings of an object type, or "" for all types.
func storedTypes(v state.View, name string) []string {
	if name == "" {
		return []string{""}
	}
	return objects.Types(v, name)
}

// orgsOfSubject returns the organizations in which the query can find objects of the principal,
// without reading its memberships in other scopes.
func (w *reader) orgsOfSubject() (orgs []urn.ID) {
	switch w.query.OrgID {
	case op.Personal:
	case "":
		w.subject.EachOrg(w.view, w.query.Time, func(org *tenancy.Header, _ tenancy.Role) bool {
			orgs = append(orgs, org.ID)
			return true
		})
	default:
		orgs = append(orgs, w.query.OrgID)
	}
	return orgs
}

// orgCut returns orgCut for the principal of the query.
func (w *reader) orgCut(org urn.ID) string {
	cut, known := w.cuts[org]
	if !known {
		cut = orgCut(w.view, org, w.query.Principal, w.query.Time)
		w.cuts[org] = cut
	}
	return cut
}

// selects reports whether the query includes objects of an organization; "" stands for none.
func (w *reader) selects(org urn.ID) bool {
	return w.query.OrgID == "" || w.query.OrgID == org || w.query.OrgID == op.Personal && org == ""
}

// owns reports whether the principal is the owner of an object, and has accepted that.
func (w *reader) owns(h *objects.Header) bool {
	return h.OwnerID == w.query.Principal && h.Accepted(w.view, w.query.Time)
}

// holdings returns the parts of the index of owners in which the principal can have objects, given its organizations.
func (w *reader) holdings(orgs []urn.ID) []urn.ID {
	orgs = append(orgs, "")
	orgs = slices.DeleteFunc(slicesx.SortUnique(orgs), func(org urn.ID) bool { return !w.selects(org) || w.orgCut(org) != "" })
	if w.selects("") && (!w.query.Owned || consent.TrustsAll(w.view)) && feature.Offers.Enabled(w.view) {
		orgs = append(orgs, objects.OfferedOrg)
	}
	return orgs
}

// importReasons returns the reasons for access to the imports of an incoming scope.
func (w *reader) importReasons(scope *tenancy.Header) []op.Reason {
	if !w.selects(scope.ParentID) || w.orgCut(scope.ParentID) != "" {
		return nil
	}
	return incomingReasons(w.view, op.Request{Time: w.query.Time, Past: w.query.Past}, scope, w.subject.Held(w.view, scope.ID), "")
}
