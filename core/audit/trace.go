package audit

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/urn"
)

// TraceInput contains the reads and denied requests that a node reports.
type TraceInput struct {
	Traces []Trace      `json:"traces" op:"required,min=1,max=512" doc:"the reads and denied requests, in order"`
	Lists  []reads.List `json:"lists,omitempty" op:"max=512,schema=2,since=7" doc:"the objects in lists, each with the position of its trace"`
	Public []op.Public  `json:"public,omitempty" op:"max=512,schema=3,since=12" doc:"for each trace flag_keys or links if its credential is a public one, and otherwise an empty text"`
}

// account returns the account that is charged for the trace at a position.
func (in *TraceInput) account(i int) growth.Account {
	a := growth.Account{Owner: in.Traces[i].ActorID}
	if i < len(in.Public) {
		a.Public = in.Public[i]
	}
	return a
}

// Trace describes a read or a denied request that did not run as a command.
type Trace struct {
	ActorID        urn.ID `json:"actor_id" op:"required" doc:"the principal that acted"`
	ImpersonatorID urn.ID `json:"impersonator_id,omitempty" doc:"the host that acted on behalf of the actor, with its own key"`
	CredentialID   urn.ID `json:"credential_id,omitempty" doc:"the API key or session that was used"`
	RequestID      string `json:"request_id,omitempty" doc:"ID of the request"`
	Client         string `json:"client,omitempty" doc:"name of the client program, as sent by the caller"`
	TraceScopeID   urn.ID `json:"trace_scope_id,omitempty" doc:"the scope that the request relates to, as sent by the caller"`
	EnvironmentID  urn.ID `json:"environment_id,omitempty" doc:"the environment, as sent by the caller"`
	ParentTraceID  urn.ID `json:"parent_trace_id,omitempty" doc:"the entry that caused the request, as sent by the caller"`
	Action         string `json:"action" op:"required" doc:"read, export or access_check"`
	Operation      string `json:"operation" op:"required" doc:"the operation that was called"`
	Entity         string `json:"entity" op:"required" doc:"kind of the record"`
	TargetType     string `json:"target_type,omitempty" doc:"type of the target"`
	TargetID       urn.ID `json:"target_id,omitempty" doc:"the target"`
	ScopeID        urn.ID `json:"scope_id,omitempty" doc:"scope of the target"`
	Denied         bool   `json:"denied,omitempty" doc:"whether the request was denied"`
	Count          uint64 `json:"count" op:"required,min=1" doc:"number of times it happened"`
	Facts          []Fact `json:"facts,omitempty" doc:"details"`
	// Public is the kind of the credential. It is sent in TraceInput.Public, since only the members of an input have a schema.
	Public op.Public `json:"-"`
}

// Fact is a detail of a trace: a string or a whole number.
type Fact struct {
	Name   string  `json:"name" op:"required" doc:"name of the detail"`
	Text   string  `json:"text,omitempty" doc:"value, if it is a string"`
	Number *uint64 `json:"number,omitempty" doc:"value, if it is a number"`
}

// NewTrace returns the trace of an actor's read or denied request from its record.
func NewTrace(d op.Actor, r op.Record) Trace {
	t := Trace{
		ActorID: d.Caller.Actor(), ImpersonatorID: d.Caller.Host, CredentialID: d.Caller.Credential,
		RequestID: d.RequestID, Client: d.Trace.Client, TraceScopeID: d.Trace.ScopeID, EnvironmentID: d.Trace.EnvironmentID,
		ParentTraceID: d.Trace.ParentID, Action: r.Action, Operation: r.Operation, Entity: r.Entity, TargetType: r.TargetType,
		TargetID: r.TargetID, ScopeID: r.ScopeID, Denied: r.Denied, Count: 1, Public: d.Caller.Public(),
	}
	for _, m := range append(slices.Clip(r.Metadata), impersonationFacts(&d.Caller)...) {
		f := Fact{Name: m.Name}
		switch v := m.Value.(type) {
		case string:
			f.Text = v
		case bool:
			f.Text = strconv.FormatBool(v)
		case uint64:
			f.Number = &v
		case int64:
			f.Number = new(uint64(v))
		}
		t.Facts = append(t.Facts, f)
	}
	if r.Items > 0 {
		t.Facts = append(t.Facts, Fact{Name: "items", Number: &r.Items})
	}
	return t
}

