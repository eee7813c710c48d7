package access

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// Validate returns a fault unless the question names one target and one of its actions.
func (q *Question) Validate() *fault.Fault { return q.validate() }

// Authorize returns an error unless the caller may ask the question. The right to ask is evaluated in
// the current state.
func (q *Question) Authorize(v *op.View) error {
	if q.about(v) == v.Caller.ID {
		return nil
	}
	return authorizeAboutOthers(v, q.target())
}

func authorizeAboutOthers(v *op.View, target op.Target) error {
	if !mayAskAboutOthers(v) && !org.Reviews(v, target) {
		return RequireReviewer(v, target)
	}
	return nil
}

// checkReviewable returns an error unless an object or a scope exists, and the caller may ask about the access of others to it.
func checkReviewable(tx *op.Tx, id urn.ID) error {
	target := op.Scope(id)
	_, exists := tenancy.Find(tx, id)
	if urn.IsValid(id, urn.PrefixObject) {
		target = op.Object(id)
		_, exists = objects.Find(tx, id)
	}
	if !exists || !tx.View().InOrg(target) {
		return op.NotFound()
	}
	return authorizeAboutOthers(tx.View(), target)
}

// RequireReviewer returns an error unless the level of the caller lets it ask who has access to a target. The readers of a draft are
// readers of its original, so a draft needs that level on both.
func RequireReviewer(v *op.View, target op.Target) error {
	if err := v.RequireLevel("access_check", op.Admin, target); err != nil {
		return err
	}
	if original := objects.OriginalOf(v.Now, target.ID); original != "" {
		return v.RequireLevel("access_check", op.Admin, op.Object(original))
	}
	return nil
}

// Need returns the level that the action requires.
func (q *Question) Need() op.Level { return q.need() }

// Answer returns the answer of Check in a state at a time. publicIn and hidden are as in op.Request.
func (q *Question) Answer(v *op.View, past state.View, at state.Time, publicIn urn.ID, hidden op.ScopeSet) Verdict {
	r := q.request(v)
	r.Time, r.Past = at, true
	r.PublicIn, r.HiddenScopes = publicIn, hidden
	partial := q.conceal(v, past, &r)

	out := verdict(v.Authorizer.Decide(past, r))
	out.Why = q.withoutMaskedTarget(v, past, out.Why)
	out.Partial = partial

	return out
}

// verdict returns the representation of a decision.
func verdict(d op.Decision) Verdict {
	out := Verdict{Allowed: d.Allowed, Level: d.Level, Why: d.Reasons, DeniedBy: optional.Of(d.DeniedBy)}
	if out.Why == nil {
		out.Why = []op.Reason{}
	}
	return out
}
