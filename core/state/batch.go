package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Batch collects the writes of one log entry. Each command of the entry has its own transaction,
// sees the writes of earlier commands, and is kept or dropped as a whole. A Batch must be used from
// one goroutine.
type Batch struct {
	base    storage.Reader
	head    Head
	wiring  *Wiring
	overlay overlay
	commits []storage.Commit
	keys    int
	bytes   int
	// coalesced are the written keys of spaces with Coalesces, which no commit has yet.
	coalesced []string
	// baseRows caches the rows below the overlay that commands of this entry have read, in decoded
	// form: most commands read the same key and principal.
	baseRows map[string]*baseRow
	// current is the last transaction that was started.
	current *Tx
	// undo is the memory for the undo entries of the next transaction.
	undo []undoEntry
	// openRevision returns the stored state as of a revision. pasts are the snapshots opened so
	// far.
	openRevision func(revision uint64) (storage.Snapshot, error)
	pasts        map[uint64]storage.Snapshot
	history      history
	// pastRows caches the rows that commands of this entry have read from earlier revisions. A rollback reads each
	// several times, and the cache of the engine has only the newest rows.
	pastRows map[pastKey]slot
	// peeked caches the rows of the overlay for Table.Peek, by the address of their encoding.
	peeked map[*byte]*storage.Memo
	// work is the sum of the charges of all commands.
	work int64
	// commandWork and cache belong to the current command.
	commandWork
	cache commandCache
	// scans ends with the newest scan that is open.
	scans []*batchScan
	onRow func()
	// rehearses reports that the writes are discarded.
	rehearses bool
}

// NewBatch returns a batch on top of the newest revision and its head. base is nil if the engine is
// empty.
func NewBatch(base storage.Reader, head Head, w *Wiring) *Batch {
	return &Batch{base: base, head: head.clone(), wiring: w, overlay: newOverlay(), baseRows: map[string]*baseRow{}}
}

// ForRehearsal marks a batch whose writes are discarded. No replica depends on it, so Table.Peek can use the rows that
// the row cache has decoded.
func (b *Batch) ForRehearsal() *Batch {
	b.rehearses = true

	return b
}

// peekMemo returns the cache for a row that a command only reads, given the one that its view has returned.
func (b *Batch) peekMemo(k []byte, own *storage.Memo) *storage.Memo {
	if !b.rehearses {
		return own
	}

	if f := b.baseRows[string(k)]; f != nil && own == &f.memo {
		return cmp.Or(f.shared, own)
	}

	return own
}

// Head returns the head after the commands so far.
func (b *Batch) Head() Head { return b.head.clone() }

// Size returns the number of keys written so far and their size in bytes.
func (b *Batch) Size() (keys, bytes int) { return b.keys, b.bytes }

// Begin starts the transaction of one command at time t. The previous transaction must have ended
// with Keep or Drop.
func (b *Batch) Begin(t Time, entropy []byte) *Tx {
	head := b.head.clone()
	head.Time = max(t, head.Time)
	head.Revision++
	b.commandWork = commandWork{}
	b.cache.reset()
	b.current = &Tx{batch: b, head: head, entropy: entropy, undo: b.undo, workBefore: b.work}
	return b.current
}

// Abandon drops the current transaction, if it has not ended.
func (b *Batch) Abandon() {
	b.closeScans()
	if b.current != nil && !b.current.ended {
		b.current.Drop()
	}
}

// Advance sets the time of the head to t, if that is later, without writing rows.
func (b *Batch) Advance(t Time) { b.head.Time = max(b.head.Time, t) }

// Finish completes the batch at a Raft log position. It stores the head as an additional revision,
// including the digest of all writes.
func (b *Batch) Finish(index, term uint64) (*storage.Batch, Head, error) {
	b.head.Index, b.head.Term = index, term
	b.head.Revision++
	last := storage.Commit{Revision: b.head.Revision}
	for _, k := range b.coalesced {
		s := b.overlay.slots[k]
		last.Writes = append(last.Writes, storage.Write{Key: []byte(k), Value: s.value, Delete: !s.live, Volatile: true})
	}
	digested := b.commits
	if len(last.Writes) > 0 {
		digested = append(digested, last)
	}
	b.head.Digest = digest(b.head.Digest, digested)
	row, err := Marshal(&b.head)
	if err != nil {
		return nil, Head{}, err
	}
	last.Writes = append(last.Writes, storage.Write{Key: headKey, Value: row, Volatile: key.Volatile(headKey)})
	b.commits = append(b.commits, last)
	return &storage.Batch{Commits: b.commits}, b.head.clone(), nil
}

