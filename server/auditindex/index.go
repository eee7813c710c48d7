// Package auditindex maintains a node's index of the audit trail, which lists for each
// term the entries that have it. The index is derived from the state and kept in a storage
// engine of its own. It is not part of the state, its digest, snapshots or backups; if it is
// lost, the node builds it again.
package auditindex

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Segment is how many entries are indexed at a time. Queries read the remaining entries one
// by one, so it bounds their cost while the index is behind. A larger segment needs fewer
// keys for frequent terms.
const Segment = 1024

// The index is built while the node is idle, or when a query needs it.
const (
	// checkEvery is the time after a change at which the index checks whether a segment is complete and the node is idle.
	checkEvery = time.Second
	// busyRevisions is the number of revisions between two checks above which the node is not idle.
	busyRevisions = 320
	// maxBehind is how many complete segments a busy node leaves for later, and how many are added
	// at a time. A query that needs them waits some tenths of a second.
	maxBehind = 64
)

// Index implements op.AuditIndex. It is safe for concurrent use.
type Index struct {
	trail storage.Engine
	own   storage.Engine
	log   *slog.Logger

	building sync.Mutex // held while segments are added; guards the fields below
	seen     uint64     // the revision of the trail up to which all complete segments were added
	damaged  bool       // whether building the index has failed
}

// New returns the index of the audit trail in an engine. The index is stored in own.
func New(trail, own storage.Engine, log *slog.Logger) *Index {
	return &Index{trail: trail, own: own, log: log}
}

// mark is the extent of an index: it has all entries of the segments First to Next-1. Last, the
// seal of the last entry, shows whether the index belongs to this trail and has the terms of
// this release.
type mark struct {
	First uint64   `cbor:"1,keyasint"`
	Next  uint64   `cbor:"2,keyasint"`
	Last  [32]byte `cbor:"3,keyasint"`
}

var markKey = key.New(key.IndexMark)

// seal returns the hash of an entry and the version of its terms.
func seal(entry []byte) [32]byte {
	h := chain.Hash(entry)
	return sha256.Sum256(append(h[:], audit.TermsVersion))
}

// Run builds the index until ctx is done. Queries work without it. waitChange returns when a revision after the given one is
// published, or with the error of the context.
func (x *Index) Run(ctx context.Context, waitChange func(ctx context.Context, after uint64) error) {
	for last := uint64(0); ; {
		published := x.trail.Published()
		if published-last > busyRevisions {
			x.Advance(ctx, true)
		} else {
			_ = x.CatchUp(ctx) // step has logged the error
			if waitChange(ctx, published) != nil {
				return
			}
		}
		last = published
		if !sleep.For(ctx, checkEvery) {
			return
		}
	}
}

// Advance indexes the next complete segments, in a bounded time. If the node is busy, it leaves some
// of them for later.
func (x *Index) Advance(ctx context.Context, busy bool) {
	leave := uint64(0)
	if busy {
		leave = maxBehind
	}
	_, _ = x.step(ctx, leave) // it has logged the error
}

// CatchUp indexes every segment that is complete.
func (x *Index) CatchUp(ctx context.Context) error {
	for {
		if done, err := x.step(ctx, 0); done || err != nil {
			return err
		}
	}
}

// step calls build. It logs an error, after which the index is not built any more. Queries may add
// segments between two steps.
func (x *Index) step(ctx context.Context, leave uint64) (done bool, err error) {
	x.building.Lock()
	defer x.building.Unlock()
	if x.damaged {
		return true, nil
	}
	done, err = x.build(ctx, leave)
	if err != nil && ctx.Err() == nil {
		x.damaged = true
		x.log.Error("failed to build the index of the audit trail; restart the node to build it again", "error", err)
	}
	return done, err
}

// build adds at most maxBehind segments, except for the last complete ones, whose number is leave. It
// reports whether no complete segment is left.
func (x *Index) build(ctx context.Context, leave uint64) (done bool, err error) {
	published := x.trail.Published()
	if published == x.seen || published == 0 {
		return true, nil
	}
	snapshot, err := x.trail.Snapshot(published)
	if err != nil {
		return false, fmt.Errorf("auditindex: open the trail: %w", err)
	}
	defer snapshot.Close()
	defer state.Guard(&err)
	v := state.NewView(snapshot, nil)
	m, err := x.resume(v)
	if err != nil {
		return false, err
	}
	complete := audit.Size(v) / Segment
	for end := m.Next + maxBehind; m.Next < end && m.Next+leave < complete; m.Next++ {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		if err := x.add(v, m); err != nil {
			return false, err
		}
	}
	if m.Next < complete {
		return false, nil
	}
	x.seen = published
	return true, nil
}

