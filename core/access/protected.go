package access

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ProtectsPaths is the objects.Check.Applies of CheckPaths.
func ProtectsPaths(v state.View, _ string, _ urn.ID) bool { return rules.AnyProtects(v) }

// IsUnprotectedFile is the objects.Check.Unless of CheckPaths. It spares an object that enters the walk over its files, unless a rule
// concerns them.
func IsUnprotectedFile(tx *op.Tx, c *objects.Mutation) bool {
	return c.Effect == change.Enter && c.After.IsFile() && len(protectionsOf(tx, c, "create").paths) == 0
}

// CheckPaths applies the rules with the condition paths to a change that is stored.
func CheckPaths(tx *op.Tx, c *objects.Mutation) error {
	// A rollback to data from before an adoption is checked again like one. It has passed as an update already.
	readopted := c.Path == change.Adoption && !c.After.IsFile() && c.Before.OrgID == c.After.OrgID
	if c.Effects()&(change.Create|change.Enter) != 0 && !readopted {
		if err := checkPaths(tx, c, "create"); err != nil {
			return err
		}
	}
	if c.Effects()&change.Update != 0 {
		return checkPaths(tx, c, "update")
	}
	return nil
}

var protectedPath = fault.Reason("path-protected",
	"a rule protects a field that this sets or changes, or that you cannot read; leave the field out of a patch, or ask the author of the rule")

// maxReported is the number of paths that a refusal lists.
const maxReported = 8

func checkPaths(tx *op.Tx, c *objects.Mutation, action string) error {
	p := protectionsOf(tx, c, action)
	if len(p.paths) == 0 {
		return nil
	}

	changed, err := c.ChangedPaths(tx, p.paths, action == "create")
	if err == nil && action == "create" && len(changed) > 0 {
		changed, err = p.withoutDefaults(tx, c, changed)
	}

	if err != nil {
		return err
	}

	rule, paths := p.violated(func(path string) bool {
		_, found := slices.BinarySearch(changed, path)
		return found
	})
	if rule == "" {
		return nil
	}

	paths = paths[:min(len(paths), maxReported)]
	f := fault.New(fault.PermissionDenied, "%s", protectedPath).With("denied_by", string(rule)).With("paths", paths)
	for _, path := range paths {
		readings := op.Readings(tx, path)
		pointer := redaction.Pointer(readings[len(readings)-1])
		if !c.After.IsFile() {
			pointer = "/data" + pointer
		}
		f = f.At(fault.Item{Pointer: pointer, Code: "protected", Detail: "is protected by a rule"})
	}

	target := op.Object(c.After.ID)
	if c.Before == nil { // the ID is not kept
		target = op.NewObject(c.After.Type)
	}

	return &op.AccessDenied{Fault: f, Action: action, Target: target, Decision: op.Decision{Visible: true, DeniedBy: rule}}
}

// protections are the rules with paths whose other conditions match a request.
type protections struct {
	// always apply regardless of the reason for access.
	always []rules.Protection
	// ways has the rules for each way that allows the change. It is empty if one of the ways has none.
	ways [][]rules.Protection
	// paths are the paths of all that count for the object, in order.
	paths []string
}

// protectionsOf returns the protections for the caller's change, as a create or an update.
func protectionsOf(tx *op.Tx, c *objects.Mutation, action string) protections {
	principal, ok := identity.Find(tx, tx.Caller.ID)
	if !ok {
		return protections{}
	}
	j := newEvaluator(tx, principal, tx.Caller.AgentOf(principal.ID), tx.Time(), tx.Environment())
	r := op.Request{Principal: principal.ID, Agent: j.agent, Action: action, Need: op.Write, Time: j.at, Effect: c.Path != change.Request}
	r.AllData = tx.Caller.AllData
	if c.After.IsDraft() {
		return j.draftProtections(r, c.After)
	}
	if action == "update" || c.Effect == change.Create && c.After.IsFile() { // the others need no level on an object
		r.Target = op.Object(c.After.ID)
	}
	return j.protections(r, c.After)
}

// protections returns those for a request about an object. A request without a target is about a new one.
func (j *evaluator) protections(r op.Request, h *objects.Header) protections {
	r.Need = op.Write
	if r.Target.ID == "" {
		return j.protectionsIn(r, h, h.HomeID)
	}
	return j.protectionsIn(r, h, "")
}

