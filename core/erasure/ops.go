package erasure

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on erasures.
var Ops = &op.Set{Noun: Entity, Group: "Compliance", Short: "Erase a person or an organization", Doc: "An erasure permanently removes the data " +
	"of a principal or of a revoked organization. History and audit trail stay valid, and a certificate proves the result."}

// wait is how long users can cancel their own request.
const wait = 7 * state.Day

// Erasure is an erasure in outputs.
type Erasure struct {
	Row
	DryRun      bool            `json:"dry_run,omitempty" doc:"whether nothing was changed"`
	Incomplete  bool            `json:"incomplete,omitempty" doc:"in a dry run: whether the store is too large to count everything"`
	Holds       []string        `json:"holds,omitempty" doc:"for cluster administrators, if objects are held: the legal holds that may protect them"`
	WaitingFor  []string        `json:"waiting_for" doc:"what it waits for: starts_at, legal hold, weir keyring rotate, automatic rotation, rotation, deletion of the former keyring, or the IDs of nodes"`
	Remains     []string        `json:"remains" doc:"what an erasure cannot reach"`
	Certificate *wire.Statement `json:"certificate,omitempty" doc:"in erasure.get, once confirmed: the proof for weir audit verify --statement; absent after its audit entry is pruned"`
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
		e.LastError += ": the subject is the only active owner of scopes or organizations; add other owners, or archive them"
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
	case e.HeldObjects > 0:
		out.WaitingFor = []string{"legal hold"}
	case e.Step != StepKeys:
	case keys.RotationOf(v.Now).Last.Began > e.Revision && system.LevelOf(v.Now) >= backups.SinceSweep && keys.Automatic(v.Now):
		out.WaitingFor = []string{"deletion of the former keyring"}
	case keys.RotationOf(v.Now).Began > e.Revision:
		out.WaitingFor = []string{"rotation"}
	case keys.Automatic(v.Now):
		out.WaitingFor = []string{"automatic rotation"}
	default:
		out.WaitingFor = []string{"weir keyring rotate"}
	}
	if e.HeldObjects > 0 && v.Caller.Holds(op.Administer) {
		s := subjectOf(v.Now, nil, e.SubjectID)
		for h := range audit.HoldsInForce(v.Now) {
			if mayDelay(h, s) {
				out.Holds = append(out.Holds, h.Name)
			}
		}
	}
	return out
}

// mayDelay reports whether a hold can protect an object of a subject. It does not search the objects, so it can be true for other holds too.
func mayDelay(h *audit.Hold, s *personal.Subject) bool {
	switch {
	case h.TargetID+h.ActorID+h.ScopeID == "" || s.Is(h.ActorID) || s.HasObject(h.TargetID):
		return true
	case h.ScopeID != "" && isOrg(s.ID) == s.In(h.ScopeID):
		return true
	}
	return lifecycle.MayKeep(s.View, h, s.HasObject)
}

// CreateInput names the subject of an erasure.
type CreateInput struct {
	SubjectID  urn.ID               `json:"subject_id" op:"required,compared=principal,min=1,max=128" doc:"ID of the principal or of the revoked organization"`
	Reason     string               `json:"reason" op:"required,min=1,max=1024" doc:"for example a ticket number; an administrator's reason is kept permanently, so it must not contain personal data"`
	Successors []identity.Successor `json:"successors,omitempty" op:"max=100" doc:"new owners for the organizations whose only owner the subject is"`
	DryRun     bool                 `json:"dry_run,omitempty" doc:"only count what would be erased"`
	Preview    *Preview             `json:"preview,omitempty" op:"prepared" doc:"the counts of a dry run"`
}

// Destroys implements op.Destructive.
func (CreateInput) Destroys(string) bool { return true }

// isSelf reports whether the caller is the user with an ID, and its credential is not restricted to an organization.
func isSelf(v *op.View, id urn.ID) bool {
	return v.Caller.ID == id && v.Caller.Kind == identity.KindUser && v.Caller.OrgID == ""
}

// A dry run reads about this many rows, for a user and for an administrator.
const (
	previewOwn   = 100_000
	previewAdmin = 2_000_000
)

