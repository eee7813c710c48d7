package propose

import (
	"maps"
	"slices"
	"time"

	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/cluster/machine"
)

const (
	// maxBatch, maxBatchBytes and maxBatchCost bound the commands of one entry; a larger command has an entry of its own.
	maxBatch      = 256
	maxBatchBytes = 256 << 10
	maxBatchCost  = 100 * time.Millisecond
	// maxFlyingCost is the cost in flight from which no costly command is added. A tenant that arrives waits for all of it.
	maxFlyingCost = 2 * maxBatchCost
	// quantum is the credit that a queue gets in a turn. maxDebt bounds the turns that repay one command.
	quantum = 5 * time.Millisecond
	maxDebt = 50 * quantum
	// forgetAfter is how long the scheduler keeps the estimates of an idle queue.
	forgetAfter = time.Minute
)

// scheduler fills entries from the queues of the tenants in turn, by deficit round robin (docs/decisions/turns.md). The proposer's
// lock guards it.
type scheduler struct {
	queues map[queueKey]*queue
	// round has the queues of tenants that have waiting commands, in the order of their next turns.
	round []*queue
	// cluster gets every second turn, and the next one if clusterIsNext.
	cluster       *queue
	clusterIsNext bool
	// clusterWasCostly is true if the last costly command was the cluster's.
	clusterWasCostly bool
	active           activity
	gap              gap
	// waiting is the number of commands in all queues, and ordinary the number in the ordinary ones.
	waiting, ordinary int
	// grouped and groupedBytes describe the waiting commands that count for group commit.
	grouped, groupedBytes int
	// flyingCost is the predicted cost of the commands in flight, and flyingCostly the number of costly ones.
	flyingCost   time.Duration
	flyingCostly int
	swept        time.Time
}

func newScheduler() *scheduler {
	return &scheduler{queues: map[queueKey]*queue{}, cluster: &queue{estimates: &estimates{}}}
}

// add appends a command to its queue, or returns the fault that refuses it.
func (s *scheduler) add(p *proposal, now time.Time) error {
	q := s.assign(p, now)
	if err := s.checkRoom(p, now); err != nil {
		return err
	}
	s.active.note(p, now)
	p.grouped = !p.costly || !s.isContended(q, now)
	s.insert(len(q.waiting), p)
	return nil
}

// assign predicts the cost of a command, and sets and returns its queue.
func (s *scheduler) assign(p *proposal, now time.Time) *queue {
	q := s.queueOf(queueKey{tenant: p.class.Tenant, lane: p.class.Lane}, now)
	p.prediction = q.predict(p)
	if p.costly && (q.lane == lane.Ordinary || q.lane == lane.Revocation) {
		bulk := s.queueOf(queueKey{tenant: q.tenant, lane: q.lane, bulk: true}, now)
		bulk.estimates, q = q.estimates, bulk
	}
	p.queue = q
	return q
}

// setAside moves the waiting revocations that are now known to be costly to the bulk queue. They cannot be shed, and would otherwise
// delay the fast ones behind them.
func (s *scheduler) setAside(q *queue, now time.Time) {
	if q.lane != lane.Revocation || q.bulk {
		return
	}
	for range len(q.waiting) {
		p := s.remove(q, 0)
		to := s.assign(p, now)
		s.insert(len(to.waiting), p)
	}
}

func (s *scheduler) queueOf(key queueKey, now time.Time) *queue {
	if key.lane == lane.Cluster {
		return s.cluster
	}
	if now.Sub(s.swept) > forgetAfter {
		s.swept = now
		maps.DeleteFunc(s.queues, func(_ queueKey, q *queue) bool {
			return !q.inRound && q.flying == 0 && now.Sub(q.used) > forgetAfter
		})
	}
	q := s.queues[key]
	if q == nil {
		q = &queue{queueKey: key, estimates: &estimates{}}
		s.queues[key] = q
	}
	q.used = now
	return q
}

func (s *scheduler) insert(at int, p *proposal) {
	q := p.queue
	q.insert(at, p)
	s.count(p, 1)
	if !q.inRound && q != s.cluster {
		q.inRound, s.round = true, append(s.round, q)
	}
}

func (s *scheduler) remove(q *queue, at int) *proposal {
	p := q.remove(at)
	s.count(p, -1)
	return p
}

