package erasure

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on erasures.
var Ops = &op.Set{Noun: Entity, Group: "Compliance", Short: "Erase a person or an organization", Doc: "An erasure permanently removes the data " +
	"of a principal or of a revoked organization. History and audit trail stay valid, and a certificate proves the result."}

// Erasure is an erasure in outputs.
type Erasure struct {
	Row
	DryRun         bool            `json:"dry_run,omitempty" doc:"whether nothing was changed"`
	Incomplete     bool            `json:"incomplete,omitempty" doc:"in a dry run: whether the store is too large to count everything"`
	Cascades       bool            `json:"cascades,omitempty" doc:"in a dry run: whether objects of others refer to an erased one with on_delete cascade, and would be deleted; for users, only those that they can read count"`
	NeedsSuccessor []urn.ID        `json:"needs_successor,omitempty" doc:"in a dry run, and in erasure.get with the last_error sole-owner or after a restore: the first 100 organizations and scopes that need a successor"`
	Holds          []string        `json:"holds,omitempty" doc:"for cluster administrators, if objects or scopes are held: the legal holds that may protect them"`
	WaitingFor     []string        `json:"waiting_for" doc:"what it waits for: starts_at, feature level 12, legal hold, weir keyring rotate, automatic rotation, rotation, deletion of the former keyring, or the IDs of nodes"`
	Remains        []string        `json:"remains" doc:"what an erasure cannot reach"`
	Certificate    *wire.Statement `json:"certificate,omitempty" doc:"in erasure.get, once confirmed: the proof for weir audit verify --statement; absent after its audit entry is pruned"`
}

// Columns implements op.Tabular.
func (Erasure) Columns() []string {
	return []string{"id", "subject_id", "status", "step", "created_at"}
}

// explain adds a sentence to the stored code of the last error.
func (e *Erasure) explain() {
	switch fault.Code(e.LastError) {
	case "":
	case fault.SoleOwner:
		e.LastError += ": the subject is the only active owner of scopes or organizations; an administrator can repeat the request with successors"
	default:
		e.LastError += ": erasure.create with dry_run shows the details"
	}
}

var example = Erasure{
	Row: Row{
		ID: "ers_01890a5d0c1e7000a000000000000001", SubjectID: "usr_01890a5d0c1e7000a00000000000000a", Status: Running, Step: StepArchive,
		Reason: "ticket 17", RequestedBy: "root", CreatedAt: sample.Time, StartsAt: sample.Time,
	},
	WaitingFor: []string{}, Remains: []string{"exports_and_archives", "webhook_deliveries", "older_backups"},
}

// show returns the erasure without the certificate and the nodes, which only a query can add.
func (e *Row) show(v *op.View) Erasure {
	out := Erasure{Row: *e, WaitingFor: []string{}, Remains: e.remains(v.Now)}
	switch {
	case e.Step == StepWait:
		out.WaitingFor = []string{"starts_at"}
	case e.isHeld():
		out.WaitingFor = []string{"legal hold"}
	case e.Step != StepKeys:
	case keys.RotationOf(v.Now).Last.Began > e.Revision && feature.KeyringSweep.Enabled(v.Now) && keys.Automatic(v.Now):
		out.WaitingFor = []string{"deletion of the former keyring"}
	case keys.RotationOf(v.Now).Began > e.Revision:
		out.WaitingFor = []string{"rotation"}
	case keys.Automatic(v.Now):
		out.WaitingFor = []string{"automatic rotation"}
	default:
		out.WaitingFor = []string{"weir keyring rotate"}
	}

	if e.isHeld() && v.Caller.Holds(op.Administer) {
		s := subjectOf(v.Now, v.Time, nil, e.SubjectID)
		for h := range audit.HoldsInForce(v.Now) {
			if e.mayDelay(h, s) {
				out.Holds = append(out.Holds, h.Name)
			}
		}
	}

	return out
}

// describe is show for a query. The output of a command is stored, so it must be the same on released nodes.
func (e *Row) describe(v *op.View) Erasure {
	out := e.show(v)
	out.explain()
	if e.awaitsLevel(v.Now) {
		out.WaitingFor = []string{"feature level 12"}
	}
	return out
}

// IDInput selects an erasure.
type IDInput struct {
	ID urn.ID `json:"id" op:"path,id=ers" doc:"the erasure"`
}

const visibleTo = "cluster administrators, and the subject"

func (e *Row) visible(v *op.View) bool {
	return v.Caller.OrgID == "" && (v.Caller.Holds(op.Administer) || v.Caller.ID == e.SubjectID)
}

func find(v *op.View, action string, id urn.ID) (*Row, error) {
	if e, ok := rows.Find(v.Now, id); ok && e.visible(v) {
		return e, nil
	}
	return nil, op.DeniedAsNotFound(action, op.Target{Entity: Entity, ID: id}, op.Decision{})
}

