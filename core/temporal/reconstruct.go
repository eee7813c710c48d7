package temporal

import (
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// ReconstructInput identifies an entity.
type ReconstructInput struct {
	Entity string `json:"entity" op:"path,max=64" doc:"the type of the entity: object, scope, membership, projection, principal, ..."`
	ID     string `json:"id" op:"path,max=512" doc:"the ID of the entity"`
}

// Reconstructed is the state of an entity at one revision.
type Reconstructed struct {
	Entity     string     `json:"entity" doc:"the type of the entity"`
	TargetType string     `json:"target_type,omitempty" doc:"the object type for objects, otherwise the same as entity"`
	TargetID   urn.ID     `json:"target_id" doc:"the ID of the entity"`
	ScopeID    urn.ID     `json:"scope_id,omitempty" doc:"the scope that the entity belonged to"`
	Revision   uint64     `json:"revision" doc:"the revision of the state"`
	TraceID    urn.ID     `json:"trace_id,omitempty" doc:"the audit entry of the change that led to this state"`
	Timestamp  state.Time `json:"timestamp,omitzero" doc:"the time of the revision"`
	Found      bool       `json:"found" doc:"whether the entity existed or had existed by then"`
	Deleted    bool       `json:"deleted" doc:"whether it had been deleted, archived or revoked by then"`
	Version    uint64     `json:"version,omitempty" doc:"the number of changes, if they are counted"`
	State      any        `json:"state,omitempty" doc:"the state, unless the entity was deleted, archived or revoked"`
}

// TableColumns implements op.Listed.
func (Reconstructed) TableColumns() []string {
	return []string{"target_id", "found!", "deleted", "version", "timestamp", "state!"}
}

// Reconstruct returns the state of an entity at one revision.
var Reconstruct = op.NewQuery(Ops, op.Spec[ReconstructInput, Reconstructed]{
	Name:    "reconstruct",
	Summary: "Show the state of any entity at a revision or time.",
	Doc: "Specify the revision or time with the parameter at; without it, the current state is returned. This requires access to the entity now, or the permission audit.read. " +
		"The request itself is recorded in the audit trail.",
	Route:   "GET /v1/temporal/{entity}/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.ValidationFailed, fault.NotFound, fault.DependencyUnavailable},
	Example: ReconstructInput{Entity: op.EntityObject, ID: string(sample.Object)},
	Result:  exampleState,
	Options: []op.Option{op.OnRecords(checkHistory)},
}, func(v *op.View, in ReconstructInput) (Reconstructed, error) {
	t, err := open(v, in.Entity, in.ID)
	if err != nil {
		return Reconstructed{}, err
	}
	t.auditRead(v, "temporal.reconstruct", strconv.FormatUint(v.Revision(), 10))
	return t.asOf(v, v.View), nil
})

// Thing identifies an entity in a list.
type Thing struct {
	Entity string `json:"entity" op:"required,max=64" doc:"the type of the entity"`
	ID     string `json:"id" op:"required,max=512" doc:"the ID of the entity"`
}

// ManyInput identifies several entities.
type ManyInput struct {
	Targets []Thing `json:"targets" op:"required,min=1,max=100" doc:"the entities"`
}

// States contains the requested states, in the order of the request.
type States struct {
	Items []Reconstructed `json:"items" doc:"the states, in the order of the request"`
}

// ReconstructMany returns the states of several entities at one revision.
var ReconstructMany = op.NewQuery(Ops, op.Spec[ManyInput, States]{
	Name:    "reconstruct_many",
	Summary: "Show the states of several entities at one revision or time.",
	Doc:     "Specify the revision or time with the parameter at. All states are of the same revision. If one of the entities is not visible to you, the request fails.",
	Route:   "POST /v1/temporal/reconstruct",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.ValidationFailed, fault.NotFound, fault.DependencyUnavailable},
	Example: ManyInput{Targets: []Thing{{Entity: op.EntityObject, ID: string(sample.Object)}}},
	Result:  States{Items: []Reconstructed{exampleState}},
}, func(v *op.View, in ManyInput) (States, error) {
	var out States
	for _, target := range in.Targets {
		t, err := open(v, target.Entity, target.ID)
		if err != nil {
			return States{}, err
		}
		t.auditRead(v, "temporal.reconstruct_many", strconv.FormatUint(v.Revision(), 10))
		out.Items = append(out.Items, t.asOf(v, v.View))
	}
	return out, nil
})

