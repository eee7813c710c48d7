package propose

import (
	"time"

	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/core/fault"
)

const (
	// maxQueued and maxQueuedBytes bound the waiting commands of a tenant.
	maxQueued      = 4096
	maxQueuedBytes = 256 << 20
	// smallRevocation is the size up to which a single revocation is always accepted. Larger ones carry data, such as results of jobs.
	smallRevocation = 4 << 10
	// From maxWaiting commands in all ordinary queues on, a tenant may have only an equal share of them, or fewQueued.
	maxWaiting = 16 << 10
	fewQueued  = 16
	// Predicted times refuse commands only after so many slow ones in a row, with such a total cost. One slow command may be a pause
	// of the process, and would refuse thousands of fast ones.
	provenCommands = 2
	provenCost     = 500 * time.Millisecond
	// maxRetryAfter bounds the wait that a refusal asks for.
	maxRetryAfter = 30 * time.Second
)

// checkRoom returns a fault if the tenant of a new command has too many waiting ones, or so costly ones that the caller would give up
// before its turn.
func (s *scheduler) checkRoom(p *proposal, now time.Time) error {
	q := p.queue
	if q.lane == lane.RevocationBatch && (len(q.waiting) >= maxQueued || q.bytes >= maxQueuedBytes) {
		return fault.New(fault.HandlerTimeout, "too many of your batches are waiting, and this one was not applied; send its revocations one by one")
	}

	if q.lane == lane.Revocation && q.bytes >= maxQueuedBytes && len(p.command) > smallRevocation {
		return fault.New(fault.HandlerTimeout, "too many of your large calls are waiting, and this one was not applied; send fewer at once")
	}

	if q.lane != lane.Ordinary || len(q.waiting) == 0 {
		return nil
	}

	ratio, paused := s.slowdown(q, now)
	wait := paused + q.backlog*ratio
	switch {
	case len(q.waiting) >= maxQueued, q.bytes >= maxQueuedBytes:
	case s.ordinary >= maxWaiting && len(q.waiting) >= max(maxWaiting/len(s.round), fewQueued):
	case q.isProvenSlow() && p.wouldExpire(now.Add(wait)):
	default:
		return nil
	}

	return tooManyWaiting(wait)
}

// shed refuses the waiting commands of a queue whose callers would give up before their turn, now that a costly command of it was
// measured. It returns them with their errors set.
func (s *scheduler) shed(q *queue, now time.Time) (refused []*proposal) {
	if q.lane != lane.Ordinary || !q.isProvenSlow() {
		return nil
	}

	for _, p := range q.waiting {
		q.repredict(p)
	}

	ratio, paused := s.slowdown(q, now)
	var ahead time.Duration
	for i := 0; i < len(q.waiting); {
		p, wait := q.waiting[i], paused+ahead*ratio
		if p.wouldExpire(now.Add(wait)) {
			p.err = tooManyWaiting(wait)
			refused = append(refused, s.remove(q, i))
			continue
		}
		ahead += p.cost
		i++
	}

	return refused
}

// noteCost records the measured cost of a command for isProvenSlow.
func (q *queue) noteCost(cost time.Duration) {
	if cost < slowCommand {
		q.slow.commands, q.slow.cost = 0, 0
		return
	}
	q.slow.commands++
	q.slow.cost += cost
}

func (q *queue) isProvenSlow() bool {
	return q.slow.commands >= provenCommands && q.slow.cost >= provenCost
}

// slowdown returns the ratio of the time that a queue needs to the cost of its commands, and the rest of its current pause.
func (s *scheduler) slowdown(q *queue, now time.Time) (ratio, paused time.Duration) {
	if !s.isContended(q, now) || len(q.waiting) == 0 || !q.waiting[0].costly {
		return 1, 0
	}
	return pauseFactor + 1, max(q.pausedUntil.Sub(now), 0)
}

// wouldExpire reports whether a command that is proposed at the given time leaves too little of its caller's timeout.
func (p *proposal) wouldExpire(at time.Time) bool { return !p.latest.IsZero() && at.After(p.latest) }

func tooManyWaiting(wait time.Duration) error {
	seconds := int64(min(wait/2, maxRetryAfter-time.Second)/time.Second) + 1
	return fault.New(fault.RateLimited, "too many of your commands are waiting, and this one was not applied; send fewer at once, and try again in %d s", seconds).
		With("policy", "waiting_commands").With("retry_after", seconds)
}
