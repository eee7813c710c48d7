package state

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Tx is the transaction of one command. It is a View that includes its own writes.
type Tx struct {
	// Rewrites is set by a command that seals, moves or removes the content of versions. No other command may overwrite one.
	Rewrites bool
	// ManyKeys is set by a command that changes an object with references. It may write more keys, since one object can have thousands.
	ManyKeys bool
	// ManyBytes is set by the rollback of a merge, which writes the data of the originals and of their drafts.
	ManyBytes bool

	batch   *Batch
	head    Head
	entropy []byte
	// undo contains the previous value of each written key, in the order of the writes.
	undo  []undoEntry
	ids   uint64
	draws uint64
	// reserved are the IDs of ReserveID.
	reserved []urn.ID
	// historic is the number of changes that require an audit entry.
	historic int
	// updates are the writes to watched tables since the last call of TakeUpdates.
	updates []Update
	ended   bool
	// workBefore is the work of the entry that is not part of the running item's budget. bounded is true within WithinBudget.
	workBefore int64
	bounded    bool
	// probing is set for the transaction of a Probe.
	probing bool
}

type undoEntry struct {
	key  string
	slot slot
	had  bool
	// first reports whether this is the transaction's first write to the key.
	first bool
}

// Revision returns the revision that the writes will have.
func (tx *Tx) Revision() uint64 { return tx.head.Revision }

// Time returns the time of the command. It is never before the time of an earlier command.
func (tx *Tx) Time() Time { return tx.head.Time }

// Head returns the head as the command will leave it. The audit trail updates it.
func (tx *Tx) Head() *Head { return &tx.head }

// AuditedChanges returns the number of changes so far that require an audit entry.
func (tx *Tx) AuditedChanges() int { return tx.historic }

// Has reports whether a row with the key exists.
func (tx *Tx) Has(k key.Key) bool {
	_, _, ok := tx.get(k)
	return ok
}

// get returns the cached row of this log entry, never one from the engine's cache: if a handler
// modified a row that queries share, this replica would diverge from the others. Rows written by
// this entry are not cached.
func (tx *Tx) get(k []byte) ([]byte, *storage.Memo, bool) {
	tx.batch.countRow()
	tx.batch.cache.trackRead(k, len(k))
	if s, ok := tx.batch.overlay.get(k); ok {
		return s.value, nil, s.live
	}
	f := tx.batch.loadBase(k)
	return f.value, &f.memo, f.live
}

func (tx *Tx) scan(start, end []byte, reverse bool) storage.Iterator {
	tx.batch.cache.trackScan(start, end)
	b := tx.batch
	return b.scan(b.base, pendingWrites{keys: b.overlay.within(start, end), source: &b.overlay, reverse: reverse}, start, end, reverse)
}

func (tx *Tx) set(k []byte, s slot) {
	if tx.probing {
		panic(probeEnd{})
	}
	tx.charge(RecordWork + len(s.value)*ByteWork)
	tx.batch.countRow()
	name := string(k)
	tx.batch.cache.invalidate(name)
	old, had := tx.batch.overlay.get(k)
	s.revision = tx.head.Revision
	tx.undo = append(tx.undo, undoEntry{name, old, had, !had || old.revision != s.revision})
	tx.batch.detachScans(name)
	tx.batch.overlay.set(name, s)
}

func (tx *Tx) put(k, value []byte) { tx.set(k, slot{value: value, live: true}) }

func (tx *Tx) remove(k []byte) { tx.set(k, slot{}) }

// NewID returns a new id: a UUIDv7 with the command's time, an ordinal within the millisecond, and
// 62 bits derived from the entry's entropy. Ids increase in log order, even if the leader changes.
func (tx *Tx) NewID(prefix string) urn.ID {
	h := &tx.head
	switch ms := h.Time.Millis(); {
	case ms > h.IDMillis:
		h.IDMillis, h.Ordinal = ms, 0
	case h.Ordinal == 0xFFF:
		h.IDMillis, h.Ordinal = h.IDMillis+1, 0
	default:
		h.Ordinal++
	}
	tx.ids++
	sum := tx.derive("id", tx.ids)
	return urn.Make(prefix, h.IDMillis, h.Ordinal, [8]byte(sum[:8]))
}

// MaxIDLead is the number of milliseconds by which ReserveID moves the IDs ahead of the time.
const MaxIDLead = 200

// ReserveID makes CreatedID report an ID that a node has chosen. NewID then returns higher ones, unless the ID is too
// far ahead.
func (tx *Tx) ReserveID(id urn.ID) {
	tx.reserved = append(tx.reserved, id)

	h := &tx.head
	order := MomentOf(0, id).Order
	if order > h.lastID() && order>>16 <= max(h.Time.Millis()+MaxIDLead, h.IDMillis+1) {
		h.IDMillis = order >> 16
		h.Ordinal = uint16(order & 0xFFF)
	}
}

