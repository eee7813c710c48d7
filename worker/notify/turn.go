package notify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

// recheckAfter is the pause while all backlogs wait for their limits. A limit can also be raised, and a rule archived.
const recheckAfter = time.Second

// immediately is a time that is always due.
var immediately = time.Unix(0, 0)

func (r *reader) turnIsDue() bool { return !r.turnAt.IsZero() && !r.store.Now().Before(r.turnAt) }

// turn commits one command for the next backlog that can continue. It returns the time until which other writers come first.
func (r *reader) turn(ctx context.Context) (yieldUntil time.Time, err error) {
	var in *notifications.CreateWaitingInput
	start, before := time.Now(), r.store.Published()
	err = r.store.Confirmed(ctx, func(v *op.View) error {
		in = r.nextTurn(v)
		return nil
	})
	if in == nil || err != nil {
		return yieldUntil, err
	}
	out, err := notifications.CreateWaiting.Call(ctx, op.CausedBy(r.store.System(), in.Queue.Owner), *in)
	if err != nil {
		return yieldUntil, fmt.Errorf("create waiting notifications: %w", err)
	}
	r.count(out)
	return time.Now().Add(r.yield(start, before, in.Checked)), nil
}

// nextTurn selects recipients for the first account after the last one that can continue; nil if none can.
func (r *reader) nextTurn(v *op.View) *notifications.CreateWaitingInput {
	all := slices.Collect(backlog.All(v))
	first := max(slices.IndexFunc(all, func(b *backlog.Backlog) bool { return accountKey(b.Last.Account()) > accountKey(r.last) }), 0)
	for _, b := range slices.Concat(all[first:], all[:first]) {
		s := newSelection(v, r.rules, notifications.Position{}, r.log)
		s.limit = r.limit
		q, ok := backlog.FindQueue(v, b.Last)
		if !ok || q.Progress.Recipient == "" || s.room(b.Last.Account()) > 0 { // without room, only a source that is begun continues
			q = b.Next(v)
		}
		if in, sequence := s.fillFrom(q); in.Done > 0 || in.Checked > 0 {
			r.last, r.turnAt = b.Last.Account(), immediately
			r.waiting.Store(sequence)
			return in
		}
	}
	r.waiting.Store(0)
	r.turnAt = time.Time{}
	if len(all) > 0 {
		r.turnAt = r.store.Now().Add(recheckAfter)
	}
	return nil
}

// fillFrom selects recipients for the first events of a queue. It also returns the audit entry of the first one.
func (s *selection) fillFrom(q *backlog.Queue) (in *notifications.CreateWaitingInput, sequence uint64) {
	first, _ := q.Event(s.view, 0)
	in = &notifications.CreateWaitingInput{Queue: q.ID, EventID: first.ID, From: q.Progress, To: q.Progress}
	s.writes = accountWrites + maxEntries
	var known []*events.Event
	for ; in.Done < maxEntries; in.Done, in.To = in.Done+1, (backlog.Progress{}) {
		w, ok := q.Event(s.view, in.Done)
		if !ok {
			break
		}
		if len(known) == 0 || known[0].Sequence != w.Sequence {
			known = s.eventsAt(w.Sequence)
		}
		i := slices.IndexFunc(known, func(e *events.Event) bool { return e.ID == w.ID })
		if i < 0 || known[i].Revision < system.SkippedAt(s.view) {
			continue
		}
		sources := slices.DeleteFunc(s.rules.sources(s.view, known[i]), func(src source) bool { return src.account != q.ID.Account() })
		if !s.continueAt(&in.To, sources, known[i], maxCandidates) {
			break
		}
	}
	in.Matches, in.Checked = s.matches, s.candidates
	return in, first.Sequence
}

func (s *selection) eventsAt(sequence uint64) []*events.Event {
	entry, ok := audit.EntryAt(s.view, sequence)
	if !ok {
		s.log.Warn("audit entries were pruned before notifications were created for them", "entries", 1)
		return nil
	}
	return events.All(s.view, entry)
}
