package temporal

import (
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ListInput identifies an entity.
type ListInput struct {
	Target string `json:"target" op:"required,query,max=512" doc:"the ID of the entity"`
	Entity string `json:"entity,omitempty" op:"query,max=64" doc:"the type of the entity; derived from its ID when absent"`
	op.Paging
}

// Rollback is one rollback of one entity.
type Rollback struct {
	TraceID           urn.ID     `json:"trace_id" doc:"the audit entry of the rollback; roll it back to restore the changes"`
	Entity            string     `json:"entity" doc:"the type of the entity"`
	TargetID          urn.ID     `json:"target_id" doc:"the ID of the entity"`
	Revision          uint64     `json:"revision" doc:"the revision of the rollback"`
	BaseRevision      uint64     `json:"base_revision" doc:"the revision whose content was restored; 0 if the entity did not exist"`
	FromSequence      uint64     `json:"from_sequence" doc:"the sequence number of the last audit entry before the range that was rolled back"`
	ToSequence        uint64     `json:"to_sequence" doc:"the sequence number of the last audit entry in the range"`
	RolledBack        urn.ID     `json:"rolled_back_trace_id,omitempty" doc:"the audit entry that the caller selected, if any"`
	Reason            string     `json:"reason,omitempty" doc:"the reason that the caller stated"`
	RolledBackBy      urn.ID     `json:"rolled_back_by" doc:"the principal that made the rollback"`
	RolledBackByActor urn.ID     `json:"rolled_back_by_actor,omitempty" doc:"the agent or impersonator that acted for rolled_back_by, if any"`
	RolledBackAt      state.Time `json:"rolled_back_at" doc:"the time of the rollback"`
	ReversedBy        urn.ID     `json:"reversed_by,omitempty" doc:"the later rollback that undid this one, if any"`
}

// TableColumns implements op.Listed.
func (Rollback) TableColumns() []string {
	return []string{"trace_id", "rolled_back_at!", "rolled_back_by_name!", "reason", "entity", "target_id", "reversed_by?"}
}

// List returns the rollbacks of an entity, newest first.
var List = op.NewQuery(Rollbacks, op.Spec[ListInput, op.Page[Rollback]]{
	Name:    "list",
	Summary: "List the rollbacks of an entity, newest first.",
	Route:   "GET /v1/rollbacks",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.ValidationFailed, fault.NotFound, fault.InvalidCursor, fault.LimitExceeded},
	Example: ListInput{Target: string(sample.Object)},
	Result: op.NewPage([]Rollback{{
		TraceID: exampleRollback, Entity: op.EntityObject, TargetID: sample.Object, Revision: 15, BaseRevision: 12, FromSequence: 6, ToSequence: 7,
		RolledBack: exampleEntry, Reason: "a mistake", RolledBackBy: "alice", RolledBackAt: sample.Time,
	}}, ""),
	Validate: func(in *ListInput) *fault.Fault { return checkCursor(in.Cursor) },
	Options:  []op.Option{op.OnRecords(checkHistory)},
}, func(v *op.View, in ListInput) (op.Page[Rollback], error) {
	t, err := open(v, in.Entity, in.Target)
	if err != nil {
		return op.Page[Rollback]{}, err
	}
	t = t.rollbackTarget(v.Now)
	upto := uint64(newestEntry)
	if n, err := strconv.ParseUint(in.Cursor, 10, 64); err == nil {
		upto = n - 1
	}
	back := lookback{target: t}
	page := op.EagerBuilder[Rollback]{Paging: in.Paging}
	for r := range t.reversals(v, upto) {
		by, f := back.undoneBy(v, r.Sequence, "rollback")
		if f != nil {
			return op.Page[Rollback]{}, f
		}
		if !page.Add(r.shown(by), true, op.CursorOf(r.Sequence)) {
			break
		}
	}
	return page.Page(), nil
})

func (r *reversal) shown(by *reversal) Rollback {
	s := Rollback{
		TraceID: r.TraceID, Entity: r.Entity, TargetID: r.ID, Revision: r.Revision, BaseRevision: r.Base,
		FromSequence: r.From, ToSequence: r.Sequence - 1, RolledBack: r.Of, Reason: r.Reason, RolledBackAt: r.At,
		RolledBackBy: r.By, RolledBackByActor: r.ByActor,
	}
	if by != nil {
		s.ReversedBy = by.TraceID
	}
	return s
}