// HistoryAtInput identifies an entity and several revisions or times.
type HistoryAtInput struct {
	Entity string   `json:"entity" op:"path,max=64" doc:"the type of the entity"`
	ID     string   `json:"id" op:"path,max=512" doc:"the ID of the entity"`
	Times  []string `json:"times" op:"required,min=1,max=100,past" doc:"revisions or times, in any order"`
}

// HistoryAt returns the states of one entity at several revisions.
var HistoryAt = op.NewQuery(Ops, op.Spec[HistoryAtInput, States]{
	Name:    "history_at",
	Summary: "Show the states of one entity at several revisions or times.",
	Route:   "POST /v1/temporal/{entity}/{id}/states",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.ValidationFailed, fault.NotFound, fault.DependencyUnavailable},
	Example: HistoryAtInput{Entity: op.EntityObject, ID: string(sample.Object), Times: []string{"42"}},
	Result:  States{Items: []Reconstructed{exampleState}},
}, func(v *op.View, in HistoryAtInput) (States, error) {
	t, err := open(v, in.Entity, in.ID)
	if err != nil {
		return States{}, err
	}
	t.auditRead(v, "temporal.history_at", strconv.Itoa(len(in.Times))+" moments")
	var out States
	for i, text := range in.Times {
		revision, f := parseRevision(v, text, "/times/"+strconv.Itoa(i), state.ParseTime)
		if f != nil {
			return States{}, f
		}
		at := Reconstructed{Entity: t.entity.Name, TargetID: t.id, Revision: revision}
		if revision > 0 {
			v.AtRevision(revision, func(past state.View) { at = t.asOf(v, past) })
		}
		out.Items = append(out.Items, at)
	}
	return out, nil
})

// open returns an entity whose history the caller may see. The error is the same for a missing and
// for a hidden entity.
func open(v *op.View, entity, id string) (target, error) {
	t, f := find(v.Catalog, entity, id)
	if f != nil {
		return target{}, f
	}
	if _, known := t.entity.Load(v.Now, t.id); !known {
		return target{}, system.MissingTarget(v, "read", t.opTarget())
	}
	if d := t.mayRead(v); !d.Allowed {
		return target{}, t.hidden("read", d)
	}
	return t, personal.CheckPast(v.Now, t.id)
}

// auditRead delays the reply until the audit trail records the read.
func (t target) auditRead(v *op.View, operation, asOf string) {
	v.AuditRead(op.Record{
		Action: "read", Operation: operation, Entity: t.entity.Name, TargetType: t.entity.Name, TargetID: t.id,
		Metadata: []fault.Member{{Name: "as_of", Value: asOf}},
	})
}

// asOf returns the entity as of a view, with the audit entry that led to this state.
func (t target) asOf(v *op.View, past state.View) Reconstructed {
	r := t.stateIn(v, past)
	r.TraceID = t.last(v, past)
	return r
}

// stateIn returns the entity as of a view.
func (t target) stateIn(v *op.View, past state.View) Reconstructed {
	k, found := t.entity.Load(past, t.id)
	r := Reconstructed{
		Entity: t.entity.Name, TargetType: k.Type, TargetID: t.id, ScopeID: k.ScopeID, Revision: past.Revision(),
		Timestamp: audit.TimeAt(v.Now, past.Revision()), Found: found, Deleted: found && k.Ended, Version: k.Version,
	}
	if found && !k.Ended {
		r.State = k.State
		if t.entity.Redact != nil {
			r.State = t.entity.Redact(v, t.id, k.State)
		}
	}
	return r
}

var exampleState = Reconstructed{
	Entity: op.EntityObject, TargetType: "note", TargetID: sample.Object, Revision: 42, Timestamp: sample.Time,
	Found: true, Version: 1, State: map[string]string{"owner_id": "alice"},
}
