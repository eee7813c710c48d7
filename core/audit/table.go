// Package audit is the audit trail: one ordered record of all changes, reads and denied
// requests. Each entry contains the hash of the previous one, and all entries are the
// leaves of a Merkle tree with a signed root. The trail can therefore be verified without
// trust in any node.
package audit

import (
	"bytes"
	"fmt"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on the audit trail.
var Ops = &op.Set{Noun: "audit", Group: "Access", Short: "Read, export and verify the audit trail", Doc: "The audit trail records who did what " +
	"and when, and proves that no entry was changed."}

// EntityAudit is the entity name of the trail itself in audit entries.
const EntityAudit = "audit"

// row is a stored entry. Its bytes never change. Compact deletes the data beside them, and
// Prune deletes the oldest rows.
type row struct {
	Sequence uint64 `cbor:"1,keyasint"`
	Revision uint64 `cbor:"2,keyasint"`
	// Entry is the encoded entry; see chain.Layout.
	Entry []byte `cbor:"3,keyasint"`
	// Opening is the key of the state digests. It is not a part of the entry, so it can be
	// deleted; without it, guesses about erased content cannot be tested.
	Opening []byte `cbor:"4,keyasint,omitempty"`
	// Compacted is the audit entry of the compaction that deleted the opening.
	Compacted uint64 `cbor:"5,keyasint,omitempty"`
	// TargetID and TargetType are set for a change whose entry has pseudonyms in their place.
	TargetID   urn.ID `cbor:"6,keyasint,omitempty"`
	TargetType string `cbor:"7,keyasint,omitempty"`
}

// EncodeRow implements state.RowEncoder.
func (r *row) EncodeRow() []byte {
	w := state.NewMemberWriter(make([]byte, 0, 64+len(r.Entry)))
	w.Uint(1, r.Sequence)
	w.Uint(2, r.Revision)
	w.Bytes(3, r.Entry)
	if len(r.Opening) > 0 {
		w.Bytes(4, r.Opening)
	}
	if r.Compacted != 0 {
		w.Uint(5, r.Compacted)
	}
	if r.TargetID != "" {
		w.Text(6, string(r.TargetID))
	}
	if r.TargetType != "" {
		w.Text(7, r.TargetType)
	}
	return w.Encoded
}

// DecodeRow implements state.RowDecoder.
func (r *row) DecodeRow(b []byte) bool {
	m := state.NewMemberReader(b)
	m.Fields(func(number uint64) {
		switch number {
		case 1:
			r.Sequence = m.Uint()
		case 2:
			r.Revision = m.Uint()
		case 3:
			r.Entry = bytes.Clone(m.Bytes())
		case 4:
			r.Opening = bytes.Clone(m.Bytes())
		case 5:
			r.Compacted = m.Uint()
		case 6:
			r.TargetID = urn.ID(m.CopiedText())
		case 7:
			r.TargetType = m.CopiedText()
		default:
			m.Fail()
		}
	})
	return m.Done()
}

// read decodes a row without copying: its fields refer to b.
func (r *row) read(b []byte) {
	*r = row{}
	if state.ScanMembers(b, r.take) {
		return
	}
	*r = row{}
	if err := state.Unmarshal(b, r); err != nil {
		panic(state.Damaged(fmt.Errorf("audit: an entry: %w", err)))
	}
}

func (r *row) take(number, value uint64, part []byte) bool {
	switch number {
	case 1:
		r.Sequence = value
	case 2:
		r.Revision = value
	case 3:
		r.Entry = part
	case 4:
		r.Opening = part
	case 5:
		r.Compacted = value
	default:
		return false
	}
	return (part != nil) == (number == 3 || number == 4)
}

var entries = state.NewTable(state.Spec[row]{
	Space: key.Audit,
	Key:   func(r *row) key.Key { return state.Key(key.Audit, r.Sequence) },
	Trail: true,
})

// prunedBase describes the pruned part of the trail, so that the remaining entries can be
// verified. All pruned entries are in complete tiles, so the tree does not need them.
type prunedBase struct {
	// Size is the number of pruned entries. Hash, Revision and Timestamp describe the
	// last one.
	Size      uint64   `cbor:"1,keyasint"`
	Hash      [32]byte `cbor:"2,keyasint"`
	Revision  uint64   `cbor:"3,keyasint"`
	Timestamp string   `cbor:"4,keyasint"`
	// Sequence is the audit entry of the last pruning.
	Sequence uint64 `cbor:"5,keyasint"`
}

var prunedBases = state.SingleRow[prunedBase](key.AuditBase)

// base returns the pruned part of the trail, or the zero value.
func base(v state.View) prunedBase {
	return *state.OrZero(prunedBases.Find(v))
}

// tile contains 256 hashes of one tree level. It is stored in tiles when it is complete.
type tile struct {
	Level  uint64 `cbor:"1,keyasint"`
	Number uint64 `cbor:"2,keyasint"`
	Hashes []byte `cbor:"3,keyasint"`
}

var tiles = state.NewTable(state.Spec[tile]{
	Space: key.AuditTile,
	Key:   func(t *tile) key.Key { return state.Key(key.AuditTile, t.Level, t.Number) },
	Trail: true,
})

// edges contains the incomplete tile of each level, so that proofs need not compute it. A row can
// lack the newest hashes, or be an older tile.
var edges = state.NewTable(state.Spec[tile]{
	Space: key.AuditEdge,
	Key:   func(t *tile) key.Key { return edgeKey(t.Level) },
})

func edgeKey(level uint64) key.Key { return state.Key(key.AuditEdge, level) }

// checkpoint is a signed checkpoint of the first Size entries.
type checkpoint struct {
	Size uint64 `cbor:"1,keyasint"`
	Note []byte `cbor:"2,keyasint"`
	// Sequence is the audit entry of the checkpoint.
	Sequence uint64     `cbor:"3,keyasint"`
	Revision uint64     `cbor:"4,keyasint"`
	StoredAt state.Time `cbor:"5,keyasint"`
}

var checkpoints = state.NewTable(state.Spec[checkpoint]{
	Space: key.AuditCheckpoint,
	Key:   func(c *checkpoint) key.Key { return state.Key(key.AuditCheckpoint, c.Size) },
})

// Key is a public key of the log.
type Key struct {
	Origin       string     `cbor:"1,keyasint" json:"origin" doc:"the log that the key signs"`
	VerifierKey  string     `cbor:"2,keyasint" json:"verifier_key" doc:"public key in the format of signed notes"`
	RegisteredAt state.Time `cbor:"3,keyasint" json:"registered_at" doc:"time of the registration"`
	Sequence     uint64     `cbor:"4,keyasint" json:"sequence" doc:"the audit entry of the registration"`
}

var keys = state.TableOn(key.AuditKey, func(k *Key) []any { return []any{k.Origin} })

// head returns the head of a view of the newest state.
func head(v state.View) state.Head {
	if tx, ok := v.(interface{ Head() *state.Head }); ok {
		return *tx.Head()
	}
	h, err := state.LoadHead(v)
	if err != nil {
		panic(state.Damaged(err))
	}
	return h
}

// load returns the row of an existing entry.
func load(v state.View, sequence uint64) *row {
	r, ok := entries.Get(v, state.Key(key.Audit, sequence))
	if !ok {
		panic(state.Damaged(fmt.Errorf("audit: entry %d is missing", sequence)))
	}
	return r
}

// parse decodes a stored entry.
func parse(r *row) *chain.Entry {
	e, err := chain.Parse(r.Entry)
	if err != nil {
		panic(state.Damaged(fmt.Errorf("audit: entry %d: %w", r.Sequence, err)))
	}
	return e
}

// Entry is the representation of an entry in responses.
type Entry struct {
	chain.Entry
	Hash string `json:"hash" doc:"SHA-256 hash of the entry's canonical bytes"`
	// Opening allows a caller that has a state to verify its digest.
	Opening string `json:"opening,omitempty" doc:"key of the state digests in hex, if you may see the target"`
	// Compacted reports whether the opening, and the body of a batch, were deleted.
	Compacted bool `json:"compacted,omitempty" doc:"whether compaction deleted the data beside the entry"`
	// Reads is the body of a read batch.
	Reads []reads.Reads `json:"reads,omitempty" doc:"the reads of a batch that you may see; only if the entry is requested on its own"`
	// Lists are the objects that the lists among the reads returned.
	Lists []reads.List `json:"lists,omitempty" doc:"the objects that the lists among the reads returned"`
}

// Columns implements op.Tabular.
func (Entry) Columns() []string { return []string{"timestamp", "actor_id", "action", "target_id"} }

// TableColumns implements op.Listed.
func (Entry) TableColumns() []string {
	return []string{"timestamp", "actor_name!", "impersonator_id?", "action!", "outcome!=ok", "target_type", "target_id!", "sequence", "id"}
}