// SetConfiguration records the Raft configuration that is in force from index on.
func (b *Batch) SetConfiguration(index uint64, encoded []byte) {
	b.head.ConfigurationIndex, b.head.Configuration = index, encoded
}

// digest returns the SHA-256 hash of the previous digest and all writes in order. Each part is
// preceded by its length, so only equal histories have equal digests.
func digest(previous [32]byte, commits []storage.Commit) [32]byte {
	h := sha256.New()
	h.Write(previous[:])
	var n [8]byte
	sum := func(b []byte) {
		binary.BigEndian.PutUint64(n[:], uint64(len(b)))
		h.Write(n[:])
		h.Write(b)
	}
	for _, c := range commits {
		binary.BigEndian.PutUint64(n[:], c.Revision)
		h.Write(n[:])
		for _, w := range c.Writes {
			sum(w.Key)
			if w.Delete {
				h.Write([]byte{0})
				continue
			}
			h.Write([]byte{1})
			sum(w.Value)
		}
	}
	return [32]byte(h.Sum(nil))
}

// baseRow is a row below the overlay.
type baseRow struct {
	slot
	memo storage.Memo
	// shared is the memo of the row cache, which may be nil. Only peekMemo uses it.
	shared *storage.Memo
}

// loadBase reads a row below the overlay. The decoded row is cached for this entry only and not
// shared with queries: if a handler changed it, all replicas must see the same effect.
func (b *Batch) loadBase(k []byte) *baseRow {
	if f, ok := b.baseRows[string(k)]; ok {
		return f
	}
	f := &baseRow{}
	if b.base != nil {
		f.value, f.shared, f.live = newSnapshot(b.base, nil).get(k)
	}

	b.baseRows[string(k)] = f
	return f
}

// memoOf returns the cache for a row of the overlay.
func (b *Batch) memoOf(row []byte) *storage.Memo {
	memo, ok := b.peeked[&row[0]]
	if !ok {
		if b.peeked == nil {
			b.peeked = map[*byte]*storage.Memo{}
		}
		memo = &storage.Memo{}
		b.peeked[&row[0]] = memo
	}
	return memo
}

// slot is a pending write; live is false for a deletion. If dropHistory is set, the engine may drop
// earlier versions of the key.
type slot struct {
	value       []byte
	live        bool
	dropHistory bool
	// revision is the revision of the transaction that wrote the slot.
	revision uint64
}

// overlay contains pending writes. The keys of each key space are sorted separately, so that a scan
// of one space does not depend on the size of the others.
type overlay struct {
	slots  map[string]slot
	spaces map[uint16][]string // by the ID of the space
}

func newOverlay() overlay { return overlay{slots: map[string]slot{}, spaces: map[uint16][]string{}} }

func (o *overlay) get(k []byte) (slot, bool) {
	s, ok := o.slots[string(k)]
	return s, ok
}

func (o *overlay) set(k string, s slot) {
	if _, ok := o.slots[k]; !ok {
		space := key.SpaceID(k)
		keys := o.spaces[space]
		at, _ := slices.BinarySearch(keys, k)
		o.spaces[space] = slices.Insert(keys, at, k)
	}
	o.slots[k] = s
}

func (o *overlay) unset(k string) {
	space := key.SpaceID(k)
	keys := o.spaces[space]
	if at, ok := slices.BinarySearch(keys, k); ok {
		o.spaces[space] = slices.Delete(keys, at, at+1)
	}
	delete(o.slots, k)
}

// written implements writeSource.
func (o *overlay) written(k string) (slot, bool) {
	s, ok := o.slots[k]
	return s, ok
}

// within returns the keys in [start, end), which must be within one key space. The result is valid until the next write to that space.
func (o *overlay) within(start, end []byte) []string {
	space := key.SpaceID(start)
	keys := o.spaces[space]
	from := sort.SearchStrings(keys, string(start))
	to := len(keys)
	if key.SpaceID(end) == space {
		to = sort.SearchStrings(keys, string(end))
	}
	if from >= to {
		return nil
	}
	return keys[from:to]
}
