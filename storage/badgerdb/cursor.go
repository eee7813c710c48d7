package badgerdb

import (
	"bytes"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/weir-store/weir/storage"
)

// cursor iterates over the stored keys of one revision. It finds its position again after the
// generation was reopened. It is used by one goroutine, except that the generation drops its
// iterator before it closes the handle.
type cursor struct {
	db       *DB
	gen      *generation
	revision uint64
	low      []byte // stored keys in [low, high)
	high     []byte
	reverse  bool
	every    bool   // all versions, newest first, and deletions
	since    uint64 // only versions after this revision

	txn *badger.Txn
	it  *badger.Iterator // nil before the first step and after a drop
	// oneKey is true if it returns only the remaining versions of the key at the position.
	oneKey bool
	err    error
	end    bool

	// The position; valid if started is true.
	started bool
	key     []byte
	version uint64
	frame   []byte
	kind    byte
	value   []byte
	deleted bool // the deletion of a volatile key, which has no frame

	unpacked []byte // memory for the values of compact frames
}

func newCursor(db *DB, g *generation, revision uint64, start, end []byte) *cursor {
	c := &cursor{db: db, gen: g, revision: revision}
	c.low = append([]byte{dataPrefix}, start...)
	c.high = []byte{dataPrefix + 1}
	if end != nil {
		c.high = append([]byte{dataPrefix}, end...)
	}
	return c
}

// next moves to the next stored version and verifies it.
func (c *cursor) next() bool {
	if c.err != nil || c.end {
		return false
	}
	c.gen.mu.RLock()
	defer c.gen.mu.RUnlock()
	if c.err = c.db.err(); c.err != nil {
		return false
	}
	if c.gen.db == nil {
		c.err = storage.ErrClosed
		return false
	}
	if !c.move() {
		c.end = true
		return false
	}
	if err := c.load(); err != nil {
		c.err = c.db.fail(err)
		return false
	}
	return true
}

// move advances the iterator. If there is none, it opens one and seeks the position.
func (c *cursor) move() bool {
	switch {
	case c.it != nil:
		c.it.Next()
	case c.started && c.every:
		// A key can have millions of versions, and only the timestamp of an iterator seeks among them.
		c.txn = c.gen.db.NewTransactionAt(c.version-1, false)
		c.use(c.txn.NewKeyIterator(bytes.Clone(c.key), badger.IteratorOptions{SinceTs: c.since}), true)
		c.it.Seek(c.key)
	default:
		c.seek()
	}
	if c.oneKey && !c.it.Valid() {
		c.drop()
		c.seek()
	}
	return c.inside()
}

// seek opens an iterator at the first key after the position.
func (c *cursor) seek() {
	c.txn = c.gen.db.NewTransactionAt(c.revision, false)
	c.use(c.txn.NewIterator(badger.IteratorOptions{
		Reverse:     c.reverse,
		AllVersions: c.every,
		SinceTs:     c.since,
		Prefix:      commonPrefix(c.low, c.high), // skips tables
	}), false)
	switch {
	case c.started && c.reverse:
		c.it.Seek(c.key)
		if c.it.Valid() && bytes.Equal(c.it.Item().Key(), c.key) {
			c.it.Next()
		}
	case c.started:
		c.it.Seek(append(bytes.Clone(c.key), 0))
	case c.reverse:
		c.it.Seek(c.high)
		if c.it.Valid() && bytes.Equal(c.it.Item().Key(), c.high) {
			c.it.Next()
		}
	default:
		c.it.Seek(c.low)
	}
}

func (c *cursor) inside() bool {
	if !c.it.Valid() {
		return false
	}
	k := c.it.Item().Key()
	return bytes.Compare(k, c.low) >= 0 && bytes.Compare(k, c.high) < 0
}

func (c *cursor) use(it *badger.Iterator, oneKey bool) {
	c.it, c.oneKey = it, oneKey
	c.gen.cursorMu.Lock()
	c.gen.cursors[c] = struct{}{}
	c.gen.cursorMu.Unlock()
}

func commonPrefix(a, b []byte) []byte {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return a[:n]
}

// load copies the item, because its bytes are valid only while the handle is open.
func (c *cursor) load() error {
	item := c.it.Item()
	c.started = true
	c.key = item.KeyCopy(c.key)
	c.version = item.Version()
	c.deleted = item.IsDeletedOrExpired()
	c.kind, c.value = 0, nil
	if c.deleted {
		return nil
	}
	frame, err := item.ValueCopy(c.frame[:0])
	if err != nil {
		return fmt.Errorf("badgerdb: scan: %w", err)
	}
	c.frame = frame
	c.kind, c.value, err = openFrame(frame, c.key[1:], c.version, &c.unpacked)
	return err
}

func (c *cursor) close() {
	c.end = true
	c.pause()
}

// pause releases the tables until the next step.
func (c *cursor) pause() {
	c.gen.mu.RLock()
	defer c.gen.mu.RUnlock()
	c.gen.cursorMu.Lock()
	defer c.gen.cursorMu.Unlock()
	delete(c.gen.cursors, c)
	c.drop()
}

// drop closes the iterator and keeps the position.
func (c *cursor) drop() {
	if c.it == nil {
		return
	}
	c.it.Close()
	c.txn.Discard()
	c.it, c.txn = nil, nil
}