// OnBehalfOf returns the user for whom the actor acted, as an agent or in an impersonation.
func (t *Trace) OnBehalfOf() urn.ID {
	f, _ := slicesx.Find(t.Facts, func(f Fact) bool { return f.Name == op.FactOnBehalfOf })
	return urn.ID(f.Text)
}

// record returns the audit record of the trace.
func (t *Trace) record() op.Record {
	r := op.Record{
		Action: t.Action, Operation: t.Operation, Entity: t.Entity, TargetType: t.TargetType, TargetID: t.TargetID,
		ScopeID: t.ScopeID, Denied: t.Denied,
		By: &op.Actor{
			Caller:    op.Caller{ID: t.ActorID, Host: t.ImpersonatorID, Credential: t.CredentialID},
			RequestID: t.RequestID,
			Trace:     op.Trace{ScopeID: t.TraceScopeID, EnvironmentID: t.EnvironmentID, ParentID: t.ParentTraceID, Client: t.Client},
		},
	}
	for _, f := range t.Facts {
		m := fault.Member{Name: f.Name, Value: f.Text}
		if f.Number != nil {
			m.Value = *f.Number
		}
		if f.Name == op.AllData { // as in the entries of commands
			m.Value = true
		}
		r.Metadata = append(r.Metadata, m)
	}
	if t.Count > 1 {
		r.Metadata = append(r.Metadata, fault.Member{Name: "count", Value: t.Count})
	}
	return r
}

// body returns the body of the audit entry for a list.
func (t *Trace) body(now state.Time, ids []urn.ID) reads.Body {
	return reads.Body{
		Reads: []reads.Reads{{
			Minute: reads.MinuteOf(now), ActorID: t.ActorID, ImpersonatorID: t.ImpersonatorID, CredentialID: t.CredentialID,
			Action: t.Action, Operation: t.Operation, Entity: t.Entity, TargetType: t.TargetType,
			Targets: []reads.Target{{Count: t.Count, Items: uint64(len(ids))}},
		}},
		Lists: []reads.List{{IDs: ids}},
	}
}

// Traced identifies the audit entries of the traces.
type Traced struct {
	First uint64 `json:"first" doc:"the first entry"`
	Last  uint64 `json:"last" doc:"the last entry"`
}

// Commit records the reads and denied requests that nodes report, with their actors. The
// response to a strict read waits for it.
var Commit = op.NewCommand(Ops, op.Spec[TraceInput, Traced]{
	Name:    "trace",
	Schema:  3,
	Summary: "Record reads and denied requests in the audit trail.",
	Access:  op.Internal("trace"),
	Example: TraceInput{Traces: []Trace{{
		ActorID: "alice", Action: "read", Operation: "audit.entries", Entity: EntityAudit, TargetType: EntityAudit, TargetID: EntityAudit, Count: 1,
	}}},
	Result: Traced{First: 42, Last: 42},
	Undo:   reads.Undo,
}, func(tx *op.Tx, in TraceInput) (Traced, error) {
	first := tx.Head().Sequence + 1
	listed := reads.Body{Lists: in.Lists}
	state.Charge(tx, len(in.Traces)*2*state.RecordWork)
	for i := range in.Traces {
		t, sequence := &in.Traces[i], first+uint64(i)
		t.recordExport(tx.Tx, sequence)
		if t.Operation == system.Backup.Name && !t.Denied && t.ActorID != op.System {
			backups.NoteOtherPlace(tx)
		}
		r := t.record()
		if f := share.Use(tx, &r); f != nil {
			return Traced{}, f
		}
		ids := listed.Listed(i)
		growth.Reads.ChargeAccount(tx.Tx, in.account(i), growth.EntryBytes+len(ids)*growth.IDBytes)
		if len(ids) > 0 {
			after, err := reads.Store(tx, reads.Batch{Sequence: sequence}, t.body(tx.Time(), ids))
			if err != nil {
				return Traced{}, err
			}
			r.After = after
		}
		tx.Record(r)
	}
	return Traced{First: first, Last: first + uint64(len(in.Traces)) - 1}, nil
})