// CreatedID reports whether the id was created by this command, so that no rows can exist under it
// yet.
func (tx *Tx) CreatedID(id urn.ID) bool {
	b, ok := id.Bytes()
	at := binary.BigEndian.Uint64(b[:8])
	issued := ok && at > tx.batch.head.lastID() && at <= tx.head.lastID()

	return issued || slices.Contains(tx.reserved, id)
}

// Random returns 32 bytes derived from the entry's entropy. They are equal on all replicas and
// could not be predicted before the leader created the entry.
func (tx *Tx) Random() [32]byte {
	tx.draws++
	return tx.derive("draw", tx.draws)
}

func (tx *Tx) derive(label string, n uint64) [32]byte {
	b := append(append(make([]byte, 0, 64), tx.entropy...), label...)
	return sha256.Sum256(binary.BigEndian.AppendUint64(b, n))
}

// Keep adds the writes to the batch as one revision. A transaction without writes gets no revision.
func (tx *Tx) Keep() {
	tx.end()
	if len(tx.undo) == 0 {
		tx.batch.Advance(tx.head.Time)
		return
	}
	size := 0
	for i := range tx.undo {
		size += len(tx.undo[i].key)
	}
	keys := make([]byte, 0, size)
	writes := make([]storage.Write, 0, len(tx.undo))
	for i := range tx.undo {
		u := &tx.undo[i]
		if !u.first {
			continue
		}
		if key.Coalesces(u.key) {
			if !u.had {
				tx.batch.coalesced = append(tx.batch.coalesced, u.key)
				tx.batch.keys, tx.batch.bytes = tx.batch.keys+1, tx.batch.bytes+len(u.key)+len(tx.batch.overlay.slots[u.key].value)
			}
			continue
		}
		at := len(keys)
		keys = append(keys, u.key...)
		k := keys[at:len(keys):len(keys)]
		s := tx.batch.overlay.slots[u.key]
		writes = append(writes, storage.Write{Key: k, Value: s.value, Delete: !s.live, Volatile: s.dropHistory || key.Volatile(k)})
		tx.batch.bytes += len(k) + len(s.value)
	}
	tx.batch.keys += len(writes)
	tx.batch.commits = append(tx.batch.commits, storage.Commit{Revision: tx.head.Revision, Writes: writes})
	tx.batch.head = tx.head
	tx.batch.undo = tx.undo[:0]
}

// Drop undoes all writes. Only the time of the command remains.
func (tx *Tx) Drop() {
	tx.end()
	tx.undoAfter(0)
	tx.batch.Advance(tx.head.Time)
	tx.batch.undo = tx.undo[:0]
}

// Attempt calls part. If part returns an error, its writes and new ids are undone and the error is
// returned.
func (tx *Tx) Attempt(part func() error) error {
	was := *tx
	was.head = tx.head.clone()
	err := part()
	if err != nil {
		tx.undoAfter(len(was.undo))
		was.workBefore = tx.workBefore
		*tx = was
	}
	return err
}

// undoAfter undoes all writes after the first n.
func (tx *Tx) undoAfter(n int) {
	for i := len(tx.undo) - 1; i >= n; i-- {
		u := tx.undo[i]
		tx.batch.cache.invalidate(u.key)
		tx.batch.detachScans(u.key)
		if u.had {
			tx.batch.overlay.set(u.key, u.slot)
		} else {
			tx.batch.overlay.unset(u.key)
		}
	}
}

// Writes returns the number of writes so far and their size in bytes.
func (tx *Tx) Writes() (keys, bytes int) { return len(tx.undo), tx.BytesWrittenAfter(0) }

// BytesWrittenAfter returns the size of the writes after the first n.
func (tx *Tx) BytesWrittenAfter(n int) (bytes int) {
	for _, u := range tx.undo[n:] {
		s := tx.batch.overlay.slots[u.key]
		bytes += len(u.key) + len(s.value)
	}
	return bytes
}

// KeysWritten returns the first result of Tx.Writes, in constant time.
func (tx *Tx) KeysWritten() int { return len(tx.undo) }

// Largest returns the length of the longest key and of the longest value written so far.
func (tx *Tx) Largest() (key, value int) {
	for _, u := range tx.undo {
		key, value = max(key, len(u.key)), max(value, len(tx.batch.overlay.slots[u.key].value))
	}
	return key, value
}

func (tx *Tx) end() {
	if tx.ended {
		panic("state: transaction used after it ended")
	}
	tx.ended = true
}