// resume returns the extent of the index. It empties an index that belongs to another trail or
// release, or that ends before the oldest entry that was not pruned.
func (x *Index) resume(v state.View) (*mark, error) {
	base := audit.Pruned(v)
	fresh := &mark{First: base / Segment, Next: base / Segment}
	m, err := x.mark()
	if err != nil || m == nil {
		return fresh, err
	}
	if last := m.Next * Segment; last >= base && last <= audit.Size(v) {
		if m.Next == m.First || last == base || seal(audit.Bytes(v, last)) == m.Last {
			return m, nil
		}
	}
	x.log.Info("building the index of the audit trail again")
	err = x.own.Replace(x.own.Published()+1, func(func(storage.Version) error) error { return nil })
	if err != nil {
		return nil, fmt.Errorf("auditindex: empty the index: %w", err)
	}
	return fresh, nil
}

func (x *Index) mark() (*mark, error) {
	published := x.own.Published()
	if published == 0 {
		return nil, nil
	}
	s, err := x.own.Snapshot(published)
	if err != nil {
		return nil, fmt.Errorf("auditindex: %w", err)
	}
	defer s.Close()
	return readMark(s)
}

// readMark returns nil if the index has no mark.
func readMark(r storage.Reader) (*mark, error) {
	b, err := r.Get(markKey)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("auditindex: %w", err)
	}
	m := &mark{}
	return m, state.Unmarshal(b, m)
}

// add indexes the next segment and advances the mark.
func (x *Index) add(v state.View, m *mark) error {
	first := m.Next*Segment + 1
	lists := map[[16]byte][]byte{}
	latest := map[[16]byte]uint64{}
	var last [32]byte
	audit.Each(v, first, first+Segment-1, func(sequence uint64, entry []byte) {
		for _, t := range audit.Terms(v, sequence, entry) {
			h := digest(t)
			before := latest[h]
			if before == sequence {
				continue
			}
			if before == 0 {
				before = first - 1
			}
			lists[h] = binary.AppendUvarint(lists[h], sequence-before)
			latest[h] = sequence
		}
		if sequence == first+Segment-1 {
			last = seal(entry)
		}
	})

	after := mark{First: m.First, Next: m.Next + 1, Last: last}
	b, err := state.Marshal(&after)
	if err != nil {
		return err
	}

	writes := make([]storage.Write, 0, len(lists)+1)
	for h, list := range lists {
		writes = append(writes, storage.Write{Key: posting(h, m.Next), Value: list})
	}
	if err := x.write(append(writes, storage.Write{Key: markKey, Value: b, Volatile: true})); err != nil {
		return fmt.Errorf("auditindex: %w", err)
	}
	m.Last = last
	return nil
}

// The limits of one batch, which the small memtable of the index can hold.
const (
	batchWrites = 8192
	batchBytes  = 512 << 10
)

// write applies writes in order, in as many batches as they need: the entries of lists can name millions of objects.
// Queries ignore the postings of a segment until the mark includes it.
func (x *Index) write(writes []storage.Write) error {
	for len(writes) > 0 {
		n := 0
		for size := 0; n < min(len(writes), batchWrites) && size < batchBytes; n++ {
			size += len(writes[n].Key) + len(writes[n].Value)
		}

		commit := storage.Commit{Revision: x.own.Published() + 1, Writes: writes[:n]}
		if err := x.own.Apply(&storage.Batch{Commits: []storage.Commit{commit}}); err != nil {
			return err
		}

		writes = writes[n:]
	}

	return nil
}

// digest replaces a term, so that the index has no text of the trail.
func digest(t op.Term) [16]byte {
	b := make([]byte, 0, 96)
	b = append(append(append(b, t.Field...), 0), t.Text...)
	sum := sha256.Sum256(b)
	return [16]byte(sum[:16])
}

// posting returns the key of the entries of a segment that have a term.
func posting(term [16]byte, segment uint64) key.Key {
	return key.New(key.IndexPosting).Fixed16(term).Uint64(segment)
}
