package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// MaskKey is a request that is used as a cache key. Outside of a command it has no time.
type MaskKey op.Request

// Mask implements op.Authorizer. Masks are cached like decisions.
func (Authorizer) Mask(v state.View, r op.Request) (mask *redaction.Mask) {
	if !rules.Redacts(v) {
		return nil
	}
	r.OrgID, r.OrgKey = "", false // they only refuse calls
	q := MaskKey(r)
	q.Masks = nil
	literal := readsLiterally(v)
	answer := func(v state.View) *redaction.Mask { return maskOf(v, r, literal) }

	switch {
	case state.IsBounded(v): // without a budget, each call counts towards a limit
		mask = state.OncePerCommand(v, commandMaskKey{q, literal}, answer)
	case r.AllData: // as in Decide
		mask = answer(v)
	default:
		q.Time = 0
		mask = state.Memoize(v, q, answer)
	}

	if state.InCommand(v) {
		state.Charge(v, mask.UseWork())
	}
	return mask
}

// commandMaskKey is MaskKey in a command, which can raise the feature level.
type commandMaskKey struct {
	MaskKey
	literal bool
}

// readsLiterally reports whether a view belongs to a command below feature.PathReadings. Queries need no feature level.
func readsLiterally(v state.View) bool { return state.InCommand(v) && !feature.PathReadings.Enabled(v) }

func maskOf(v state.View, r op.Request, literal bool) *redaction.Mask {
	state.Charge(v, decisionWork)
	p, known := findPrincipal(v, r.Principal)
	h, ok := objects.Find(v, r.Target.ID)
	if !known || !ok {
		return nil
	}
	if h.IsDraft() { // it has the mask that its original has in the branch
		r.Action, r.Target, r.Environment = "read", op.Object(h.OriginalID), h.EnvironmentID()
		return maskOf(v, r, literal)
	}

	if p.IsConnector() && !state.InCommand(v) { // a command has announced what the query sends
		literal = !feature.PathReadings.Enabled(v)
	}

	m := masker{
		evaluator: newEvaluator(v, p, r.Agent, r.Time, r.Environment), redactions: rules.LoadRedactions(v),
		byLink: r.ByLink, budget: r.Masks, literal: literal, allData: r.AllData,
	}
	if !literal {
		m.action = r.Action
	}

	if r.Action == "read" && m.owns(h) {
		return m.mask(h, nil)
	}
	r.Brief = true
	ways := m.ways(r)
	if len(ways) == 0 && r.Action != "read" {
		return nil
	}
	if mask := m.mask(h, ways); mask == nil || m.isFinal(mask, h, ways) { // further ways can only reveal more
		return mask
	}
	r.Brief = false
	return m.mask(h, m.ways(r))
}

// masker decides what is hidden from one principal.
type masker struct {
	*evaluator
	redactions *rules.Redactions
	byLink     bool
	allData    bool
	budget     *op.MaskBudget
	// literal selects the masks of earlier feature levels. action is the action that needs the mask, if it counts.
	literal bool
	action  string
	// partial reports that a mask has left out ways, so that comparing it proves nothing.
	partial bool
}

// ways returns the reasons by which the principal reads an object. If there is none, it returns those for the action of the request, before
// rules that deny. So a writer that may not read, or has deleted the object, does not escape the redaction of its scope.
func (m *masker) ways(r op.Request) []op.Reason {
	read := r
	read.Action = "read"
	if why := live(m.decide(&read, append(m.reasons(read), m.publicReasons(&read)...)).Reasons); len(why) > 0 {
		return why
	}
	return live(m.reasons(r))
}

// isFinal reports whether the memberships that a brief decision omits cannot change its mask. There can be thousands, but each is below
// a scope that the object is shared into, and has at least the rules of that scope.
func (m *masker) isFinal(mask *redaction.Mask, h *objects.Header, ways []op.Reason) bool {
	if grants.Applies(m.view, h.Granting(m.view).Type, "") {
		return false
	}

	shares, known := tenancy.Shares(m.view, cmp.Or(h.ParentID, h.ID)), len(ways)
	defer shares.Close()
	for n := 0; shares.Next(); n++ {
		if n == tenancy.FewScopes {
			return false
		}
		state.Charge(m.view, state.RecordWork)
		p := shares.Row()
		if p.Live() && !slices.ContainsFunc(ways, func(way op.Reason) bool {
			return way.ProjectionID == p.ID && way.FromScopeID == "" && way.GroupID == "" && !isPublic(way)
		}) {
			ways = append(ways, op.Reason{FromScopeID: p.ScopeID})
		}
	}
	return len(ways) == known || mask.Equal(m.mask(h, ways)) && !m.partial
}

