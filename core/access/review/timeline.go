package review

import (
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxDecisions is the number of access decisions of one page.
const maxDecisions = 2000

// moment is a position in time: a revision with a time at which it was current, and the last audit
// entry that has been considered.
type moment struct {
	revision uint64
	at       state.Time
	sequence uint64
}

// timeline finds the moments at which an answer of access.check changed. It decides again after each
// change of a record that the answer depends on, and when one of them expires.
type timeline struct {
	v        *op.View
	question access.Question
	changes  *audit.Changes
	until    state.Time
	depends  *dependencies
	// own is set if the caller asks for its own history, which includes all of its groups.
	own bool
	// publicIn and hidden are op.Request.PublicIn and HiddenScopes for the answers.
	publicIn urn.ID
	hidden   op.ScopeSet
	// expires has the times at which the memberships and roles of the current moment expire.
	expires []expiry
	// decisions is the number of decisions that are left; timelines can share it.
	decisions *int
	moment
	answer access.Verdict
	// cause is the change that led to the current moment; nil if time passed.
	cause *audit.Change
}

// begin sets the first moment and its answer.
func (t *timeline) begin(m moment) {
	t.moment = m
	t.depends = dependenciesOf(t.v, &t.question, t.hidden)
	t.decide(slices.Clone(t.depends.ids))
}

// decide answers the question at the current moment. changed are the records that may have another
// expiry than before.
func (t *timeline) decide(changed []urn.ID) {
	*t.decisions--
	t.v.AtRevision(t.revision, func(past state.View) {
		for i := 0; i < len(changed); i++ {
			id, known := changed[i], len(t.depends.ids)
			t.expires = slices.DeleteFunc(t.expires, func(e expiry) bool { return e.id == id })
			t.expires = append(t.expires, t.depends.update(past, id)...)
			changed = append(changed, t.depends.ids[known:]...)
		}
		t.answer = t.answerAt(past, t.at)
	})
}

// next advances to the next moment at which the answer is another one. It returns false at the end
// of the period, and when a limit is reached; ended distinguishes them.
func (t *timeline) next() (found, ended bool) {
	for *t.decisions > 0 {
		before := t.answer
		c, searched := t.changes.Next(t.depends.ids, t.sequence)
		end := t.until
		switch {
		case c != nil:
			end = c.Time - 1
		case searched < t.changes.End():
			t.sequence = searched
			return false, false
		}
		if at := t.nextExpiry(); at != 0 && at <= end {
			t.at, t.cause = at, nil
			t.decide(nil)
		} else if c != nil {
			t.apply(c)
		} else {
			return false, true
		}
		if !same(&before, &t.answer) {
			return true, false
		}
	}
	return false, false
}

// apply advances to the revision of a change, and past all others of that revision.
func (t *timeline) apply(c *audit.Change) {
	t.cause, t.revision, t.at = c, c.Revision, c.Time
	var changed []urn.ID
	for ; c != nil && c.Revision == t.revision; c, _ = t.changes.Next(t.depends.ids, t.sequence) {
		t.sequence = c.Sequence
		changed = append(changed, c.TargetID)
	}
	t.decide(changed)
}

// nextExpiry returns the first time after the current moment at which something expires, or 0.
func (t *timeline) nextExpiry() state.Time {
	first := state.Time(0)
	for _, e := range t.expires {
		if e.at > t.at && (first == 0 || e.at < first) {
			first = e.at
		}
	}
	return first
}

func same(a, b *access.Verdict) bool {
	sameWay := func(x, y op.Reason) bool {
		x.Givers = y.Givers // answers do not show them
		return x == y
	}

	return a.Allowed == b.Allowed && a.Level == b.Level && a.Partial == b.Partial &&
		slices.EqualFunc(a.Why, b.Why, sameWay) &&
		(a.DeniedBy == nil) == (b.DeniedBy == nil) && (a.DeniedBy == nil || *a.DeniedBy == *b.DeniedBy)
}
