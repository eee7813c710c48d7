package access

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A grant with write lacks the rules of the scope through which an editor writes. The editor could otherwise change a
// protected field, or a file, after assigning the object to themselves.

var liftsOwnRule = fault.Reason("grant-lifts-rule", "the change would give you write access without a rule that "+
	"restricts your changes of the object or its files; ask a principal that the rule does not cover")

// checkOwnAccess returns an error if a new way would free the caller from a rule that binds it now.
func (w *granting) checkOwnAccess() error {
	if w.change.Before == nil || w.tx.Caller.AllData || !rules.AnyDenies(w.tx) {
		return nil
	}

	j := callerEvaluator(w.tx.View())
	if j == nil {
		return nil
	}

	if err := w.checkOwnLinks(j); err != nil {
		return err
	}

	return w.checkOwnWrites(j)
}

// openedWay returns the way of access that an opened declaration adds, as rules see it.
func openedWay(o *grants.Opened, level op.Level) op.Reason {
	way := op.Reason{Level: level}
	if o.IsToScope() {
		way.ScopeID = o.IDs[0]
	}

	return way
}

// escapesDenial reports whether a rule denies a request on each present way, but not on a new one.
func (j *evaluator) escapesDenial(r *op.Request, ways []op.Reason, added op.Reason) bool {
	return j.applyRules(r, slices.Clone(ways)).DeniedBy != "" && j.applyRules(r, []op.Reason{added}).Allowed
}

// checkOwnWrites returns an error if a new way would let the caller make a change that a rule denies it now.
func (w *granting) checkOwnWrites(j *evaluator) error {
	var compared []urn.ID
	for i := range w.opened {
		o := &w.opened[i]
		added := openedWay(o, op.Write)
		if o.Gives() != op.Write || slices.Contains(compared, added.ScopeID) || !w.givesCaller(o, op.Write) {
			continue
		}

		compared = append(compared, added.ScopeID)
		if h := w.change.After; j.liftsDenial(h, added) || j.liftsProtections(h, added) {
			return w.denied(op.Decision{}, fault.New(fault.PermissionDenied, "%s", liftsOwnRule), o)
		}
	}

	return nil
}

// givesCaller reports whether the caller is among the new receivers, with a role that allows a level. If that depends
// on hidden content, it counts as one.
func (w *granting) givesCaller(o *grants.Opened, level op.Level) bool {
	subject := tenancy.SubjectOf(w.tx, w.tx.Caller.ID)
	if o.IsToScope() {
		held := effective(w.tx, subject.Held(w.tx, o.IDs[0]), w.tx.Time())

		return slices.ContainsFunc(held, func(m tenancy.Holding) bool { return m.Role.Cap() >= level })
	}

	return slices.Contains(w.assumed, o.Name) || slices.ContainsFunc(o.IDs, func(id urn.ID) bool {
		_, ok := groupOf(w.tx, &subject, id)

		return ok
	})
}

func (j *evaluator) writeRequest(action string, object urn.ID) op.Request {
	return op.Request{
		Principal: j.principal.ID, Agent: j.agent, Action: action, Need: op.Write, Target: op.Object(object), Time: j.at,
	}
}

// liftsDenial reports whether a rule denies a rollback of an object, or a change of its files, on each present way but
// not on a new one.
func (j *evaluator) liftsDenial(h *objects.Header, added op.Reason) bool {
	state.Charge(j.view, 4*decisionWork)
	ways := j.reasons(j.writeRequest("update", h.ID))

	return slices.ContainsFunc([]string{"rollback", "create", "update", "delete"}, func(action string) bool {
		r := j.writeRequest(action, h.ID)
		r.Target.File = action != "rollback"

		return j.escapesDenial(&r, ways, added)
	})
}

// liftsProtections is liftsDenial for the protected paths of an object and its files.
func (j *evaluator) liftsProtections(h *objects.Header, added op.Reason) bool {
	lifts := func(action string, changed *objects.Header) bool {
		now := j.protections(j.writeRequest(action, h.ID), changed)
		if len(now.ways) == 0 {
			return false
		}

		onAdded := j.protectionsIn(j.writeRequest(action, ""), changed, added.ScopeID)
		lasting := pathSetOf(slices.Concat(now.always, onAdded.always))
		ways := slicesx.Map(now.ways, pathSetOf)

		return slices.ContainsFunc(now.paths, func(path string) bool {
			keys := enclosingKeys(path)
			state.Charge(j.view, len(keys)*len(ways)*state.StepWork)
			isOpen := func(protected pathSet) bool { return !protected.hasAny(keys) }

			return isOpen(lasting) && !slices.ContainsFunc(ways, isOpen)
		})
	}

	file := anyFileOf(h)

	return rules.AnyProtects(j.view) && (lifts("update", h) || lifts("update", file) || lifts("create", file))
}

// pathSet has the keys of some paths.
type pathSet map[string]bool

func (s pathSet) hasAny(keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return s[key] })
}

func pathSetOf(all []rules.Protection) pathSet {
	set := pathSet{}
	for _, protection := range all {
		for _, path := range protection.Paths {
			keys := enclosingKeys(path)
			set[keys[len(keys)-1]] = true
		}
	}

	return set
}

// enclosingKeys returns a key for the data, for each field on the way to a path, and for the path itself.
func enclosingKeys(path string) []string {
	keys := []string{""}
	for i, name := range datapath.NamesOf(path) {
		keys = append(keys, keys[i]+strconv.Quote(name))
	}

	return keys
}