// count adds a command to the numbers of waiting commands, or subtracts it.
func (s *scheduler) count(p *proposal, sign int) {
	s.waiting += sign
	if p.queue.lane == lane.Ordinary {
		s.ordinary += sign
	}
	if p.grouped {
		s.grouped += sign
		s.groupedBytes += sign * len(p.command)
	}
}

// withdraw removes a waiting command.
func (s *scheduler) withdraw(p *proposal) {
	s.remove(p.queue, slices.Index(p.queue.waiting, p))
}

// drain removes and returns all waiting commands.
func (s *scheduler) drain() (all []*proposal) {
	for _, q := range append(slices.Clip(s.round), s.cluster) {
		for len(q.waiting) > 0 {
			all = append(all, s.remove(q, 0))
		}
	}
	return all
}

// filling is an entry that is being filled.
type filling struct {
	now      time.Time
	commands []*proposal
	bytes    int
	cost     time.Duration
	// full is true when the entry takes no further command.
	full bool
	// shared is true if the entry has a command of a tenant that competes with others. It then ends with the round, so that it
	// stays short.
	shared bool
	// clusterYields keeps a true result of yieldsToCostly, which would otherwise search all queues again before each turn.
	clusterYields bool
	// retryAt is the earliest time at which a paused queue may go on; zero if none is paused.
	retryAt time.Time
}

// take removes the commands of the next entry from the queues. If there are none although commands wait, it must be called again
// after the next answer, or at retryAt.
func (s *scheduler) take(now time.Time) (commands []*proposal, retryAt time.Time) {
	e := filling{now: now}
	for ready := true; ready && !e.full && !e.shared; {
		ready = s.runRound(&e)
	}
	return e.commands, e.retryAt
}

// runRound gives each queue a turn until the entry is full. A queue that is not ready keeps its place. It reports whether any queue
// was ready.
func (s *scheduler) runRound(e *filling) (ready bool) {
	skipped := 0
	for range len(s.round) {
		ready = s.runClusterTurn(e) || ready
		if e.full {
			return ready
		}
		q := s.round[skipped]
		switch {
		case len(q.waiting) == 0:
		case !s.isReady(q, e) || s.yieldsToRevocations(q, e):
			skipped++
			continue
		case !s.runTurn(q, e):
			return true
		default:
			ready, s.clusterIsNext = true, true
		}
		s.endTurn(skipped)
		if e.full {
			return ready
		}
	}
	s.clusterIsNext = s.clusterIsNext || !ready
	return s.runClusterTurn(e) || ready
}

// runClusterTurn gives the cluster a turn if it is next and ready, and reports whether it was.
func (s *scheduler) runClusterTurn(e *filling) bool {
	if !s.clusterIsNext || !s.isReady(s.cluster, e) {
		return false
	}
	s.clusterIsNext = !s.runTurn(s.cluster, e)
	return true
}

// endTurn moves the queue at an index to the end of the round, or removes it if it is empty.
func (s *scheduler) endTurn(at int) {
	q := s.round[at]
	copy(s.round[1:at+1], s.round[:at])
	s.round[0], s.round = nil, s.round[1:]
	if len(q.waiting) == 0 {
		q.inRound = false
		return
	}
	s.round = append(s.round, q)
}

// runTurn adds commands of a queue to an entry while it has credit. It returns false if the entry had no room for the first one;
// the queue then keeps its turn for the next entry.
func (s *scheduler) runTurn(q *queue, e *filling) (ended bool) {
	if q.credit <= 0 {
		q.credit += quantum
	}
	contended, before := s.isContended(q, e.now), len(e.commands)
	for q.credit > 0 && !e.full && s.isReady(q, e) {
		p := q.waiting[0]
		alone := p.costly && contended
		if len(e.commands) > 0 && (alone || e.bytes+len(p.command) > maxBatchBytes || e.cost+p.cost > maxBatchCost) {
			e.full = true
			return len(e.commands) > before
		}
		s.launch(s.remove(q, 0), e.now)
		e.commands = append(e.commands, p)
		e.bytes += len(p.command)
		e.cost += p.cost
		e.full = alone || len(e.commands) == maxBatch
		e.shared = e.shared || contended
	}
	if len(q.waiting) == 0 {
		q.credit = min(q.credit, 0)
	}
	return true
}

