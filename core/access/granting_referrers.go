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

// A new way to a target is also one to its referrers, without the rules that a scope or a group has for their type. An
// editor could otherwise read a hidden comment by assigning its post to themselves.

// checkReferrers returns an error if a new way to the object lifts a rule that binds the caller on its referrers.
func (w *granting) checkReferrers() error {
	if w.change.Before == nil || w.tx.Caller.AllData || (!rules.AnyDenies(w.tx) && !rules.Redacts(w.tx)) {
		return nil
	}

	for p := range grants.Policies(w.tx, "") {
		state.Charge(w.tx, state.RecordWork)
		if d, ok := grants.Inherited(w.tx, p.Type); !ok || d.TargetType != w.change.After.Type {
			continue
		}

		if o := w.liftingRules(p.Type); o != nil {
			return w.denied(op.Decision{}, fault.New(fault.PermissionDenied, "%s", showsHidden), o)
		}
	}

	return nil
}

// liftingRules returns an opened declaration whose way would show the caller more of a type's referrers, or nil.
func (w *granting) liftingRules(typ string) *grants.Opened {
	target := w.change.After
	referrer := &objects.Header{Type: typ, OrgID: target.OrgID}
	r := op.Request{
		Principal: w.tx.Caller.ID, Agent: w.tx.Caller.AgentOf(w.tx.Caller.ID), Action: "read", Need: op.Read,
		Target: op.NewObject(typ), Time: w.tx.Time(),
	}
	r.Target.OrgID = target.OrgID

	ways := waysThrough(w.tx, r, target.ID)
	caller, known := findPrincipal(w.tx, r.Principal)
	if !known || len(ways) == 0 {
		return nil
	}

	m := w.masker(caller)
	m.evaluator = newEvaluator(w.tx, caller, r.Agent, r.Time, "")
	own := m.applyRules(&r, ways)
	showsMore := func(added []op.Reason) bool {
		return rules.Redacts(w.tx) && !m.mask(referrer, added).HidesAllOf(m.mask(referrer, live(own.Reasons)))
	}

	for i, o := range w.opened {
		added := []op.Reason{{Level: op.Read, ThroughID: target.ID}}
		if o.IsToScope() {
			added[0].ScopeID = o.IDs[0]
		}

		reads := m.applyRules(&r, slices.Clone(added)).Allowed
		if reads && (!own.Allowed || showsMore(added)) {
			return &w.opened[i]
		}
	}

	return nil
}
