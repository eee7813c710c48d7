package audit

import (
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// CompactInput selects the entries to compact.
type CompactInput struct {
	BeforeSequence uint64 `json:"before_sequence" op:"required,min=2" doc:"compact the entries before this one"`
	After          uint64 `json:"after,omitempty" doc:"continue after this entry: next of the previous response"`
}

// Compacted is the result of a compaction.
type Compacted struct {
	Compacted uint64 `json:"compacted" doc:"number of entries that were compacted"`
	Held      uint64 `json:"held" doc:"number of entries that were kept because of a legal hold"`
	Next      uint64 `json:"next,omitempty" doc:"pass it as after to continue; absent at the end"`
}

// maxCompact is the maximum number of entries that one call reads.
const maxCompact = 1000

// Compact deletes the data that is stored beside entries: the keys of their digests
// (openings), and the bodies that are not lasting. Entries, hashes and digests are kept, so the
// trail still verifies, but a state can no longer be compared with its digest.
var Compact = op.NewCommand(Ops, op.Spec[CompactInput, Compacted]{
	Name:    "compact",
	Summary: "Delete the data stored beside old entries: the keys of state digests and the bodies of read batches.",
	Doc:     "The chain, the tree and all proofs stay valid. Entries under a legal hold are skipped. One call reads 1,000 entries; continue with next.",
	Route:   "POST /v1/audit/compact",
	Access:  op.Holding("audit_compact", op.Administer),
	Example: CompactInput{BeforeSequence: 40},
	Result:  Compacted{Compacted: 31, Held: 1},
	Undo:    op.Final(fault.Reason("what was dropped is gone", "the removed data cannot be restored")),
	Relief:  true,
}, func(tx *op.Tx, in CompactInput) (Compacted, error) {
	holds := activeHolds(tx)
	out := Compacted{}
	from := max(in.After, base(tx).Size)
	end := min(in.BeforeSequence, tx.Head().Sequence+1)
	rows := entries.Open(tx, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, from)})
	defer rows.Close()
	var found []*row
	for n := 0; rows.Next() && rows.Row().Sequence < end; n++ {
		r := rows.Row()
		state.Charge(tx, state.RecordWork)
		if n == maxCompact {
			out.Next = r.Sequence - 1
			break
		}
		switch {
		case !compactable(tx, r):
		case holds.cover(tx, r):
			out.Held++
		default:
			found = append(found, r)
		}
	}
	for _, r := range found {
		r.compact(tx)
	}
	if out.Compacted = uint64(len(found)); out.Compacted > 0 {
		tx.Record(op.Record{
			Action: "audit_compact", Entity: EntityAudit, TargetID: EntityAudit,
			Metadata: []fault.Member{
				{Name: "first", Value: found[0].Sequence},
				{Name: "last", Value: found[len(found)-1].Sequence},
				{Name: "compacted", Value: out.Compacted},
				{Name: "held", Value: out.Held},
			},
		})
	}
	return out, nil
})

// compact deletes the data beside an entry.
func (r *row) compact(tx *op.Tx) {
	r.Opening, r.Compacted = nil, tx.Head().Sequence+1
	entries.PutWithoutHistory(tx.Tx, state.Key(key.Audit, r.Sequence), r)
	reads.Drop(tx.Tx, r.Sequence)
	discardBody(tx, r.Sequence)
}

// compactable reports whether there is data beside an entry that compaction deletes.
func compactable(v state.View, r *row) bool {
	if len(r.Opening) == 0 {
		return reads.Has(v, r.Sequence)
	}
	b, ok := bodies.Get(v, bodyKey(r.Sequence))
	return !ok || !b.Lasting
}
