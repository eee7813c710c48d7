package access

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A grant with write lacks the rules of the scope through which an editor writes. The editor could otherwise change a
// protected field, or a file, after assigning the object to themselves.

var liftsOwnRule = fault.Reason("grant-lifts-rule", "the change would give you write access without a rule that "+
	"restricts your changes of the object or its files; ask a principal that the rule does not cover")

// checkOwnWrites returns an error if a new way would let the caller make a change that a rule denies it now.
func (w *granting) checkOwnWrites() error {
	if w.change.Before == nil || w.tx.Caller.AllData || !rules.AnyDenies(w.tx) {
		return nil
	}

	j := callerEvaluator(w.tx.View())
	for i := range w.opened {
		o := &w.opened[i]
		if j == nil || o.Gives() != op.Write || !w.reachesCaller(j, o) {
			continue
		}

		added := op.Reason{Level: op.Write}
		if o.IsToScope() {
			added.ScopeID = o.IDs[0]
		}

		h := w.change.After
		if j.liftsFileRule(h, added) || j.liftsProtection(h.ID, h, added) || j.liftsProtection(h.ID, anyFileOf(h), added) {
			return w.denied(op.Decision{}, fault.New(fault.PermissionDenied, "%s", liftsOwnRule), o)
		}
	}

	return nil
}

// reachesCaller reports whether the caller is a new receiver. If that depends on hidden content, it counts as one.
func (w *granting) reachesCaller(j *evaluator, o *grants.Opened) bool {
	if o.IsToScope() {
		return len(j.distinctRoles(o.IDs[0])) > 0
	}

	subject := tenancy.SubjectOf(w.tx, w.tx.Caller.ID)

	return w.testsHidden || slices.ContainsFunc(o.IDs, func(id urn.ID) bool {
		_, ok := groupOf(w.tx, &subject, id)

		return ok
	})
}

func (j *evaluator) writeRequest(action string, object urn.ID) op.Request {
	return op.Request{
		Principal: j.principal.ID, Agent: j.agent, Action: action, Need: op.Write, Target: op.Object(object), Time: j.at,
	}
}

// liftsFileRule reports whether a rule denies a change of an object's files on each present way, but not on a new one.
func (j *evaluator) liftsFileRule(h *objects.Header, added op.Reason) bool {
	state.Charge(j.view, 3*decisionWork)
	ways := j.reasons(j.writeRequest("update", h.ID))

	return slices.ContainsFunc([]string{"create", "update", "delete"}, func(action string) bool {
		r := j.writeRequest(action, h.ID)
		r.Target.File = true

		return j.applyRules(&r, slices.Clone(ways)).DeniedBy != "" && j.applyRules(&r, []op.Reason{added}).Allowed
	})
}

// liftsProtection is liftsFileRule for the protected paths of an object, or of its files. h is the one or the other.
func (j *evaluator) liftsProtection(object urn.ID, h *objects.Header, added op.Reason) bool {
	if !rules.AnyProtects(j.view) {
		return false
	}

	now := j.protections(j.writeRequest("update", object), h)
	onAdded := j.protectionsIn(j.writeRequest("update", ""), h, added.ScopeID)
	after := protections{always: slices.Concat(now.always, onAdded.always), paths: now.paths}

	return slices.ContainsFunc(now.paths, func(path string) bool {
		isChanged := func(other string) bool { return other == path }
		was, _ := now.violated(isChanged)
		is, _ := after.violated(isChanged)

		return was != "" && is == ""
	})
}
