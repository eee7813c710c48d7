package search

import (
	"fmt"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// patience is how long a query waits for a load, and patienceForOffers how long after its start queries wait for a load of offered objects.
	patience          = 5 * time.Second
	patienceForOffers = 2 * time.Second
	// smallLoad is the number of objects that a query loads itself, without waiting for its turn.
	smallLoad = 2000
	// largeScan is the number of rows from which a query needs a place of the scanLimit.
	largeScan = 100_000
)

// Tables implements objects.Cache.
func (c *Cache) Tables(v *op.View, sources []objects.Source, needs *search.Needs) (tables []*search.Table, done func(), err error) {
	tables, err = c.await(v, loadsFor(v), newRequest(sources, needs), func(*background) time.Duration { return patience })
	if err != nil {
		return nil, nil, err
	}
	rows := 0
	for i, t := range tables {
		switch {
		case t == nil:
		case t.Oldest() <= v.Now.Revision():
			rows += t.Len()
		case v.Caller.AllData: // the writes of any tenant could cause op.ErrNewerState in each attempt
			tables[i] = nil
		default:
			return nil, nil, op.ErrNewerState
		}
	}

	if rows < largeScan {
		return tables, func() {}, nil
	}
	done, err = c.scans.take(v.Context, op.TurnOf(v))
	return tables, done, err
}

// loadsFor returns the name under which the loads of a query take turns. The visitors of one scope share one.
func loadsFor(v *op.View) urn.ID {
	if v.Caller.ID == op.Visitor {
		return urn.ID(op.TurnOf(v).Tenant())
	}
	return v.Caller.ID
}

// OfferedTables implements objects.Cache. The loads take turns apart from the caller's other ones, which they must not slow down.
func (c *Cache) OfferedTables(v *op.View, sources []objects.Source, needs *search.Needs) ([]*search.Table, error) {
	tables, err := c.await(v, objects.OffersOf(v.Caller.ID), newRequest(sources, needs), func(b *background) time.Duration {
		return patienceForOffers - time.Since(b.started)
	})
	if err != nil && !isStillLoading(err) {
		return nil, err
	}

	return validAt(v, tables), nil // a stranger could cause op.ErrNewerState in each attempt
}

// ReadyTables implements objects.Cache. After an error, the query reads the objects itself, and meets any damage there.
func (c *Cache) ReadyTables(v *op.View, sources []objects.Source, needs *search.Needs) []*search.Table {
	tables, err := c.await(v, loadsFor(v), newRequest(sources, needs), func(*background) time.Duration { return 0 })
	if err != nil && !isStillLoading(err) {
		return make([]*search.Table, len(sources))
	}

	return validAt(v, tables)
}

// validAt replaces the tables by nil that cannot answer for the state of a view.
func validAt(v *op.View, tables []*search.Table) []*search.Table {
	for i, t := range tables {
		if t != nil && t.Oldest() > v.Now.Revision() {
			tables[i] = nil
		}
	}

	return tables
}

// Has implements objects.Cache.
func (c *Cache) Has(source *objects.Source) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	return c.shards[string(source.Prefix)] != nil
}

// await returns the tables of a request. If they are still being loaded after a time, it returns that error with those that are ready.
func (c *Cache) await(v *op.View, caller urn.ID, r request, limit func(first *background) time.Duration) ([]*search.Table, error) {
	revision, turn := v.Now.Revision(), op.TurnOf(v)
	if c.queuedUpTo() < revision { // the batch is published, and Apply has not returned yet
		turn.Pause()
		c.applying.Lock()
		c.applying.Unlock() //nolint:staticcheck,gocritic // only waits
	}
	if c.queuedUpTo() < revision {
		return nil, fmt.Errorf("search: revision %d was written without the cache", revision)
	}
	var deadline <-chan time.Time
	for {
		l := &load{cache: c, caller: caller, sealer: v.Sealer, requests: []request{r}}
		tables, complete, err := l.small(turn)
		if complete || err != nil {
			return tables, err
		}
		turn.Pause()
		b := c.start(l)
		if deadline == nil {
			deadline = time.After(limit(b))
		}
		if err := b.wait(v.Context, deadline); err != nil {
			return tables, err
		}
	}
}

// small loads the tables of the only request for which few objects are missing, and reports whether these are all that fit.
func (l *load) small(turn op.Turn) (tables []*search.Table, complete bool, err error) {
	defer state.Guard(&err)
	const costPerYield, shardsPerYield = 16, 64
	unyielded := 0
	l.room = smallLoad + smallLoad/4 // also for the keys and the indexes
	l.pace = func(cost int) {
		unyielded += cost
		if unyielded >= costPerYield {
			unyielded = 0
			turn.Yield()
		}
	}
	r := &l.requests[0]
	tables, complete = make([]*search.Table, len(r.sources)), true
	for i := range r.sources {
		if i%shardsPerYield == 0 {
			turn.Yield()
		}
		var result outcome
		tables[i], result = l.table(&r.sources[i], r)
		complete = complete && result != unfinished
	}
	return tables, complete, nil
}
