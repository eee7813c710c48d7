package audit

import (
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// exportRecord is a range of entries that was exported in a verifiable format. For each
// start only the longest range is kept.
type exportRecord struct {
	From uint64 `cbor:"1,keyasint"`
	To   uint64 `cbor:"2,keyasint"`
	// Sequence is the audit entry of the export.
	Sequence uint64 `cbor:"3,keyasint"`
}

var exports = state.NewTable(state.Spec[exportRecord]{
	Space: key.AuditExport,
	Parts: func(e *exportRecord) []any { return []any{e.From} },
	Trail: true,
})

// recordExport stores the range of an export. The next entry is the audit entry of the
// export.
func (t *Trace) recordExport(tx *state.Tx, sequence uint64) {
	if t.Operation != exportName || t.Denied {
		return
	}
	e := &exportRecord{Sequence: sequence}
	for _, f := range t.Facts {
		switch {
		case f.Name == factFrom && f.Number != nil:
			e.From = *f.Number
		case f.Name == factTo && f.Number != nil:
			e.To = *f.Number
		case f.Name == factPartial:
			return // exported with a filter or in a format that cannot be verified
		}
	}
	if old, ok := exports.Find(tx, e.From); e.From > 0 && e.To >= e.From && (!ok || old.To < e.To) {
		exports.Put(tx, e)
	}
}

// exportedTo returns the last entry up to which all entries after from were exported.
func exportedTo(v state.View, from, to uint64) uint64 {
	for e := range exports.Under(v) {
		if e.From > from+1 {
			break
		}
		if from = max(from, e.To); from >= to {
			break
		}
	}
	return min(from, to)
}

// PruneInput selects the entries to remove, and proves that an exported copy was verified.
type PruneInput struct {
	To   uint64 `json:"to" op:"required,min=1" doc:"the last entry to remove"`
	Head string `json:"head" op:"required,min=64,max=64" doc:"hash of that entry, as printed by weir audit verify for your exported copy"`
}

// PruneResult is the result of a call of Prune.
type PruneResult struct {
	Removed uint64 `json:"removed" doc:"number of entries that this call removed"`
	Base    uint64 `json:"base" doc:"the last removed entry; the trail starts after it"`
	More    bool   `json:"more" doc:"whether to repeat the same request to remove more"`
	// Stopped is the reason why the remaining entries were kept.
	Stopped string `json:"stopped,omitempty" doc:"reason why the remaining entries were kept: age, checkpoint, tile, export, consumer, hold or parent"`
}

// maxPrune is the maximum number of entries that one call removes. Each one is a key.
const maxPrune = 2048

// maxPruneBodies is the maximum number of bodies that one call removes. Each one is up to three keys.
const maxPruneBodies = 400

// pruneWindow returns the last entry that fits into the write limits of one call.
func pruneWindow(v state.View, from uint64) uint64 {
	end := from + maxPrune
	rows := bodiesAfter(v, from)
	defer rows.Close()
	for n := 1; rows.Next(); n++ {
		if n == maxPruneBodies {
			return min(end, rows.Row().Sequence)
		}
	}
	return end
}

// consumerDays is the age up to which entries are kept for consumers that have not processed them.
const consumerDays = 7

// Prune removes the oldest entries after a copy of them was exported and verified. The
// remaining trail still verifies: the hash of the last removed entry and all tiles of the
// tree are kept. Entries under a legal hold stay, and so do entries that a remaining entry
// names as its parent.
var Prune = op.NewCommand(Ops, op.Spec[PruneInput, PruneResult]{
	Name:    "prune",
	Summary: "Remove the oldest audit entries after they were exported and verified.",
	Doc: "This requires a retention policy, a signed checkpoint that covers the entries, ndjson exports of all of them, and the hash of " +
		"the last one, which weir audit verify prints for the exported copy. One call removes at most 2,048 entries; repeat it while more is " +
		"true.",
	Route:   "POST /v1/audit/prune",
	Access:  op.Holding("audit_prune", op.Administer),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.LegalHold, fault.TraceIntegrity},
	Example: PruneInput{To: 256, Head: strings.Repeat("5e", 32)},
	Result:  PruneResult{Removed: 256, Base: 256},
	Undo:    op.Final(fault.Reason("what was removed is gone; look into the exported copy", "pruned entries cannot be restored; read them in the exported copy")),
	Relief:  true,
}, func(tx *op.Tx, in PruneInput) (PruneResult, error) {
	before := base(tx)
	out := PruneResult{Base: before.Size}
	if in.To <= before.Size {
		return out, nil
	}

	if in.To > tx.Head().Sequence || chain.Hex(chain.Hash(load(tx, in.To).Entry)) != in.Head {
		return out, fault.New(fault.TraceIntegrity, "head is not the hash of this entry; verify your copy again")
	}

	if wholeTiles(tx.Head().Sequence) <= before.Size {
		out.Stopped = stopTile
		return out, nil
	}

	cut, bound, stopped := prunable(tx, before.Size, in.To)
	if cut == before.Size {
		return out, refusePrune(stopped)
	}

	last := load(tx, cut)
	state.Charge(tx, int(cut-before.Size)*state.RecordWork)
	for n := before.Size + 1; n <= cut; n++ {
		discardBody(tx, n)
		entries.PutWithoutHistory(tx.Tx, state.Key(key.Audit, n), nil)
		reads.Drop(tx.Tx, n)
	}

	prunedBases.Put(tx.Tx, &prunedBase{
		Size: cut, Hash: chain.Hash(last.Entry), Revision: last.Revision, Timestamp: chain.Text(last.Entry, "timestamp"),
		Sequence: tx.Head().Sequence + 1,
	})

	out.Removed, out.Base, out.Stopped = cut-before.Size, cut, stopped
	if cut < bound && feature.PruneContinuation.Enabled(tx) {
		out.Stopped = ""
	}

	out.More = out.Stopped == "" && in.To > cut
	tx.Record(op.Record{
		Action: "audit_prune", Entity: EntityAudit, TargetID: EntityAudit,
		Metadata: []fault.Member{{Name: "first", Value: before.Size + 1}, {Name: "last", Value: cut}, {Name: "head", Value: chain.Hex(chain.Hash(last.Entry))}},
	})

	return out, nil
})

