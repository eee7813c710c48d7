package propose

import "time"

const (
	// activeFor is how long a tenant counts as active after a command. Its next one finds the leader idle only if costly tenants
	// leave gaps.
	activeFor = time.Second
	// pauseFactor is the ratio of a queue's pause to the time of its costly command. gapFactor is the same for the gap that all
	// queues leave, so that many costly tenants cannot fill each other's pauses.
	pauseFactor = 4
	gapFactor   = 2
	// surprise is the cost from which a command that was not predicted to be costly causes a pause.
	surprise = 50 * time.Millisecond
	// maxPause keeps a tenant's next command within the timeout of a request.
	maxPause = 10 * time.Second
)

// activity has the last two tenants that had a command, and the time of the last command that was not costly.
type activity struct {
	last, before activeTenant
	ordinary     sighting
}

type activeTenant struct {
	name string
	sighting
}

// sighting is the time of a command. It counts from at, which is later if an entry was in flight then.
type sighting struct{ seen, at time.Time }

// note records that a command has arrived, was proposed or was answered.
func (a *activity) note(p *proposal, now time.Time) {
	a.noteTenant(p.queue, now)
	if !p.costly && !p.queue.isInternal() {
		a.ordinary = sighting{now, now}
	}
}

func (a *activity) noteTenant(q *queue, now time.Time) {
	if q.isInternal() {
		return
	}
	if a.last.name != q.tenant {
		a.before = a.last
	}
	a.last = activeTenant{q.tenant, sighting{now, now}}
}

// renew keeps the tenants active that arrived or waited while an entry was in flight, however long that took.
func (a *activity) renew(round []*queue, packed, now time.Time) {
	for _, s := range [...]*sighting{&a.last.sighting, &a.before.sighting, &a.ordinary} {
		if !s.seen.Before(packed) {
			s.at = now
		}
	}
	for _, q := range round {
		if len(q.waiting) > 0 {
			a.noteTenant(q, now)
		}
	}
}

// endBeside returns the time from which no other tenant than the given one is active, or no ordinary command was sent recently.
// The tenant's own ordinary commands count: they make the others pause, which it would starve if it did not pause too.
func (a *activity) endBeside(tenant string) time.Time {
	other := a.last
	if other.name == tenant {
		other = a.before
	}
	return earlier(other.at, a.ordinary.at).Add(activeFor)
}

// isContended reports whether the costly commands of a queue must leave gaps for other tenants.
func (s *scheduler) isContended(q *queue, now time.Time) bool {
	return now.Before(s.active.endBeside(q.tenant))
}

// gap is the time after a costly command in which no other one of a similar cost starts.
type gap struct {
	until time.Time
	cause time.Duration
}

// pause makes a queue wait in proportion to the cost of a command that was just answered, if other tenants are active.
func (s *scheduler) pause(p *proposal, cost time.Duration, now time.Time) {
	q := p.queue
	if q.isInternal() || !s.isContended(q, now) {
		return
	}
	switch {
	case p.isLarge() || p.costly && cost >= slowCommand:
		took := max(cost, now.Sub(p.packed))
		q.pausedUntil = extend(q.pausedUntil, pauseFactor*took, now)
		if until := extend(now, gapFactor*took, now); until.After(s.gap.until) {
			s.gap = gap{until, cost}
		}
	case cost > surprise:
		q.pausedUntil = extend(q.pausedUntil, cost-surprise, now) // less, since the whole process may have been paused
	}
}

// extend returns the end of a pause that becomes longer.
func extend(end time.Time, by time.Duration, now time.Time) time.Time {
	return now.Add(min(max(end.Sub(now), 0)+by, maxPause))
}

// resumeAt returns the time from which the first command of a queue need not wait for a pause.
func (s *scheduler) resumeAt(q *queue) time.Time {
	at, p := q.pausedUntil, q.waiting[0]
	similar := p.costly && (p.unknown || 4*p.cost >= s.gap.cause)
	if similar && !q.isInternal() && s.gap.until.After(at) {
		at = s.gap.until
	}
	return earlier(at, s.active.endBeside(q.tenant))
}
