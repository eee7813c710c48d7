package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// DeniesByData is the objects.Check.Applies of CheckData.
func DeniesByData(v state.View, _ string, _ urn.ID) bool { return rules.AnyOnData(v) }

// CheckData applies the rules with the condition when to each effect of a change that is not stored yet.
func CheckData(tx *op.Tx, c *objects.Mutation) error {
	if c.After.IsImport() || c.After.ErasedAt != 0 {
		return nil
	}

	v := tx.View()
	if c.Path == change.Cascade {
		v = viewOf(v, c.After.OwnerID)
	}

	isEffect := c.Path != change.Request
	for _, e := range judgedEffects(tx, c) {
		if err := checkData(tx, v, c, e, isEffect); err != nil {
			return err
		}
	}

	if !c.After.IsFile() || c.Effect == change.Enter {
		return nil
	}

	parent, _ := objects.Find(tx, c.After.ParentID)

	return checkData(tx, v, parent.Unchanged(), change.Update, isEffect)
}

// IsUnruledFile is the objects.Check.Unless of CheckData. It spares an object that enters the walk over its files,
// unless a rule concerns them.
func IsUnruledFile(tx *op.Tx, c *objects.Mutation) bool {
	if c.Effect != change.Enter || !c.After.IsFile() {
		return false
	}

	return len(callerEvaluator(tx.View()).dataRules(op.Request{Action: "create", Effect: true}, c.After, true)) == 0
}

// CheckPurge applies the rules with when that deny the deletion of an object, or of one of its files, to its purge.
func CheckPurge(tx *op.Tx, h *objects.Header) error {
	if !rules.AnyOnData(tx) || h.ErasedAt != 0 || h.IsImport() {
		return nil
	}

	v := tx.View()
	if err := checkData(tx, v, h.Unchanged(), change.Delete, false); err != nil || h.IsFile() {
		return err
	}

	j := callerEvaluator(v)
	forAll := len(j.dataRules(op.Request{Action: "delete", Effect: true}, anyFileOf(h), true)) > 0
	if j == nil || (!forAll && !j.denials.BoundToObjects()) {
		return nil
	}

	for listed := range objects.FilesAfter(tx, h.ID, "") {
		state.Charge(tx, state.RecordWork/4)
		if listed.ErasedAt != 0 || (!forAll && !j.denials.BoundTo(listed.ID)) {
			continue
		}

		state.Charge(tx, decisionWork)
		file, _ := objects.Find(tx, listed.ID)
		if err := checkData(tx, v, file.Unchanged(), change.Delete, true); err != nil {
			return err
		}
	}

	return nil
}

// anyFileOf returns the header of a file without an ID, which stands for all files of an object.
func anyFileOf(h *objects.Header) *objects.Header {
	return &objects.Header{Type: objects.FileType, ParentID: h.ID, HomeID: h.HomeID, OrgID: h.OrgID, OwnerID: h.OwnerID}
}

// judgedEffects returns the effects of a change as rules name them. An object that enters counts as a new one.
func judgedEffects(tx *op.Tx, c *objects.Mutation) (all []change.Effect) {
	has := func(e change.Effect) bool { return c.Effects()&e != 0 }
	if has(change.Create | change.Enter) {
		all = append(all, change.Create)
	}

	if has(change.Restore) && !c.After.IsDraft() { // which only withdraws a proposal
		all = append(all, change.Restore)
	}

	if has(change.Update) && (!has(change.Restore) || !c.KeepsData(tx)) {
		all = append(all, change.Update)
	}

	if has(change.Delete) {
		all = append(all, change.Delete)
	}

	return all
}

var (
	deniedByData = fault.Reason("denied-by-data",
		"a rule denies this change because of the data of the object; change other values, or ask the author of the rule")
	dataHidden = fault.Reason("rule-data-hidden",
		"a rule of an organization depends on data that you cannot read; ask a principal that reads them to do this")
)

