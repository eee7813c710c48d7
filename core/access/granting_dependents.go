package access

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
)

// A new way to an object is also one to its files and its referrers, without the rules that a scope or a group has for
// their type. An editor could otherwise read a hidden comment by assigning its post to themselves.

var showsDependents = fault.Reason("grant-shows-dependents", "the change can give new access to the files of the "+
	"object or to the objects that inherit from it, in which a rule of a scope hides something from you; ask a "+
	"principal that reads all of them, or have the rule bound to their type")

// checkDependents returns an error if a new way to the object lifts a rule that binds the caller on its files, its
// referrers or their files. It also does so if there are none, since their existence can be hidden.
func (w *granting) checkDependents() error {
	if w.change.Before == nil || w.tx.Caller.AllData || (!rules.AnyDenies(w.tx) && !rules.Redacts(w.tx)) {
		return nil
	}

	h := w.change.After
	r := op.Request{
		Principal: w.tx.Caller.ID, Agent: w.tx.Caller.AgentOf(w.tx.Caller.ID), Action: "read", Need: op.Read,
		Time: w.tx.Time(),
	}

	ways := waysThrough(w.tx, r, h.ID)
	caller, known := findPrincipal(w.tx, r.Principal)
	if !known || len(ways) == 0 {
		return nil
	}

	m := w.masker(caller)
	m.evaluator = newEvaluator(w.tx, caller, r.Agent, r.Time, "")
	for _, d := range dependentsOf(w.tx, h) {
		r.Target = d.target
		if o := w.liftingRules(m, &r, d.header, ways); o != nil {
			f := fault.New(fault.PermissionDenied, "%s", showsDependents).With("object_type", d.header.Type)
			return w.denied(op.Decision{}, f, o)
		}
	}

	return nil
}

// dependent stands for any file or referrer of one type, in a decision and in a mask.
type dependent struct {
	target op.Target
	header *objects.Header
}

func dependentsOf(v state.View, h *objects.Header) []dependent {
	fileOf := func(parent dependent) dependent {
		parent.target.File = true

		return dependent{parent.target, anyFileOf(parent.header)}
	}

	all := []dependent{fileOf(dependent{op.Object(h.ID), h})}
	for _, typ := range grants.Inheriting(v, h.Type) {
		referrer := dependent{op.NewObject(typ), &objects.Header{Type: typ, OrgID: h.OrgID}}
		referrer.target.OrgID = h.OrgID
		all = append(all, referrer, fileOf(referrer))
	}

	return all
}

// liftingRules returns an opened declaration whose way would show the caller more of a dependent than its present ways
// do, or nil.
func (w *granting) liftingRules(m *masker, r *op.Request, h *objects.Header, ways []op.Reason) *grants.Opened {
	state.Charge(w.tx, decisionWork)
	own := m.applyRules(r, slices.Clone(ways))
	showsMore := func(added []op.Reason) bool {
		return rules.Redacts(w.tx) && !m.mask(h, added).HidesAllOf(m.mask(h, live(slices.Clone(own.Reasons))))
	}

	for i, o := range w.opened {
		added := []op.Reason{openedWay(&o, op.Read)}
		added[0].ThroughID = w.change.After.ID

		reads := m.applyRules(r, slices.Clone(added)).Allowed
		if reads && (!own.Allowed || showsMore(added)) {
			return &w.opened[i]
		}
	}

	return nil
}
