// Package state stores typed tables with indexes on a revisioned key-value engine. It provides read
// views, the transaction of one command, and the head row that describes the state as a whole. It
// is independent of the tables that other packages declare.
package state

import (
	"bytes"
	"errors"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/storage"
)

// View reads rows at one revision. It is a snapshot, or a transaction that includes its own writes.
// Only this package implements it.
type View interface {
	feature.State
	// Revision returns the revision of the view; for a transaction, the revision that its writes
	// will have.
	Revision() uint64
	// get returns a value. memo, if not nil, caches the decoded row.
	get(key []byte) (value []byte, memo *storage.Memo, found bool)
	scan(start, end []byte, reverse bool) storage.Iterator
	// later returns the newest state if this is an earlier one, and nil otherwise.
	later() View
	// stored returns the reader below the view; nil if the engine is empty.
	stored() storage.Reader
	// command returns the transaction of the command that reads the view; nil for a query.
	command() *Tx
	// wiring returns the callbacks of the catalog; nil if the view only reads rows.
	wiring() *Wiring
}

// Newest returns the newest state behind a view of the past, or else v. past reports which.
func Newest(v View) (_ View, past bool) {
	if newest := v.later(); newest != nil {
		return newest, true
	}
	return v, false
}

// EngineError is the panic value for failures of the storage engine. Handlers cannot recover from
// them, so reads do not return errors; the code that runs handlers calls Guard and stops the node.
type EngineError struct{ Err error }

func (b *EngineError) Error() string { return "state: engine failed: " + b.Err.Error() }

func (b *EngineError) Unwrap() error { return b.Err }

// Guard converts a panic with an *EngineError to an error. Functions that read rows defer it. Other
// panics continue.
func Guard(err *error) {
	switch p := recover().(type) {
	case nil:
	case *EngineError:
		*err = p
	default:
		panic(p)
	}
}

// snapshot is a View of a storage.Reader.
type snapshot struct {
	r storage.Reader
	// cache is r if it implements storage.RowCache, otherwise nil.
	cache storage.RowCache
	// tracker is set while Memoize computes a result.
	tracker storage.ReadTracker
	wired   *Wiring
	// asksOnce is set by ForSingleUse.
	asksOnce bool
}

// pastSnapshot is a snapshot of an earlier revision. Results are not cached for it.
type pastSnapshot struct {
	snapshot
	newest View
}

// NewPastView is NewView for a revision before newest.
func NewPastView(r storage.Reader, newest View) View {
	return &erasedPast{View: pastSnapshot{newSnapshot(r, newest.wiring()), newest}, newest: newest}
}

func (s snapshot) stored() storage.Reader { return s.r }
func (tx *Tx) stored() storage.Reader     { return tx.batch.base }

func (s pastSnapshot) later() View { return s.newest }
func (snapshot) later() View       { return nil }
func (*Tx) later() View            { return nil }

func (snapshot) command() *Tx { return nil }
func (tx *Tx) command() *Tx   { return tx }

func (s snapshot) wiring() *Wiring { return s.wired }
func (tx *Tx) wiring() *Wiring     { return tx.batch.wiring }

// NewView returns a View of a reader. The caller must close the reader. w may be nil for code that only reads rows.
func NewView(r storage.Reader, w *Wiring) View { return newSnapshot(r, w) }

func newSnapshot(r storage.Reader, w *Wiring) snapshot {
	keeper, _ := r.(storage.RowCache)
	return snapshot{r: r, cache: keeper, wired: w}
}

// Memoize returns answer(v), or its cached result for the same question if the engine caches
// results and no row that was read has changed. The result must depend only on the question and the
// rows. It is shared and must not be modified. Results that depend on rows whose meaning changes
// with time (see Spec.Cacheable) are not cached. Calls can be nested.
func Memoize[Q comparable, A any](v View, question Q, answer func(v View) A) A {
	s, ok := v.(snapshot)
	if !ok {
		return answer(v)
	}
	r, ok := s.r.(storage.ResultCache)
	if !ok {
		return answer(v)
	}
	asked := any(question)
	if made, ok := r.LoadResult(asked); ok {
		return made.(A) // each question type has one answer type
	}

	if s.asksOnce {
		s.asksOnce = false
		return answer(s)
	}

	notes := r.TrackReads()
	made := answer(snapshot{r: notes, cache: notes, tracker: notes, wired: s.wired})
	notes.StoreResult(asked, made)
	return made
}

// ForSingleUse returns a view for which Memoize stores only nested results. A pass over many records would otherwise
// fill the cache with results that it never reads again, and that slow down the garbage collector.
func ForSingleUse(v View) View {
	s, ok := v.(snapshot)
	if !ok {
		return v
	}

	s.asksOnce = true

	return s
}

func (s snapshot) Revision() uint64 { return s.r.Revision() }

func (s snapshot) get(key []byte) (v []byte, memo *storage.Memo, found bool) {
	var err error
	if s.cache != nil {
		v, memo, err = s.cache.GetWithMemo(key)
	} else {
		v, err = s.r.Get(key)
	}
	if errors.Is(err, storage.ErrNotFound) {
		return nil, nil, false
	}
	if err != nil {
		panic(&EngineError{err})
	}
	return v, memo, true
}

func (s snapshot) scan(start, end []byte, reverse bool) storage.Iterator {
	return s.r.Scan(start, end, reverse)
}

// mergedIterator iterates over stored rows combined with a transaction's pending writes.
type mergedIterator struct {
	base    storage.Iterator
	over    pendingWrites
	reverse bool
	// baseOK reports whether base is at a key that was not returned yet.
	baseOK, started bool
	key, value      []byte
}

func (m *mergedIterator) Next() bool {
	if !m.started {
		m.started = true
		m.advance()
	}
	for {
		p := m.over.peek()
		if p == nil {
			if !m.baseOK {
				return false
			}
			m.take()
			return true
		}
		if m.baseOK {
			c := bytes.Compare(m.base.Key(), []byte(p.key))
			if m.reverse {
				c = -c
			}
			if c < 0 {
				m.take()
				return true
			}
			if c == 0 {
				m.advance()
			}
		}
		m.over.skip()
		if p.slot.live {
			m.key, m.value = []byte(p.key), p.slot.value
			return true
		}
	}
}

// advance moves to the next stored row. It panics on an error, because returning the remaining
// pending writes would hide the missing rows.
func (m *mergedIterator) advance() {
	if m.baseOK = m.base.Next(); m.baseOK {
		return
	}
	if err := m.base.Err(); err != nil {
		panic(&EngineError{err})
	}
}

// take copies the current stored row, since its bytes are only valid until the next step.
func (m *mergedIterator) take() {
	m.key = append([]byte(nil), m.base.Key()...)
	m.value = append([]byte(nil), m.base.Value()...)
	m.advance()
}

func (m *mergedIterator) Key() []byte   { return m.key }
func (m *mergedIterator) Value() []byte { return m.value }
func (m *mergedIterator) Err() error    { return m.base.Err() }
func (m *mergedIterator) Close()        { m.base.Close() }