// checkData checks one effect for the caller of a view.
func checkData(tx *op.Tx, v *op.View, c *objects.Mutation, e change.Effect, isEffect bool) error {
	h := c.After
	if h.IsDraft() {
		h, _ = objects.Find(tx, h.OriginalID)
	}

	j := callerEvaluator(v)
	if c.After.IsDraft() && j != nil {
		j.environment = c.After.EnvironmentID()
	}

	found := j.dataRules(op.Request{Action: e.String(), Effect: isEffect}, h, c.Before == nil)
	if c.After == c.Before && e == change.Update { // a file changes no path of its object
		found = slices.DeleteFunc(found, func(r rules.DataRule) bool { return r.Paths != nil })
	}

	if len(found) == 0 {
		return nil
	}

	w := objects.Writer{ID: v.Caller.ID}
	if c.Before != nil {
		w = j.writer(v, h, found)
	}

	if c.Path == change.Cascade {
		w.Cause = causeOf(tx.View(), h.ID, h.ID, conditionsOf(found))
	}

	violations, err := c.Violations(tx, e, conditionsOf(found), w)
	if err != nil {
		return err
	}

	for _, x := range violations {
		rule := found[x.Index]
		if x.Paths != nil && e == change.Create {
			p := protections{always: []rules.Protection{{Paths: x.Paths, OfCluster: rule.SeesAll}}}
			if x.Paths, err = p.withoutDefaults(tx, c.WithContent(tx), x.Paths); err != nil {
				return err
			}
		}

		if rule.Paths == nil || len(x.Paths) > 0 {
			return dataDenial(c, e.String(), rule.ID, x)
		}
	}

	return nil
}

func dataDenial(c *objects.Mutation, action string, rule urn.ID, x objects.Violation) error {
	reason := deniedByData
	if x.Hidden {
		reason = dataHidden
	}

	f := fault.New(fault.PermissionDenied, "%s", reason).With("denied_by", string(rule))
	if x.Paths != nil {
		f = f.With("paths", x.Paths[:min(len(x.Paths), maxReported)])
	}

	target := op.NewObject(c.After.Type)
	if c.Before != nil {
		target = op.Object(c.Before.ID)
	}

	return &op.AccessDenied{Fault: f, Action: action, Target: target, Decision: op.Decision{Visible: true, DeniedBy: rule}}
}

func conditionsOf(found []rules.DataRule) []objects.DataCondition {
	return slicesx.Map(found, func(r rules.DataRule) objects.DataCondition { return r.DataCondition })
}

// viewOf returns a view in which another principal is the caller.
func viewOf(v *op.View, principal urn.ID) *op.View {
	other := *v
	other.Caller = op.Caller{ID: principal}

	return &other
}

// callerEvaluator returns the evaluator for the caller of a view; nil if that is not a principal.
func callerEvaluator(v *op.View) *evaluator {
	p, ok := identity.Find(v.Now, v.Caller.ID)
	if !ok {
		return nil
	}

	return newEvaluator(v.Now, p, v.Caller.AgentOf(p.ID), v.Time, v.Environment())
}

