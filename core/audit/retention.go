package audit

import (
	"cmp"
	"time"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// RetentionPolicy defines the age from which entries can be pruned. It prunes
// nothing by itself.
type RetentionPolicy struct {
	PruneAfterDays uint64     `cbor:"1,keyasint,omitempty" json:"prune_after_days" doc:"minimum age of entries that can be removed, in days; with 0 no entries can be removed"`
	SetAt          state.Time `cbor:"2,keyasint" json:"set_at,omitzero" doc:"time of the last change"`
	SetBy          string     `cbor:"3,keyasint" json:"set_by,omitempty" doc:"the principal that made the last change"`
}

var retentions = state.SingleRow[RetentionPolicy](key.AuditRetention)

// retention returns the policy in force, or the zero policy if none was set.
func retention(v state.View) RetentionPolicy {
	return *state.OrZero(retentions.Find(v))
}

// olderThan returns the last entry that has reached an age.
func olderThan(v state.View, now state.Time, days uint64) uint64 {
	if state.Time(days) > now/state.Day {
		return base(v).Size
	}
	state.Charge(v, 32*state.RecordWork) // a binary search in the trail
	return Before(v, now-state.Time(days)*state.Day+1)
}

// Expired returns the last entry that is older than an age, and that the retention policy, if there is one, does not keep.
func Expired(v state.View, now state.Time, age time.Duration) uint64 {
	last := Before(v, now-min(now, state.Time(age.Microseconds())))
	switch policy := retention(v); {
	case policy.PruneAfterDays > 0:
		return min(last, olderThan(v, now, policy.PruneAfterDays))
	case policy.SetAt != 0:
		return 0
	}
	return last
}

// GetRetentionInput is empty: there is one policy.
type GetRetentionInput struct{}

// GetRetention returns the retention policy.
var GetRetention = op.NewQuery(Ops, op.Spec[GetRetentionInput, RetentionPolicy]{
	Name:    "retention",
	Summary: "Show the minimum age of audit entries that can be removed.",
	Route:   "GET /v1/audit/retention",
	Access:  op.Holding("read", op.ReadAudit),
	Result:  RetentionPolicy{PruneAfterDays: 3650, SetAt: sample.Time, SetBy: "alice"},
}, func(v *op.View, _ GetRetentionInput) (RetentionPolicy, error) { return retention(v), nil })

// SetRetentionInput is the new policy.
type SetRetentionInput struct {
	PruneAfterDays uint64 `json:"prune_after_days" op:"required,max=36500" doc:"minimum age of entries that can be removed, in days; with 0 no entries can be removed"`
}

// SetRetention sets the retention policy. Setting the same policy again has no effect.
var SetRetention = op.NewCommand(Ops, op.Spec[SetRetentionInput, RetentionPolicy]{
	Name:    "set_retention",
	Summary: "Set the minimum age of audit entries that can be removed.",
	Doc:     "Entries are removed by audit.prune, and by nodes that run with --audit-keep. Both obey the policy, and 0 keeps all entries. audit.prune needs a policy.",
	Route:   "PUT /v1/audit/retention",
	Access:  op.Holding("audit_retention", op.Administer),
	Example: SetRetentionInput{PruneAfterDays: 3650},
	Result:  RetentionPolicy{PruneAfterDays: 3650, SetAt: sample.Time, SetBy: "alice"},
	Undo:    op.Final(fault.Reason("set the former policy again; what was pruned does not come back", "set the previous policy again; pruned entries cannot be restored")),
}, func(tx *op.Tx, in SetRetentionInput) (RetentionPolicy, error) {
	old := retention(tx)
	if old.SetAt != 0 && old.PruneAfterDays == in.PruneAfterDays {
		return old, nil
	}
	p := RetentionPolicy{PruneAfterDays: in.PruneAfterDays, SetAt: tx.Time(), SetBy: string(tx.Caller.ID)}
	retentions.Put(tx.Tx, &p)
	r := op.Record{Action: "audit_retention", Entity: EntityAudit, TargetID: EntityAudit, After: &p}
	if old.SetAt != 0 {
		r.Before = &old
	}
	tx.Record(r)
	return p, nil
})

// EstimateInput describes a policy to estimate.
type EstimateInput struct {
	PruneAfterDays   uint64 `json:"prune_after_days,omitempty" op:"query,max=36500" doc:"age for the estimate of removed entries, in days; the age in the retention policy if absent"`
	CompactAfterDays uint64 `json:"compact_after_days,omitempty" op:"query,max=36500" doc:"age for the estimate of compacted entries, in days; all entries if absent"`
	After            uint64 `json:"after,omitempty" op:"query" doc:"continue after this entry: counted_to of the previous response"`
}

// Estimate is the expected effect of compaction and pruning.
type Estimate struct {
	Prune     uint64 `json:"prune" doc:"number of entries that would be removed, after they are exported and covered by a checkpoint"`
	Compact   uint64 `json:"compact" doc:"number of entries up to counted_to that would be compacted"`
	Held      uint64 `json:"held" doc:"number of entries up to counted_to that a legal hold protects from compaction"`
	CountedTo uint64 `json:"counted_to" doc:"the last entry that was read"`
	Complete  bool   `json:"complete" doc:"whether all entries were read; if not, repeat the request with after, and add the values of compact and held"`
}

// EstimateQuery estimates the effect of compaction and pruning without running them.
var EstimateQuery = op.NewQuery(Ops, op.Spec[EstimateInput, Estimate]{
	Name:    "estimate",
	Summary: "Estimate how many entries compaction and pruning would affect.",
	Doc:     "The numbers are exact. One request reads 20,000 entries. Pruning stops at the first entry under a legal hold.",
	Route:   "GET /v1/audit/estimate",
	Access:  op.Holding("read", op.Administer),
	Faults:  []fault.Code{fault.MalformedRequest},
	Example: EstimateInput{PruneAfterDays: 3650},
	Result:  Estimate{Prune: 256, Compact: 31, CountedTo: 300, Complete: true},
}, func(v *op.View, in EstimateInput) (Estimate, error) {
	t := open(v)
	all := activeHolds(v)
	days := cmp.Or(in.PruneAfterDays, retention(v).PruneAfterDays)
	out := Estimate{CountedTo: max(in.After, t.base), Complete: true}
	if old := min(olderThan(v.Now, v.At, days), t.size); days > 0 && old > t.base {
		var free uint64
		free, out.Complete = t.beforeHolds(all, old)
		out.Prune = max(min(free, wholeTiles(t.size)), t.base) - t.base
	}
	end := min(olderThan(v.Now, v.At, in.CompactAfterDays), t.size)
	rows := entries.Open(v.Now, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, out.CountedTo)})
	defer rows.Close()
	for n := 0; rows.Next() && rows.Row().Sequence <= end; n++ {
		if n == maxCount {
			out.Complete = false
			break
		}
		r := rows.Row()
		out.CountedTo = r.Sequence
		if !compactable(v.Now, r) {
			continue
		}
		if all.cover(v, r) {
			out.Held++
		} else {
			out.Compact++
		}
	}
	return out, nil
})

// beforeHolds returns the last entry before the first one under a hold, and whether all
// entries up to last were checked.
func (t *trail) beforeHolds(all holds, last uint64) (free uint64, known bool) {
	free, known = last, true
	for _, m := range all {
		w := begin(t.v, m, t.base+1, free, false)
		more := true
		for n := 0; n < maxCount && more; n++ {
			var r *row
			if r, more = w.next(); r == nil {
				break
			}
			if passes, _ := m.matches(r, false); passes {
				free, more = r.Sequence-1, false
			}
		}
		if more {
			free, known = w.done(), false
		}
		w.close()
	}
	batches := reads.Scan(t.v.Now, t.base+1)
	defer batches.Close()
	for n := 0; len(all) > 0 && batches.Next() && batches.Row().Sequence <= free; n++ {
		at := batches.Row().Sequence
		if n == maxCount || all.cover(t.v.Now, load(t.v.Now, at)) {
			return at - 1, known && n < maxCount
		}
	}
	return free, known
}
