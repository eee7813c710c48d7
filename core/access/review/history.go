package review

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// HistoryInput selects a question of access.check and a period.
type HistoryInput struct {
	PrincipalID urn.ID     `json:"principal_id,omitempty" op:"query,id=principal" doc:"the principal; yourself when absent"`
	ObjectID    urn.ID     `json:"object_id,omitempty" op:"query,id=obj" doc:"the object; specify either this or scope_id"`
	ScopeID     urn.ID     `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"the scope; specify either this or object_id"`
	Action      string     `json:"action,omitempty" op:"query,max=64" doc:"the action, as in access.check; default read"`
	Since       state.Time `json:"since,omitzero" op:"query" doc:"the start; when absent, the beginning of the audit trail"`
	Until       state.Time `json:"until,omitzero" op:"query" doc:"the end; when absent, now"`
	op.Paging
}

func (in *HistoryInput) question() access.Question {
	q := access.Question{PrincipalID: in.PrincipalID, Action: cmp.Or(in.Action, "read"), ObjectID: in.ObjectID, ScopeID: in.ScopeID}
	return q
}

func (in *HistoryInput) validate() *fault.Fault {
	q := in.question()
	if f := q.Validate(); f != nil {
		return f
	}
	if _, f := parseMoment(in.Cursor); f != nil {
		return f
	}
	return checkPeriod(in.Since, in.Until)
}

// Values of AccessChange.Reason.
const (
	reasonChanged = "changed"
	reasonExpired = "expired"
)

// AccessChange is an answer of access.check and the moment from which it applied.
type AccessChange struct {
	Revision  uint64     `json:"revision" doc:"the revision of the state"`
	Timestamp state.Time `json:"timestamp" doc:"the time from which the answer applied"`
	access.Verdict
	Cause  *Cause `json:"cause" doc:"the audit entry of the change; null if time passed, or if you may not see the entry"`
	Reason string `json:"reason,omitempty" doc:"changed, or expired if a membership, role, relationship or relation tuple ended by time; absent from the answer at the start"`
}

// Cause is the audit entry of a change.
type Cause struct {
	Sequence uint64 `json:"sequence" doc:"the sequence number of the entry"`
	Action   string `json:"action" doc:"the action"`
	Entity   string `json:"entity" doc:"the kind of the changed record"`
	TargetID urn.ID `json:"target_id" doc:"the changed record"`
	ActorID  urn.ID `json:"actor_id" doc:"the principal that made the change"`
}

// History lists the moments at which an answer of access.check changed.
var History = op.NewQuery(Ops, op.Spec[HistoryInput, op.Page[AccessChange]]{
	Name:    "history",
	Summary: "List the moments at which the answer of access.check changed, oldest first.",
	Doc: "The first item is the answer at the start. You can always ask about yourself, without public access. Asking about others requires cluster administrator rights, " +
		"the permission audit.read, or the admin level on the target; auditors of its organization can ask too, and owners about objects.",
	Route:    "GET /v1/access/history",
	Access:   op.Anyone("access_check"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ValidationFailed, fault.MalformedRequest, fault.InvalidCursor, fault.StateCompacted},
	Example:  HistoryInput{PrincipalID: "bob", ObjectID: sample.Object},
	Result:   op.NewPage([]AccessChange{exampleChange}, ""),
	Validate: func(in *HistoryInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in HistoryInput) (op.Page[AccessChange], error) {
	q := in.question()
	if err := q.Authorize(v); err != nil {
		return op.Page[AccessChange]{}, err
	}
	q.PrincipalID = cmp.Or(q.PrincipalID, v.Caller.ID)
	in.record(v, &q)
	p, f := newPeriod(v, in.Since, in.Until)
	if f != nil {
		return op.Page[AccessChange]{}, f
	}
	start, _ := parseMoment(in.Cursor)
	if neverReached(v, &q, p) {
		q.ObjectID = absentObject
	}
	return in.page(v, q, p, start), nil
})

// absentObject is the ID of an object that does not exist.
const absentObject urn.ID = "obj_00000000000070008000000000000000"

// page returns the changes after a moment; without one, the first item is the answer at the start.
func (in *HistoryInput) page(v *op.View, q access.Question, p period, after moment) op.Page[AccessChange] {
	first := after == moment{}
	if first {
		after = p.start
	}
	decisions := maxDecisions
	t := timeline{v: v, question: q, own: q.PrincipalID == v.Caller.ID, until: p.until, decisions: &decisions, changes: p.changes(v, after.sequence)}
	defer t.changes.Close()
	if !t.own || v.Caller.HoldsAny(op.Administer, op.ReadAudit) { // the public has no access to the past
		t.publicIn = op.AnyScope
	}
	if !t.own {
		t.hidden = access.HiddenScopes(v, q.ObjectID)
	}
	t.begin(after)
	var items []AccessChange
	if first {
		items = append(items, AccessChange{Revision: t.revision, Timestamp: t.at, Verdict: t.answer})
	}
	for len(items) < in.Size() {
		found, ended := t.next()
		if ended {
			return op.NewPage(items, "")
		}
		if !found {
			break
		}
		items = append(items, t.change())
	}
	return op.NewPage(items, t.cursor())
}

// change returns the current answer with its cause.
func (t *timeline) change() AccessChange {
	c := AccessChange{Revision: t.revision, Timestamp: t.at, Verdict: t.answer, Reason: reasonExpired}
	if t.cause == nil {
		c.Revision = audit.RevisionAt(t.v.Now, t.at)
		return c
	}
	c.Reason = reasonChanged
	if t.changes.Visible(t.cause.Sequence) {
		c.Cause = &Cause{t.cause.Sequence, t.cause.Action, t.cause.Entity, t.cause.TargetID, t.cause.ActorID}
	}
	return c
}

// record adds a question about another principal to the audit trail.
func (in *HistoryInput) record(v *op.View, q *access.Question) {
	if q.PrincipalID == v.Caller.ID {
		return
	}
	r := op.Record{
		Action: "access_check", Entity: op.EntityObject, TargetType: op.EntityObject, TargetID: q.ObjectID,
		Metadata: []fault.Member{
			{Name: "principal_id", Value: string(q.PrincipalID)}, {Name: "asked_action", Value: q.Action}, {Name: "as_of", Value: strconv.FormatUint(v.Revision(), 10)},
		},
	}
	if q.ScopeID != "" {
		r.Entity, r.TargetType, r.TargetID, r.ScopeID = op.EntityScope, op.EntityScope, q.ScopeID, q.ScopeID
	}
	v.AuditRead(r)
}

// cursor encodes a moment.
func (m moment) cursor() op.Cursor {
	return op.Cursor(fmt.Sprintf("%d %d %d", m.revision, m.at, m.sequence))
}

func parseMoment(cursor string) (m moment, f *fault.Fault) {
	if cursor == "" {
		return m, nil
	}
	if _, err := fmt.Sscanf(cursor, "%d %d %d", &m.revision, &m.at, &m.sequence); err != nil || m.revision == 0 {
		return m, op.ForeignCursor()
	}
	return m, nil
}

var exampleChange = AccessChange{
	Revision: 42, Timestamp: sample.Time, Reason: reasonChanged,
	Verdict: access.Verdict{Allowed: true, Level: op.Read, Why: exampleReader.Why},
	Cause:   &Cause{Sequence: 17, Action: "projection", Entity: tenancy.EntityProjection, TargetID: "prj_01890a5d0c1e7000a000000000000006", ActorID: "alice"},
}