func live(why []op.Reason) []op.Reason {
	return slices.DeleteFunc(why, func(way op.Reason) bool { return way.Level == op.None })
}

// owns reports whether the reader is the owner itself, and not its agent or the bearer of its link. A call with
// all_data reads as an owner.
func (m *masker) owns(h *objects.Header) bool {
	if m.allData {
		return h.IsInAllData()
	}

	return h.OwnerID == m.principal.ID && m.agent == "" && !m.byLink && orgCut(m.view, h.OrgID, h.OwnerID, m.at) == ""
}

// mask returns what all of some ways hide. Without a way, as for the permission audit.read, the rules apply that need no scope.
func (m *masker) mask(h *objects.Header, ways []op.Reason) *redaction.Mask {
	target := op.Target{Entity: op.EntityObject, ID: h.ID, Type: h.Type, HomeID: h.HomeID, OrgID: h.OrgID}
	q := m.ruleRequest(&op.Request{Action: m.action, Target: target})
	if h.IsFile() && feature.FileMasks.Enabled(m.view) {
		if parent, ok := objects.Find(m.view, h.ParentID); ok {
			q.Parent, q.ParentType = parent.ID, parent.Type
		}
	}

	var each [][]redaction.Rule
	switch {
	case m.owns(h):
		org := h.OrgID
		if m.action == "projection" && h.Version == 1 && h.CreatedAt == m.at { // the command has just sent the content
			org = ""
		}

		each = append(each, m.redactions.OfOwner(&q, org, m.distinctRoles))
		ways = nil
	case len(ways) == 0:
		ways = []op.Reason{{}}
	}

	for i := range ways {
		each = append(each, m.rulesOn(&q, h.OrgID, &ways[i]))
		if len(each[i]) == 0 {
			return nil
		}
	}

	m.limitTexts(h, each)
	selected := redaction.Select(each...)
	if !m.literal && selected.Cost > 0 {
		selected = selected.Across(contract.RenamedFields(m.view, h.Type))
	}

	if !m.charge(selected.Cost) {
		return redaction.Everything()
	}

	m.partial = m.partial || selected.Partial
	combine := selected.Combine
	if m.literal {
		combine = selected.CombineLiterally
	}

	if h.Type == objects.FileType { // keys, sizes and digests also appear in lists by prefix and in the headers of downloads
		return combine().Under("metadata")
	}

	return combine()
}

// limitTexts gives the rules of the object's owner the default texts, if the object belongs to an organization, is
// public, or gives access by its data. The owner could otherwise show any value in a field that it cannot write, or
// that no contract and no moderator has seen. The owner can also administer a scope, whose rules get them for the
// protected fields.
func (m *masker) limitTexts(h *objects.Header, ways [][]redaction.Rule) {
	choosesTexts := func(r redaction.Rule) bool {
		isBelowOrg := r.Home != "" && !urn.IsValid(r.Home, urn.PrefixOrg)

		return isBelowOrg && slices.ContainsFunc(r.Fields, redaction.Field.HasOwnTexts)
	}
	hasChosenTexts := func(way []redaction.Rule) bool { return slices.ContainsFunc(way, choosesTexts) }
	if m.literal || !slices.ContainsFunc(ways, hasChosenTexts) {
		return
	}

	limited := map[urn.ID][]redaction.Field{}
	for _, way := range ways {
		for i, r := range way {
			if choosesTexts(r) {
				way[i].Fields = remember(&limited, r.ID, func() []redaction.Field { return m.limitedFields(h, r) })
			}
		}
	}
}

// limitedFields returns the fields of a rule of an object or a scope, with the texts that it may show.
func (m *masker) limitedFields(h *objects.Header, r redaction.Rule) []redaction.Field {
	if !urn.IsValid(r.Home, urn.PrefixObject) {
		return rules.WithoutTextsIfProtected(m.view, h, r.Fields)
	}

	if h.OrgID == "" && !tenancy.IsPublished(m.view, h) && !grants.Applies(m.view, h.Granting(m.view).Type, "") {
		return r.Fields
	}

	return slicesx.Map(r.Fields, redaction.Field.WithDefaultTexts)
}

// maskWork is the price of one unit of redaction.Ways.Cost.
const maskWork = 6

// charge pays for a mask, and reports whether it may be computed. In a query it always may, since the result is cached;
// the query checks its budget before each object.
func (m *masker) charge(cost int) bool {
	tx, inCommand := m.view.(*op.Tx)
	if !inCommand {
		m.budget.Spend(cost)
		return true
	}
	state.Charge(tx, cost*maskWork)
	if !state.IsBounded(tx) {
		tx.Masks.Spend(cost)
	}
	return !tx.Masks.Exceeded()
}