// Get shows an erasure.
var Get = op.NewQuery(Ops, op.Spec[IDInput, Erasure]{
	Name:    "get",
	Summary: "Show the progress of an erasure, and finally its certificate.",
	Route:   "GET /v1/erasures/{id}",
	Access:  op.Anyone("read").InHandler(visibleTo, fault.NotFound),
	Needs:   []op.Service{op.ServiceOf[witness.Seeds](), op.ServiceOf[keys.Service]()},
	Example: IDInput{ID: example.ID},
	Result:  example,
}, func(v *op.View, in IDInput) (Erasure, error) {
	e, err := find(v, "read", in.ID)
	if err != nil {
		return Erasure{}, err
	}
	out := e.describe(v)
	if fault.Code(e.LastError) == fault.SoleOwner {
		s := e.succession(v.Now, v.Time)
		out.NeedsSuccessor = s.listed()
	} else {
		out.NeedsSuccessor = e.Ownerless(v.Now, v.Time)
	}
	if e.Step == StepKeys && keys.RotationOf(v.Now).Began != 0 && v.Services != nil {
		out.WaitingFor = slices.Concat(keys.Describe(v.Now, op.UseIn[keys.Service](v).Members()).WaitingFor, out.WaitingFor)
	}
	if e.Sequence == 0 || v.Services == nil {
		return out, nil
	}
	p, err := connector.NewKeys(op.UseIn[witness.Seeds](v)).Prover(v.Now)
	if err == nil {
		out.Certificate, _ = p.Statement(e.Sequence)
	}
	return out, err
})

// ListInput selects a page of erasures.
type ListInput struct {
	op.Paging
	Status string `json:"status,omitempty" op:"query,enum=running|erased|confirmed|cancelled" doc:"only erasures with this status"`
}

// List lists erasures.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Erasure]]{
	Name:    "list",
	Summary: "List all erasures if you are a cluster administrator, and otherwise your own.",
	Route:   "GET /v1/erasures",
	Access:  op.Anyone("list"),
	Cursor:  []string{prefix},
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage([]Erasure{example}, ""),
}, func(v *op.View, in ListInput) (op.Page[Erasure], error) {
	all := rows.After(v.Now, urn.ID(in.Cursor))
	if !v.Caller.Holds(op.Administer) {
		all = state.Where(bySubject.Under(v.Now, string(v.Caller.ID)), func(e *Row) bool { return e.ID > urn.ID(in.Cursor) })
	}
	return op.PageBy(all, in.Paging, func(e *Row) (Erasure, bool) {
		return e.describe(v), e.visible(v) && (in.Status == "" || in.Status == e.Status)
	}, func(e *Row) op.Cursor { return op.Cursor(e.ID) }), nil
})

var tooLate = fault.Reason("erasure-begun", "the erasure has begun and cannot be cancelled any more")

// mayCancel reports whether the caller has requested the erasure, or is an administrator other than its subject.
func (e *Row) mayCancel(tx *op.Tx) bool {
	if tx.Caller.ID == e.SubjectID && feature.ScopeErasure.Enabled(tx) {
		return e.isOwnRequest()
	}
	return e.RequestedBy == tx.Caller.ID || tx.Caller.Holds(op.Administer)
}

// Cancel ends an erasure that has not begun.
var Cancel = op.NewCommand(Ops, op.Spec[IDInput, Erasure]{
	Name:    "cancel",
	Since:   feature.Erasures,
	Summary: "Cancel an erasure before its subject is archived.",
	Doc:     "Subjects can cancel only their own requests. Cancelling again changes nothing.",
	Route:   "POST /v1/erasures/{id}/cancel",
	Access:  op.Always(op.Anyone("cancel").InHandler(visibleTo, fault.NotFound), func(*op.View, IDInput) bool { return true }),
	Faults:  []fault.Code{fault.InvalidTransition},
	Example: IDInput{ID: example.ID},
	Result:  example,
	Undo:    op.Final(fault.Reason("erasure-request-again", "request the erasure again")),
	Relief:  true,
	Frozen:  op.ByOperator,
}, func(tx *op.Tx, in IDInput) (Erasure, error) {
	e, err := find(tx.View(), "cancel", in.ID)
	switch {
	case err != nil:
		return Erasure{}, err
	case e.Status == Cancelled:
	case e.begun() || e.Restored || !e.mayCancel(tx):
		return Erasure{}, fault.New(fault.InvalidTransition, "%s", tooLate)
	default:
		e.record(tx, "erasure_cancel")
		e.Status, e.Step, e.CancelledAt, e.LastError, e.After = Cancelled, "", tx.Time(), "", nil
		rows.Put(tx.Tx, e)
	}
	return e.show(tx.View()), nil
})
