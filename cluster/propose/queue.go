package propose

import (
	"slices"
	"time"

	"github.com/weir-store/weir/cluster/lane"
)

const (
	// byteCost is the time that a byte takes to be replicated and synced.
	byteCost = 16 * time.Nanosecond
	// unknownItem is the predicted time of an operation of a kind that was not measured yet.
	unknownItem = 200 * time.Microsecond
	// A command is costly from largeCommand bytes on, or if it is predicted to cost slowCommand.
	largeCommand = 64 << 10
	slowCommand  = 5 * time.Millisecond
	// maxKinds bounds the kinds of a queue. Further ones share the last estimate.
	maxKinds = 64
)

type queueKey struct {
	tenant string
	lane   lane.Lane
	// bulk marks the queue for the costly commands of the lanes Ordinary and Revocation. Its pauses do not delay the others.
	bulk bool
}

// queue has the waiting commands of one lane of a tenant, and the cost of its recent commands.
type queue struct {
	queueKey
	waiting []*proposal
	// bytes and backlog are the size and the predicted cost of the waiting commands.
	bytes   int
	backlog time.Duration
	// inRound is true while the queue is in scheduler.round.
	inRound bool
	// yielded is true if the queue has left its last turn to revocations.
	yielded bool
	// credit is the cost that the queue may still spend in its turn. A negative one takes several turns to repay.
	credit time.Duration
	// pausedUntil is the time until which the queue gets no turn while other tenants are active.
	pausedUntil time.Time
	// The two queues of a lane share their estimates.
	*estimates
	// slow describes the slow commands since the last fast one.
	slow struct {
		commands int
		cost     time.Duration
	}
	// flying is the number of commands in flight, and used the time of the last command.
	flying int
	used   time.Time
}

// estimate is the moving average of the time that one operation of a kind of command takes in apply.
type estimate struct {
	kind uint64
	item time.Duration
}

type estimates struct {
	kinds []estimate
	// probing is true while a command of an unknown kind is in flight.
	probing bool
}

// estimateOf returns the estimate of a kind, or nil if there is none yet.
func (all *estimates) estimateOf(kind uint64) *estimate {
	if i := slices.IndexFunc(all.kinds, func(e estimate) bool { return e.kind == kind }); i >= 0 {
		return &all.kinds[i]
	}
	if len(all.kinds) == maxKinds {
		return &all.kinds[maxKinds-1]
	}
	return nil
}

// learn records the time that a command took. An estimate rises more slowly than it falls, because a single long time is usually a
// pause of the process.
func (all *estimates) learn(c lane.Class, took time.Duration) {
	item := took / time.Duration(max(c.Items, 1))
	switch e := all.estimateOf(c.Kind); {
	case e == nil:
		all.kinds = append(all.kinds, estimate{c.Kind, item})
	case item > e.item:
		e.item += (item - e.item) / 8
	default:
		e.item -= (e.item - item) / 2
	}
}

// prediction is the expected cost of a command.
type prediction struct {
	cost            time.Duration
	costly, unknown bool
}

func (q *queue) predict(p *proposal) prediction {
	item, e := unknownItem, q.estimateOf(p.class.Kind)
	if e != nil {
		item = e.item
	}
	cost := p.costWith(item * time.Duration(max(p.class.Items, 1)))
	return prediction{cost: cost, costly: p.isLarge() || cost >= slowCommand, unknown: e == nil && q.lane != lane.Cluster}
}

// repredict updates the prediction of a waiting command.
func (q *queue) repredict(p *proposal) {
	q.backlog -= p.cost
	p.prediction = q.predict(p)
	q.backlog += p.cost
}

// isInternal reports whether the queue has commands of background tasks. It never pauses, since a task serves all tenants.
func (q *queue) isInternal() bool { return q.lane == lane.Cluster || q.lane == lane.Step }

func (q *queue) insert(at int, p *proposal) {
	q.waiting = slices.Insert(q.waiting, at, p)
	q.bytes += len(p.command)
	q.backlog += p.cost
}

func (q *queue) remove(at int) *proposal {
	p := q.waiting[at]
	if at == 0 {
		q.waiting[0], q.waiting = nil, q.waiting[1:]
	} else {
		q.waiting = slices.Delete(q.waiting, at, at+1)
	}
	q.bytes -= len(p.command)
	q.backlog -= p.cost
	return p
}

// costWith returns the cost of a command that takes the given time in apply.
func (p *proposal) costWith(apply time.Duration) time.Duration {
	return apply + time.Duration(len(p.command))*byteCost
}

func (p *proposal) isLarge() bool { return len(p.command) >= largeCommand }