// Create requests an erasure.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Erasure]{
	Name:    "create",
	Since:   since,
	Summary: "Permanently erase the data of a principal or of a revoked organization.",
	Doc: "A user's own request waits for 7 days, in which it can be cancelled. Objects of an organization are not erased with a member. " +
		"It requires sealed content, and a recent login if you use a session. A repeated request returns the first one.",
	Route:  "POST /v1/erasures",
	Status: 201,
	Access: op.Or(op.Holding("create", op.Administer), "users for themselves", func(v *op.View, in CreateInput) *op.Decision {
		if !isSelf(v, in.SubjectID) {
			return nil
		}
		return &op.Decision{Allowed: true, Visible: true, Level: op.Own}
	}),
	Faults: []fault.Code{
		fault.NotFound, fault.StepUpRequired, fault.InvalidTransition, fault.PreconditionFailed, fault.SoleOwner, fault.MembershipNotActive,
		fault.PrincipalInactive,
	},
	Example: CreateInput{SubjectID: example.SubjectID, Reason: example.Reason},
	Result:  example,
	Undo:    final,
	Cost:    10,
	Alone:   true,
	Explain: (*Erasure).explain,
	Prepare: func(env op.Env, in *CreateInput) (string, error) {
		if !in.DryRun {
			return "", nil
		}
		return "", env.Look(func(v *op.View) {
			if v.Caller.Holds(op.Administer) {
				in.Preview = preview(v, in.SubjectID, previewAdmin)
			} else if isSelf(v, in.SubjectID) && v.Caller.OnBehalfOf() == "" {
				in.Preview = preview(v, in.SubjectID, previewOwn)
			}
		})
	},
}, func(tx *op.Tx, in CreateInput) (none Erasure, _ error) {
	if err := session.StepUp(tx); err != nil {
		return none, err
	}
	if f := objects.RequireSealed(tx); f != nil {
		return none, f
	}
	if !exists(tx, in.SubjectID) {
		return none, op.NotFound()
	}
	earlier, repeated := bySubject.Find(tx, string(in.SubjectID))
	if repeated && earlier.Status != Cancelled && !earlier.Absent && !in.DryRun {
		return earlier.show(tx.View()), nil
	}
	e := &Row{
		SubjectID: in.SubjectID, Status: Running, Step: StepArchive, Reason: in.Reason, Successors: in.Successors,
		RequestedBy: tx.Caller.ID, CreatedAt: tx.Time(), StartsAt: tx.Time(),
	}
	if e.RequestedBy == e.SubjectID {
		e.Step, e.StartsAt = StepWait, tx.Time()+wait
	}
	if err := e.check(tx); err != nil {
		return none, err
	}
	if in.DryRun {
		if in.Preview == nil {
			return none, op.OutdatedBasis()
		}
		e.Counts, e.HeldObjects = in.Preview.Counts, in.Preview.Held
		out := e.show(tx.View())
		out.DryRun, out.Incomplete = true, in.Preview.Incomplete
		return out, nil
	}
	if urn.ContainsToken([]byte(in.Reason)) {
		return none, fault.Invalid("/reason", "must not contain a token or an API key")
	}
	if repeated {
		rows.Delete(tx.Tx, rows.Key(earlier.ID))
	}
	e.ID = tx.NewID(prefix)
	rows.Insert(tx.Tx, e)
	e.record(tx, "create")
	if e.Step == StepWait {
		mail.Notify(tx, e.SubjectID, mail.Erasure, e.ID)
	}
	return e.show(tx.View()), nil
})

func exists(v state.View, subject urn.ID) (found bool) {
	if isOrg(subject) {
		h, ok := tenancy.Find(v, subject)
		return ok && h.ID == subject
	}
	_, found = identity.Find(v, subject)
	return found
}

var foreignSuccessor = fault.Reason("erasure-successor", "each successor must be another active member of the organization")

// check returns the fault that would prevent the archiving. Successors become owners without an offer, so a user can name only members.
func (e *Row) check(tx *op.Tx) error {
	for _, s := range e.Successors {
		state.Charge(tx, 2*state.RecordWork)
		member := func(id urn.ID) bool {
			stay := identity.Orgs(tx).Stay(tx, s.OrgID, id)
			return stay.ID != "" && !stay.Offered
		}
		if s.UsrID == e.SubjectID || e.Step == StepWait && (!member(e.SubjectID) || !member(s.UsrID)) {
			return fault.New(fault.MembershipNotActive, "%s", foreignSuccessor)
		}
	}
	return tx.AttemptOrPreview(true, func() error { return e.end(tx) })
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
	out := e.show(v)
	out.explain()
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
		out := e.show(v)
		out.explain()
		return out, e.visible(v) && (in.Status == "" || in.Status == e.Status)
	}, func(e *Row) op.Cursor { return op.Cursor(e.ID) }), nil
})

var tooLate = fault.Reason("erasure-begun", "the erasure has begun and cannot be cancelled any more")

// Cancel ends an erasure that has not begun.
var Cancel = op.NewCommand(Ops, op.Spec[IDInput, Erasure]{
	Name:    "cancel",
	Since:   since,
	Summary: "Cancel an erasure before its subject is archived.",
	Doc:     "Subjects can cancel only their own requests. Cancelling again changes nothing.",
	Route:   "POST /v1/erasures/{id}/cancel",
	Access:  op.Always(op.Anyone("cancel").InHandler(visibleTo, fault.NotFound), func(*op.View, IDInput) bool { return true }),
	Faults:  []fault.Code{fault.InvalidTransition},
	Example: IDInput{ID: example.ID},
	Result:  example,
	Undo:    op.Final(fault.Reason("erasure-request-again", "request the erasure again")),
	Relief:  true,
}, func(tx *op.Tx, in IDInput) (Erasure, error) {
	e, err := find(tx.View(), "cancel", in.ID)
	switch {
	case err != nil:
		return Erasure{}, err
	case e.Status == Cancelled:
	case e.begun() || e.Restored || e.RequestedBy != tx.Caller.ID && !tx.Caller.Holds(op.Administer):
		return Erasure{}, fault.New(fault.InvalidTransition, "%s", tooLate)
	default:
		e.record(tx, "erasure_cancel")
		e.Status, e.Step, e.CancelledAt, e.LastError, e.After = Cancelled, "", tx.Time(), "", nil
		rows.Put(tx.Tx, e)
	}
	return e.show(tx.View()), nil
})