// protectionsIn is protections for the ways with the level of the request. The rules of a home, which may be empty, apply to all of them.
func (j *evaluator) protectionsIn(r op.Request, h *objects.Header, home urn.ID) (p protections) {
	target := op.Target{Entity: op.EntityObject, ID: r.Target.ID, Type: h.Type, HomeID: h.HomeID, OrgID: h.OrgID}
	q := j.ruleRequest(&op.Request{Action: r.Action, Effect: r.Effect, Target: target})
	if parent, ok := objects.Find(j.view, h.ParentID); ok {
		q.Parent, q.ParentType = parent.ID, parent.Type
	}

	p.always = j.denials.Protections(&q, h.OrgID, j.distinctRoles)
	if r.Target.ID != "" {
		p.ways = j.protectedWays(q, r)
	}

	if home != "" {
		p.always = append(p.always, j.denials.ProtectionsThrough(&q, home, j.distinctRoles)...)
	}

	for _, rule := range slices.Concat(p.always, slices.Concat(p.ways...)) {
		for _, path := range rule.Paths {
			state.Charge(j.view, 4*state.StepWork+len(path)*state.ByteWork)
			if !h.IsFile() || slices.ContainsFunc(op.Readings(j.view, path), objects.InMetadata) { // as for redaction
				p.paths = append(p.paths, path)
			}
		}
	}

	p.paths = slicesx.SortUnique(p.paths)
	return p
}

// protectedWays returns protections.ways.
func (j *evaluator) protectedWays(q rules.Request, r op.Request) (ways [][]rules.Protection) {
	state.Charge(j.view, decisionWork)
	r.Action, r.Brief = "update", true
	var why []op.Reason
	if r.Effect {
		why = j.reasonsForEffect(r)
	} else {
		why = j.reasons(r)
	}
	if needsAccepted(j.view, &r) {
		why = j.withoutOffered(why, r.Target)
	}
	update := q
	update.Action = r.Action
	j.denyThroughScopes(&update, why)
	for _, way := range why {
		if way.Level < r.Need {
			continue
		}
		q.Group = way.GroupID
		if way.ScopeID == "" && way.GroupID == "" {
			return nil
		}
		found := j.denials.ProtectionsThrough(&q, way.ScopeID, j.distinctRoles)
		if len(found) == 0 {
			return nil
		}
		ways = append(ways, found)
	}
	return ways
}

// violated returns the rule that denies a change, with its changed paths; empty if none does.
func (p *protections) violated(isChanged func(path string) bool) (rule urn.ID, paths []string) {
	first := func(list []rules.Protection) (urn.ID, []string) {
		for _, protection := range list {
			changed := slices.DeleteFunc(slices.Clone(protection.Paths), func(path string) bool {
				_, counts := slices.BinarySearch(p.paths, path)
				return !counts || !isChanged(path)
			})
			if len(changed) > 0 {
				return protection.RuleID, changed
			}
		}
		return "", nil
	}
	if rule, paths = first(p.always); rule != "" {
		return rule, paths
	}
	for _, way := range p.ways {
		if rule, paths = first(way); rule == "" {
			break
		}
	}
	return rule, paths
}

// deniedPaths returns the rule that denies an update of some paths, for a question; empty if none does.
func deniedPaths(v state.View, r op.Request, paths []string) urn.ID {
	principal, known := identity.Find(v, r.Principal)
	h, ok := objects.Find(v, r.Target.ID)
	if !known || !ok || !rules.AnyProtects(v) {
		return ""
	}
	r.Explain = false
	j := newEvaluator(v, principal, r.Agent, r.Time, r.Environment)
	protectionsOf := j.protections
	if h.IsDraft() {
		protectionsOf = j.draftProtections
	}
	p := protectionsOf(r, h)
	paths = redaction.CoveredTexts(contract.RenamedFields(v, h.Type), paths)
	rule, _ := p.violated(func(protected string) bool {
		return slices.ContainsFunc(paths, func(path string) bool { return redaction.Overlap(protected, path) })
	})
	return rule
}

// validatePaths checks the member paths of a question, if it has one. changes reports whether the question is about a change of content.
func validatePaths(paths *[]string, changes bool) *fault.Fault {
	if paths == nil {
		return nil
	}
	if !changes {
		return fault.Invalid("/paths", "applies only to actions that write the content of an object, such as update")
	}
	for i, path := range *paths {
		if why := rules.CheckProtectedPath(path, feature.PathReadings.Level()); why != "" {
			return fault.Invalid("/paths/"+strconv.Itoa(i), why)
		}
	}
	return nil
}
