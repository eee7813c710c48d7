package propose

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/core/fault"
)

const (
	ms = time.Millisecond
	// createTime is the time of an ordinary command in apply, and syncTime the time of an entry before it is applied.
	createTime = 100 * time.Microsecond
	syncTime   = ms
)

// measured implements machine.Measured.
type measured struct {
	took  time.Duration
	again bool
}

func (measured) Encode() ([]byte, error) { return nil, nil }
func (m measured) Took() time.Duration   { return m.took }
func (m measured) Again() bool           { return m.again }

// caller sends one command at a time.
type caller struct {
	class lane.Class
	size  int
	// took is the time of its command in apply, and think the pause before the next one.
	took, think time.Duration
	// next is the time of its next command; zero while it waits for an answer.
	next, sent time.Time
	latencies  []time.Duration
	refused    int
}

type flight struct {
	batch []*proposal
	ends  time.Time
}

// leader runs a scheduler in simulated time, with two entries in flight that are applied one after the other.
type leader struct {
	*scheduler
	t       *testing.T
	now     time.Time
	callers []*caller
	sentBy  map[*proposal]*caller
	flights []flight
	// entryBudget, unless 0, is the time after which an entry postpones its commands.
	entryBudget time.Duration
	// entries has the callers of the commands of each entry.
	entries [][]*caller
}

func newLeader(t *testing.T) *leader {
	t.Helper()
	return &leader{scheduler: newScheduler(), t: t, now: time.Unix(1e9, 0), sentBy: map[*proposal]*caller{}}
}

// start adds n callers.
func (l *leader) start(n int, c caller) (started []*caller) {
	for range n {
		c.next = l.now
		started = append(started, new(c))
	}
	l.callers = append(l.callers, started...)
	return started
}

func creates(tenant string) caller {
	return caller{class: lane.Class{Tenant: tenant, Lane: lane.Ordinary, Kind: 1, Items: 1}, size: 400, took: createTime}
}

func paced(tenant string) caller {
	c := creates(tenant)
	c.think = 17 * ms
	return c
}

func largeWrites(tenant string) caller {
	c := creates(tenant)
	c.size, c.took = 250_000, 20*ms
	return c
}

func batches(tenant string, took time.Duration) caller {
	return caller{class: lane.Class{Tenant: tenant, Lane: lane.Ordinary, Kind: 2, Items: 100}, size: 8600, took: took}
}

// run advances the time.
func (l *leader) run(d time.Duration) {
	for end := l.now.Add(d); l.now.Before(end); {
		l.answer()
		next := end
		for _, c := range l.callers {
			if !c.next.IsZero() && !c.next.After(l.now) {
				l.send(c)
			}
			if !c.next.IsZero() {
				next = earlier(next, c.next)
			}
		}
		retryAt := l.propose()
		if !retryAt.IsZero() {
			next = earlier(next, retryAt)
		}
		if len(l.flights) > 0 {
			next = earlier(next, l.flights[0].ends)
		} else if l.waiting > 0 && retryAt.IsZero() {
			l.t.Fatalf("%d commands wait for nothing", l.waiting)
		}
		l.now = next
	}
}

var zeros = make([]byte, 1<<20)

func (l *leader) send(c *caller) {
	p := &proposal{command: zeros[:c.size], class: c.class, latest: l.now.Add(20 * time.Second)}
	c.sent, c.next = l.now, time.Time{}
	if err := l.add(p, l.now); err != nil {
		l.refuse(c, err)
		return
	}
	l.sentBy[p] = c
}

func (l *leader) refuse(c *caller, err error) {
	f, ok := fault.Of(err)
	if !ok || f.Code != fault.RateLimited {
		l.t.Fatalf("refused with %v", err)
	}
	c.refused++
	c.next = l.now.Add(5 * time.Second)
}

func (l *leader) propose() (retryAt time.Time) {
	for len(l.flights) < inFlight {
		batch, retryAt := l.take(l.now)
		if len(batch) == 0 {
			return retryAt
		}
		begins := l.now.Add(syncTime)
		if len(l.flights) > 0 && l.flights[0].ends.After(begins) {
			begins = l.flights[0].ends
		}
		var spent time.Duration
		var callers []*caller
		for _, p := range batch {
			c := l.sentBy[p]
			callers = append(callers, c)
			if l.entryBudget > 0 && spent >= l.entryBudget {
				p.reply = measured{again: true}
				continue
			}
			p.reply = measured{took: c.took}
			spent += c.took
		}
		l.flights, l.entries = append(l.flights, flight{batch, begins.Add(spent)}), append(l.entries, callers)
	}
	return time.Time{}
}

func (l *leader) answer() {
	for len(l.flights) > 0 && !l.flights[0].ends.After(l.now) {
		for _, p := range l.settle(l.flights[0].batch, true, l.now) {
			c := l.sentBy[p]
			delete(l.sentBy, p)
			if p.err != nil {
				l.refuse(c, p.err)
				continue
			}
			c.latencies = append(c.latencies, l.now.Sub(c.sent))
			c.next = l.now.Add(c.think)
		}
		l.flights = l.flights[1:]
	}
}

// result sums up the answers of callers.
type result struct {
	answered, refused int
	median, slowest   time.Duration
}

func resultOf(callers []*caller) (r result) {
	var all []time.Duration
	for _, c := range callers {
		all = append(all, c.latencies...)
		r.refused += c.refused
	}
	slices.Sort(all)
	if len(all) > 0 {
		r.answered, r.median, r.slowest = len(all), all[len(all)/2], all[len(all)-1]
	}
	return r
}
