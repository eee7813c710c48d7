package access

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

var liftsLinkRule = fault.Reason("grant-lifts-link-rule", "the change would give you access without a rule that "+
	"denies you links to files; ask a principal that the rule does not cover")

// checkOwnLinks returns an error if a new way would let the caller create a file link that a rule denies it now. A link
// needs only read, so each grant counts, and so does a target, which the caller reads.
func (w *granting) checkOwnLinks(j *evaluator) error {
	for i := range w.opened {
		o := &w.opened[i]
		if (o.Inherits() || w.givesCaller(o, op.Read)) && w.liftsLinkDenial(j, openedWay(o, op.Read)) {
			return w.denied(op.Decision{}, fault.New(fault.PermissionDenied, "%s", liftsLinkRule), o)
		}
	}

	return nil
}

// liftsLinkDenial reports whether a rule denies links for the object or a dependent on each present way, but not on a
// new one.
func (w *granting) liftsLinkDenial(j *evaluator, added op.Reason) bool {
	h := w.change.After
	r := j.writeRequest("file_link", h.ID)
	r.Need = op.Read
	ways := j.reasons(r)

	return slices.ContainsFunc(append(dependentsOf(w.tx, h), dependent{target: op.Object(h.ID)}), func(d dependent) bool {
		state.Charge(w.tx, decisionWork)
		r.Target = d.target

		return j.escapesDenial(&r, ways, added)
	})
}