// isReady reports whether the first command of a queue may be proposed now.
func (s *scheduler) isReady(q *queue, e *filling) bool {
	if len(q.waiting) == 0 {
		return false
	}
	p := q.waiting[0]
	q.repredict(p)
	switch resume := s.resumeAt(q); {
	case e.now.Before(resume):
		if e.retryAt.IsZero() || resume.Before(e.retryAt) {
			e.retryAt = resume
		}
		return false
	case q.probing && (p.unknown || p.costly):
		return false
	case !p.costly:
		return true
	case s.flyingCostly == 0:
		return q != s.cluster || !s.yieldsToCostly(e)
	}
	return s.isAlone(q, e.now) && s.flyingCost < maxFlyingCost
}

// yieldsToCostly reports whether the cluster lets a tenant's costly command go before its own. It never has two in a row while a
// tenant's is ready. Its turn comes first after each answer, so its steps could otherwise block all costly commands.
func (s *scheduler) yieldsToCostly(e *filling) bool {
	if s.clusterWasCostly && !e.clusterYields {
		e.clusterYields = slices.ContainsFunc(s.round, func(q *queue) bool { return s.isReady(q, e) && q.waiting[0].costly })
	}
	return e.clusterYields
}

// isAlone reports whether no other queue has waiting commands, and no other tenant is active.
func (s *scheduler) isAlone(q *queue, now time.Time) bool {
	return len(q.waiting) == s.waiting && !s.isContended(q, now)
}

// yieldsToRevocations reports whether an ordinary queue lets the revocations of its tenant go first. It never does so twice in a
// row, so that a stream of them cannot stop it.
func (s *scheduler) yieldsToRevocations(q *queue, e *filling) bool {
	if q.lane != lane.Ordinary || q.yielded {
		q.yielded = false
		return false
	}
	for _, key := range [...]queueKey{
		{lane: lane.Revocation}, {lane: lane.Revocation, bulk: true}, {lane: lane.RevocationBatch},
	} {
		key.tenant = q.tenant
		if first := s.queues[key]; first != nil && s.isReady(first, e) {
			q.yielded = true
		}
	}
	return q.yielded
}

// launch records that a command has become part of an entry.
func (s *scheduler) launch(p *proposal, now time.Time) {
	q := p.queue
	p.taken, p.packed = true, now
	q.credit = max(q.credit-p.cost, -maxDebt)
	q.flying++
	q.probing = q.probing || p.unknown
	s.flyingCost += p.cost
	if p.costly {
		s.flyingCostly++
		s.clusterWasCostly = q == s.cluster
	} else {
		s.active.note(p, now) // it may follow a slow entry that was filled after it arrived
	}
}

// settle records the replies or errors of an entry's commands, and returns the commands whose callers get an answer now. If
// mayRequeue is true, commands for which the entry had no room wait for another one.
func (s *scheduler) settle(batch []*proposal, mayRequeue bool, now time.Time) (answered []*proposal) {
	answered = make([]*proposal, 0, len(batch))
	var again []*proposal
	var slow []*queue
	s.active.renew(s.round, batch[0].packed, now)
	for _, p := range batch {
		s.land(p)
		s.active.note(p, now)
		m, measured := p.reply.(machine.Measured)
		if measured && m.Again() && mayRequeue && !p.abandoned {
			again = append(again, p)
			continue
		}

		answered = append(answered, p)
		if !measured || m.Again() {
			continue
		}

		if cost := s.charge(p, m.Took(), now); (p.costly || cost >= surprise) && !slices.Contains(slow, p.queue) {
			slow = append(slow, p.queue)
		}
	}

	for _, p := range slices.Backward(again) {
		p.taken, p.reply = false, nil
		p.queue.credit = min(p.queue.credit+p.cost, quantum)
		s.insert(0, p)
	}

	for _, q := range slow {
		s.setAside(q, now)
		answered = append(answered, s.shed(q, now)...)
	}

	return answered
}

// land reverses launch.
func (s *scheduler) land(p *proposal) {
	q := p.queue
	q.flying--
	q.probing = q.probing && !p.unknown
	s.flyingCost -= p.cost
	if p.costly {
		s.flyingCostly--
	}
}

// charge replaces the predicted cost of a command by the measured one, and returns that.
func (s *scheduler) charge(p *proposal, took time.Duration, now time.Time) (cost time.Duration) {
	q := p.queue
	cost = p.costWith(took)
	q.learn(p.class, took)
	q.noteCost(cost)
	q.credit = min(max(q.credit+p.cost-cost, -maxDebt), quantum)
	s.pause(p, cost, now)
	return cost
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