// dataRules returns the rules with when whose other conditions match the action of a request on an object.
// j may be nil.
func (j *evaluator) dataRules(r op.Request, h *objects.Header, isNew bool) []rules.DataRule {
	if j == nil {
		return nil
	}

	if j.denials == nil {
		j.use(rules.LoadForData(j.view))
	}

	r.Target = op.Target{Entity: op.EntityObject, Type: h.Type, HomeID: h.HomeID, OrgID: h.OrgID}
	q := j.ruleRequest(&r)
	if !isNew {
		q.Object = h.ID
	}

	if parent, ok := objects.Find(j.view, h.ParentID); ok {
		q.Parent = parent.ID
		q.ParentType = parent.Type
	}

	others := func() (scopes []urn.ID) {
		s := reachability{view: j.view, at: j.at, scopes: map[urn.ID]*tenancy.Header{}}
		for _, scope := range j.placesOf(h, isNew) {
			for _, above := range s.chain(scope) {
				scopes = append(scopes, above.ID)
			}
		}

		return slices.DeleteFunc(slicesx.SortUnique(scopes), func(scope urn.ID) bool { return scope == h.OrgID })
	}

	found := j.denials.OnData(&q, rules.Whereabouts{Org: h.OrgID, Others: others, Roles: j.distinctRoles})
	isForeign := func(x rules.DataRule) bool { return x.OrgID != "" && x.OrgID != h.OrgID }
	if !slices.ContainsFunc(found, isForeign) {
		return found
	}

	orgs := j.writesThrough(h)

	return slices.DeleteFunc(found, func(x rules.DataRule) bool {
		return isForeign(x) && !slices.Contains(orgs, x.OrgID)
	})
}

// writesThrough returns the organizations whose rules apply to the principal on an outside object. An organization
// counts if an accepted membership gives write access, or if the call is in its branch. The owner has none.
func (j *evaluator) writesThrough(h *objects.Header) (orgs []urn.ID) {
	if h.OwnerID == j.principal.ID {
		return nil
	}

	if home := objects.HomeOf(j.environment); home != "" && len(j.distinctRoles(home)) > 0 {
		org, _ := tenancy.OrgOf(j.view, home)
		orgs = append(orgs, org)
	}

	id := cmp.Or(h.ParentID, h.ID)
	r := op.Request{Principal: j.principal.ID, Agent: j.agent, Target: op.Object(id), Time: j.at, AsActive: id}

	state.Charge(j.view, decisionWork)
	for _, way := range j.withoutOffered(j.ownReasons(r), r.Target) {
		if way.ScopeID != "" && way.Level >= op.Write {
			orgs = append(orgs, j.orgOf(&way, r.Target))
		}
	}

	return orgs
}

// placesOf returns the home of an object, the branch of the call, and the scopes that a share or a grant gives it to.
func (j *evaluator) placesOf(h *objects.Header, isNew bool) (scopes []urn.ID) {
	for _, home := range [...]urn.ID{h.HomeID, objects.HomeOf(j.environment)} {
		if home != "" {
			scopes = append(scopes, home)
		}
	}

	if isNew && !h.IsFile() {
		return scopes
	}

	for share := range tenancy.Shares(j.view, cmp.Or(h.ParentID, h.ID)).Each {
		state.Charge(j.view, state.RecordWork)
		if share.Live() {
			scopes = append(scopes, share.ScopeID)
		}
	}

	return append(scopes, grants.Scopes(j.view, h.Granting(j.view))...)
}

// writer returns what the caller of a view reads of a stored object, as far as some rules depend on that.
func (j *evaluator) writer(v *op.View, h *objects.Header, found []rules.DataRule) objects.Writer {
	w := objects.Writer{ID: v.Caller.ID}
	if !slices.ContainsFunc(found, func(r rules.DataRule) bool { return !r.SeesAll || r.Paths != nil }) {
		return w
	}

	w.Blind = !objects.MayRead(v, h.ID)
	w.Mask = v.Mask(h.ID)
	inDeleted := h.IsFile() && objects.DeletedAt(v.Now, h.ParentID) != 0
	if !w.Blind || (h.Lifecycle == objects.Active && !inDeleted) || !objects.HasReadScope(v, h.ID) {
		return w
	}

	// A principal that has deleted the object keeps its reasons, so it can restore what it has read.
	r := op.Request{Principal: w.ID, Agent: j.agent, Action: "read", Target: op.Object(h.ID), Need: op.Read, Time: j.at}
	w.Blind = !j.decide(&r, j.ownReasons(r)).Allowed
	if inDeleted { // only a rollback finds such a file
		w.Mask = v.MaskFor("rollback", h.ID)
	} else {
		w.Mask = v.MaskFor("restore", h.ID)
	}

	return w
}
