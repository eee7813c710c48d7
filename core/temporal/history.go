package temporal

import (
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// HistoryInput identifies an entity.
type HistoryInput struct {
	Entity  string `json:"entity" op:"path,max=64" doc:"the type of the entity"`
	ID      string `json:"id" op:"path,max=512" doc:"the ID of the entity"`
	Order   string `json:"order,omitempty" op:"query,enum=sequence|-sequence" doc:"the order; default sequence, oldest first"`
	Sharing bool   `json:"sharing,omitempty" op:"query" doc:"for an object, also list the changes of its shares and of the members of their scopes"`
	op.Paging
}

// Change is one change of an entity, with its state after the change.
type Change struct {
	Sequence   uint64 `json:"sequence" doc:"the sequence number of the audit entry"`
	Action     string `json:"action" doc:"the action"`
	Operation  string `json:"operation" doc:"the operation that made the change"`
	ActorID    urn.ID `json:"actor_id" doc:"the principal that made the change"`
	ReversedBy urn.ID `json:"reversed_by,omitempty" doc:"the rollback that undid the change, if any"`
	Reconstructed
}

// Columns implements op.Tabular.
func (Change) Columns() []string { return []string{"timestamp", "actor_id", "action", "target_id"} }

// TableColumns implements op.Listed.
func (Change) TableColumns() []string {
	return []string{"timestamp", "actor_name!", "action!", "target_id!", "version?", "reversed_by?", "trace_id"}
}

// History lists the changes of an entity with the resulting states.
var History = op.NewQuery(Ops, op.Spec[HistoryInput, op.Page[Change]]{
	Name:    "history",
	Schema:  2,
	Summary: "List the changes of an entity, each with the resulting state.",
	Doc: "If one command changed the entity in several steps, all of them show the state after the command. With sharing, the history of an object contains " +
		"the changes that you may see of its shares, and of the members of the scopes that it was shared into at that time.",
	Route:   "GET /v1/temporal/{entity}/{id}/history",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.ValidationFailed, fault.NotFound, fault.InvalidCursor, fault.DependencyUnavailable},
	Example: HistoryInput{Entity: op.EntityObject, ID: string(sample.Object)},
	Result: op.NewPage([]Change{{
		Sequence: 7, Action: "create", Operation: "object.create", ActorID: "alice", Reconstructed: exampleState,
	}}, ""),
	Validate: func(in *HistoryInput) *fault.Fault { return checkCursor(in.Cursor) },
	Options:  []op.Option{op.OnRecords(checkHistory)},
}, func(v *op.View, in HistoryInput) (op.Page[Change], error) {
	t, err := open(v, in.Entity, in.ID)
	if err != nil {
		return op.Page[Change]{}, err
	}
	t.auditRead(v, "temporal.history", strconv.FormatUint(v.Revision(), 10))
	after, _ := strconv.ParseUint(in.Cursor, 10, 64)
	f := t.entries()
	if in.Sharing && t.entity.Name == op.EntityObject {
		f.Entity = "" // its shares as well
	}
	return audit.PageOf(v, f, after, in.Order == "-sequence", in.Paging, func(e *chain.Entry) (Change, bool) {
		if of, visible := t.changed(v, e); visible && isChange(v.Catalog, e) {
			return of.change(v, e), true
		}
		return Change{}, false
	}), nil
})

// changed returns the entity that an entry is about: t, or one that decides who can see t. It returns
// false if the caller may not see the history of that entity.
func (t target) changed(v *op.View, e *chain.Entry) (of target, visible bool) {
	if e.Entity == t.entity.Name {
		return t, true
	}
	of, f := find(v.Catalog, e.Entity, string(e.TargetID))
	if f != nil {
		return target{}, false
	}
	_, known := of.entity.Load(v.Now, of.id)
	return of, known && of.mayRead(v).Allowed
}

// checkCursor returns a fault unless the text is a valid cursor for lists ordered by sequence.
func checkCursor(cursor string) *fault.Fault {
	if n, err := strconv.ParseUint(cursor, 10, 64); cursor != "" && (err != nil || n == 0 || n > canon.MaxInt) {
		return op.ForeignCursor()
	}
	return nil
}

// entries returns the filter for successful audit entries about the entity.
func (t target) entries() audit.Filter {
	return audit.Filter{Entity: t.entity.Name, TargetID: t.id, Outcome: chain.OK}
}

// isChange reports whether an entry records a change, not a read or a leak.
func isChange(c *op.Catalog, e *chain.Entry) bool {
	switch e.Action {
	case "read", audit.ActionSecretResolve, audit.ActionSecretRead, audit.ActionLeak:
		return false
	}
	o, known := c.Lookup(e.Operation)
	return e.Outcome == chain.OK && !audit.IsDryRun(e) && (!known || o.Kind == op.KindCommand)
}

func (t target) change(v *op.View, e *chain.Entry) Change {
	c := Change{Sequence: e.Sequence, Action: e.Action, Operation: e.Operation, ActorID: e.ActorID}
	// The number of rollbacks that lookback reads is limited. If it is exceeded, ReversedBy stays
	// empty.
	back := lookback{target: t.rollbackTarget(v.Now)}
	if by, _ := back.undoneBy(v, e.Sequence, e.Action); by != nil {
		c.ReversedBy = by.TraceID
	}
	v.AtRevision(e.Revision, func(past state.View) { c.Reconstructed = t.stateIn(v, past) })
	c.TraceID = e.ID
	return c
}

// last returns the latest entry that changed the entity up to a revision, if it is within the range
// that one call searches.
func (t target) last(v *op.View, past state.View) (id urn.ID) {
	then := *v
	then.View = past
	audit.Walk(&then, t.entries(), 0, true, func(e *chain.Entry) bool {
		if isChange(v.Catalog, e) {
			id = e.ID
		}
		return id == ""
	})
	return id
}
