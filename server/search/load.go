package search

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// load brings parts into the cache for one caller.
type load struct {
	cache  *Cache
	caller urn.ID
	sealer op.Sealer
	parts  []Part
	// evicting reports that the load has evicted a shard. Cache.mu guards it.
	evicting bool

	// done is closed when a large load has ended with err. percent estimates its progress.
	done    chan struct{}
	err     error
	percent atomic.Int64
}

// loaded is the result of a small load.
type loaded struct {
	tables   []*search.Table
	complete bool
	// oldest is the first revision for which all tables can answer, and rows their total length.
	oldest uint64
	rows   int
}

// small loads the parts if few objects are missing. It yields only between steps, because a step locks a shard.
func (l *load) small(turn op.Turn) (loaded, error) {
	out, room := loaded{tables: make([]*search.Table, len(l.parts))}, smallLoad+smallLoad/keysPerObject
	for i := range l.parts {
		for out.tables[i] == nil {
			turn.Yield()
			s := l.cache.use(l.caller, &l.parts[i])
			if s == nil {
				break
			}
			p, err := l.step(s, l.parts[i].Needs, room)
			room -= p.cost
			if err != nil || p.table == nil && (p.rows-p.filled > room || p.cost == 0) {
				return out, err
			}
			if p.table != nil {
				out.tables[i], out.oldest, out.rows = p.table, max(out.oldest, p.oldest), out.rows+p.rows
			}
		}
	}
	out.complete = true
	return out, nil
}

// start runs a load in the background. A caller has one load at a time, so start may return an earlier one.
func (c *Cache) start(l *load) *load {
	c.mu.Lock()
	defer c.mu.Unlock()
	if earlier := c.loads[l.caller]; earlier != nil {
		return earlier
	}
	l.done = make(chan struct{})
	select {
	case <-c.stopped:
		l.err = stopping()
		close(l.done)
	default:
		c.loads[l.caller] = l
		c.running.Go(func() {
			l.err = l.large()
			c.mu.Lock()
			defer c.mu.Unlock()
			delete(c.loads, l.caller)
			close(l.done)
		})
	}
	return l
}

func stopping() error { return fault.New(fault.Draining, "the node is stopping") }

// maxSetbacks is how often a load starts a part again after others have displaced it. Then only a new query continues it.
const maxSetbacks = 4

// large loads the parts in steps. A channel serves its senders in order, so the callers take turns.
func (l *load) large() error {
	c := l.cache
	for i, filled, setbacks := 0, 0, 0; i < len(l.parts); {
		select {
		case <-c.stopped:
			return stopping()
		case c.turn <- struct{}{}:
		}
		var p progress
		var err error
		s := c.use(l.caller, &l.parts[i])
		if s != nil {
			p, err = l.step(s, l.parts[i].Needs, math.MaxInt)
		}
		<-c.turn
		if err != nil {
			return err
		}
		l.percent.Store(int64((100*i + 100*p.filled/max(p.rows, 1)) / len(l.parts)))
		if p.cost == 0 || p.filled > 0 && p.filled <= filled {
			setbacks++
		}
		filled = p.filled
		if s == nil || p.table != nil || setbacks == maxSetbacks {
			i, filled, setbacks = i+1, 0, 0
		}
	}
	return nil
}

// wait returns when the load has ended, or with its progress at the deadline.
func (l *load) wait(ctx context.Context, deadline <-chan time.Time) error {
	select {
	case <-l.done:
		return l.err
	case <-deadline:
	case <-ctx.Done():
	}
	percent := min(l.percent.Load(), 99)
	return fault.New(fault.IndexNotReached, "this node is loading the objects for the query, and has %d %% of them; try again, or ask another node", percent).
		With("retry_after", int64(1)).With("progress", percent)
}

// maxParts is the number of parts that InUse returns.
const maxParts = 5000

// InUse returns the most recently used parts of each tenant, except for imports.
func (c *Cache) InUse() []Part {
	var shards []*shard
	c.mu.Lock()
	for _, t := range c.tenants {
		for e, n := t.shards.Front(), 0; e != nil && n <= maxParts/len(c.tenants); e, n = e.Next(), n+1 {
			shards = append(shards, e.Value.(*shard))
		}
	}
	c.mu.Unlock()
	var parts []Part
	for _, s := range shards[:min(len(shards), maxParts)] {
		s.mu.Lock()
		if !s.source.Sealed && s.table.Len() > 0 {
			parts = append(parts, Part{s.source, s.table.Has()})
		}
		s.mu.Unlock()
	}
	return parts
}

// Preload loads the parts that another node uses. It returns early when ctx ends, and the load continues.
func (c *Cache) Preload(ctx context.Context, parts []Part, sealer op.Sealer) error {
	return c.start(&load{cache: c, parts: parts, sealer: sealer}).wait(ctx, nil)
}
