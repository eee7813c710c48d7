package search

import (
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// request has the sources of a query, and the parts of them that it needs.
type request struct {
	sources []objects.Source
	needs   *search.Needs
	// key identifies the needs.
	key string
}

func newRequest(sources []objects.Source, needs *search.Needs) request {
	return request{sources, needs, needs.String()}
}

// load brings requests into the cache for one caller.
type load struct {
	cache    *Cache
	caller   urn.ID
	sealer   op.Sealer
	requests []request
	// room is the cost that the load may still have. pace is called with each cost while no lock is held.
	room int
	pace func(cost int)
	// background is nil if a query does the load itself.
	background *background
	// lean reports that memory is short, so that the load keeps no spare columns.
	lean bool
	// evicting reports that the load has evicted a shard. Cache.mu guards it.
	evicting bool
}

// outcome is the result of loading one source.
type outcome uint8

const (
	loaded outcome = iota
	// refused means that the source does not fit into the cache.
	refused
	// unfinished means that the load has no room left, or that others have displaced the source too often.
	unfinished
	// displaced means that the shard, or columns of it, had to make room during the load.
	displaced
)

// maxSetbacks is how often a load starts a source again after others have displaced it. Then only a new query continues it.
const maxSetbacks = 4

func (l *load) spend(cost int) {
	l.room -= cost
	l.pace(cost)
}

// table returns a table with all that a request needs of a source, if the outcome is loaded.
func (l *load) table(source *objects.Source, r *request) (*search.Table, outcome) {
	for range maxSetbacks {
		s := l.cache.use(l.caller, source, r)
		if s == nil {
			return nil, refused
		}
		if t, result := l.complete(s, r.needs); result != displaced {
			return t, result
		}
	}
	return nil, unfinished
}

// complete fills a shard. It works on its own copy of the table, so it ends even while the objects keep changing.
func (l *load) complete(s *shard, needs *search.Needs) (*search.Table, outcome) {
	t, revision, result := l.begin(s, needs)
	if result != loaded {
		return nil, result
	}
	missing := t.Missing(needs)
	for all := missing; missing > 0; {
		before := missing
		switch {
		case missing > l.room:
			return nil, unfinished
		case l.background == nil:
			t = l.fill(s, t, revision, needs)
		default:
			l.background.report(all-missing, all)
			t = l.fillAlone(s, needs)
		}
		missing = t.Missing(needs)
		if l.background != nil && (missing >= before || l.cache.isDropped(s)) {
			return nil, displaced
		}
	}
	l.cache.countLoad(s)
	l.merge(s, t)
	return t, loaded
}

// begin reads the index of a shard or applies its changes, and returns its table.
func (l *load) begin(s *shard, needs *search.Needs) (t *search.Table, revision uint64, result outcome) {
	for {
		t, revision, cost, kept := l.advance(s, needs)
		l.spend(cost)
		switch {
		case !kept:
			return nil, 0, displaced
		case revision != 0:
			return t, revision, loaded
		case l.room <= 0:
			return nil, 0, unfinished
		}
	}
}

// advance is one step of begin. kept is false if the shard was dropped.
func (l *load) advance(s *shard, needs *search.Needs) (t *search.Table, revision uint64, cost int, kept bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, before := l.cache, s.table
	if s.revision == 0 && l.room > 0 {
		start := time.Now()
		cost = 1 + c.readIndex(s)/keysPerObject
		s.loading += max(time.Since(start), 1)
	}
	if s.revision == 0 {
		kept = !c.isDropped(s)
	} else if kept = c.update(s); kept {
		s.table = s.usage.Use(s.table, needs, string(l.caller))
	}
	if s.table != before || s.revision == 0 {
		c.resize(s, l)
	}
	return s.table, s.revision, cost, kept
}

// fill fills the next block of a table, and of its shard. It reads objects as of the table's revision.
func (l *load) fill(s *shard, t *search.Table, revision uint64, needs *search.Needs) *search.Table {
	start := time.Now()
	if !l.lean && l.cache.isShort(s, 0) {
		l.trim()
	}

	keyChanges := l.cache.countImportKeyChanges()
	r := l.newReader(&s.source, revision)
	defer r.close()
	how := search.Filling{Read: r.read, Spare: !l.lean, Spend: l.spend}
	if l.background != nil && l.background.hasSecondCore() {
		how.Announce = r.startReadAhead
	}
	u := t.Fill(needs, how)
	if u == nil {
		return t
	}

	if r.hasImports {
		l.cache.noteImports(s, keyChanges)
	}

	s.mu.Lock()
	s.table, s.spare = s.table.With(u), s.spare || !l.lean
	if s.loading > 0 || u.Rereads {
		s.loading += max(time.Since(start), 1)
	}
	size := s.size()
	s.mu.Unlock()
	if !l.lean && l.cache.isShort(s, size) {
		l.trim()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	l.cache.resize(s, l)
	return t.With(u)
}

// trim removes the spare columns from the shards of the load, so that they never keep needed ones out of the cache.
func (l *load) trim() {
	l.lean = true
	for _, s := range l.cache.shardsOf(l) {
		s.mu.Lock()
		if s.spare {
			s.table, s.spare = s.usage.Trim(s.table), false
			l.cache.resize(s, l)
		}
		s.mu.Unlock()
	}
}

// merge merges the blocks of a table in its shard, as far as the load has room. The current query must not use the result, because a merge
// can drop spare columns.
func (l *load) merge(s *shard, t *search.Table) {
	for l.room > 0 {
		u := t.Merge(l.spend)
		if u == nil {
			break
		}
		l.install(s, u)
		t = t.With(u)
	}
}

func (l *load) install(s *shard, u *search.Update) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.table = s.table.With(u)
	l.cache.resize(s, l)
}

// countLoad ends the current load of a shard, if there is one.
func (c *Cache) countLoad(s *shard) {
	s.mu.Lock()
	took := s.loading
	s.loading = 0
	s.mu.Unlock()
	if took > 0 {
		c.Loaded(took)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.stats.Loads++
	}
}