// The reasons why entries are not pruned.
const (
	stopPolicy     = "policy"
	stopAge        = "age"
	stopCheckpoint = "checkpoint"
	stopTile       = "tile"
	stopExport     = "export"
	stopConsumer   = "consumer"
	stopHold       = "hold"
	stopParent     = "parent"
)

func refusePrune(stopped string) *fault.Fault {
	why := ""
	switch stopped {
	case stopHold:
		return fault.New(fault.LegalHold, "the entries are under a legal hold; release it first")
	case stopPolicy:
		why = "there is no retention policy that allows removal; set one with audit.set_retention"
	case stopAge:
		why = "the entries are newer than the retention policy allows"
	case stopCheckpoint:
		why = "no signed checkpoint covers these entries yet; try again later"
	case stopTile:
		why = "the tree tile of these entries is not complete yet; try again later"
	case stopExport:
		why = "the entries were not exported; export them as ndjson from the beginning of the trail, and verify the copy"
	case stopConsumer:
		why = "a webhook has not processed these entries yet; let it catch up or archive it, or wait until they are 7 days old"
	case stopParent:
		why = "a newer entry names one of these entries as its parent"
	}
	return fault.New(fault.PreconditionFailed, "%s", why).With("stopped", stopped)
}

// wholeTiles returns how many of the first n entries are in complete tiles. Their hashes
// can be read without the entries.
func wholeTiles(n uint64) uint64 { return n - n%tileWidth }

// prunable returns the last entry that one call can remove, the last one that further calls
// may remove, and the reason why the rest of the range is kept.
func prunable(tx *op.Tx, from, to uint64) (cut, bound uint64, stopped string) {
	limit := func(n uint64, why string) {
		if n < to {
			to, stopped = max(n, from), why
		}
	}
	policy := retention(tx)
	switch {
	case policy.PruneAfterDays > 0:
		limit(olderThan(tx, tx.Time(), policy.PruneAfterDays), stopAge)
	case policy.SetAt != 0 || tx.Caller.ID != op.System: // until a policy is set, the setting audit-keep of a node replaces it
		return from, from, stopPolicy
	}
	signed := state.OrZero(newest(tx, tx.Head().Sequence)).Size
	limit(signed, stopCheckpoint)
	limit(wholeTiles(tx.Head().Sequence), stopTile)
	limit(exportedTo(tx, from, to), stopExport)
	for consumer := range op.Declared[op.Consumer](tx) {
		if processed, reading := consumer(tx); reading {
			limit(max(processed, olderThan(tx, tx.Time(), consumerDays)), stopConsumer)
		}
	}
	window := pruneWindow(tx, from)
	end := min(to, window)
	if all := activeHolds(tx); len(all) > 0 {
		rows := entries.Open(tx, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, from)})
		defer rows.Close()
		for rows.Next() && rows.Row().Sequence <= end {
			if all.cover(tx, rows.Row()) {
				limit(rows.Row().Sequence-1, stopHold)
				break
			}
		}
		end = min(end, to)
	}
	causes, end := parentLinks(tx, from, end)
	if end == from {
		limit(end, stopParent)
	}
	for end > from {
		free := max(withoutChildren(tx, causes, end), from)
		if free >= end {
			break
		}
		end = free
		if end == from || to <= window {
			limit(end, stopParent)
		}
	}
	return max(end, from), to, stopped
}

// maxLinks is the maximum number of links that one call reads.
const maxLinks = 5000

// parentLinks returns the links whose parents are among the entries from+1..end, in
// ascending order, and the last entry up to which they were read.
func parentLinks(tx *op.Tx, from, end uint64) (causes []*link, upto uint64) {
	links.Scan(tx, state.Range{Prefix: state.Key(key.AuditLink), After: state.Key(key.AuditLink, from+1)})(func(l *link) bool {
		switch {
		case l.Parent > end:
			return false
		case len(causes) == maxLinks:
			end = l.Parent - 1
			return false
		}
		causes = append(causes, l)
		return true
	})
	return causes, end
}

// withoutChildren returns the last entry up to which no entry is the parent of one after
// end.
func withoutChildren(tx *op.Tx, causes []*link, end uint64) uint64 {
	free := end
	for n := end + 1; n <= tx.Head().Sequence && load(tx, n).Revision == load(tx, end).Revision; n++ {
		parent := urn.ID(chain.Text(load(tx, n).Entry, fieldParent))
		if at, ok := SequenceOf(tx, parent); ok && at <= end {
			free = at - 1
			break
		}
	}
	for _, l := range causes {
		if l.Parent > free {
			break
		}
		if l.Child > end {
			return l.Parent - 1
		}
	}
	return free
}
