// Package reads defines how reads are recorded in the audit trail, and stores the bodies of
// read batches: one audit entry stands for many reads.
package reads

import (
	"slices"

	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on read policies and read batches.
var Ops = &op.Set{Noun: "read", Group: "Compliance", Short: "Choose which reads are audited", Doc: "Reads are recorded in the audit trail before " +
	"the response, shortly after it, or not at all, depending on the read policies."}

// EntityBatch is the entity name of read batches in audit entries.
const EntityBatch = "trace_batch"

// The limits of a batch: the number of different reads, and the number of objects that its lists name.
const (
	Max    = 512
	MaxIDs = 8192
)

// groupBytes is the estimated size of a Reads without its targets.
const groupBytes = 256

// Reads lists the targets that one principal read in one minute with one operation.
type Reads struct {
	Minute         state.Time `json:"minute" op:"required" doc:"the minute of the reads, by the clock of the node that answered"`
	ActorID        urn.ID     `json:"actor_id" op:"required" doc:"the principal that read"`
	ImpersonatorID urn.ID     `json:"impersonator_id,omitempty" doc:"the host that acted on behalf of the actor, with its own key"`
	CredentialID   urn.ID     `json:"credential_id,omitempty" doc:"the API key or session that was used"`
	Action         string     `json:"action" op:"required" doc:"read"`
	Operation      string     `json:"operation" op:"required" doc:"the operation that was called"`
	Entity         string     `json:"entity" op:"required" doc:"kind of the record"`
	TargetType     string     `json:"target_type,omitempty" doc:"type of the targets"`
	Targets        []Target   `json:"targets" op:"required,min=1,max=512" doc:"the targets"`
}

// Target is one target that was read.
type Target struct {
	ID    urn.ID `json:"id,omitempty" doc:"the target; absent for a list"`
	Count uint64 `json:"count" op:"required,min=1" doc:"number of reads"`
	Items uint64 `json:"items,omitempty" doc:"total number of items that the lists returned"`
}

// List names the objects whose content a list returned. In a batch, a node names an object only once a
// minute for the same reader and operation, because many programs repeat the same list.
type List struct {
	Of  uint64   `json:"of" doc:"which of the reads it belongs to, from 0"`
	IDs []urn.ID `json:"ids" op:"required,min=1,max=8192" doc:"the objects; in a batch, without those that an earlier one of the same minute names"`
}

// Batch is the body of an audit entry for a batch, or for a list. The after_digest of the entry
// commits to it.
type Batch struct {
	Sequence uint64 `cbor:"1,keyasint"`
	// ID identifies a batch that is sent again.
	ID urn.ID `cbor:"2,keyasint"`
	// Body is the canonical JSON of a Body.
	Body []byte `cbor:"3,keyasint"`
}

// Body is the content of a batch.
type Body struct {
	Reads []Reads `json:"reads"`
	Lists []List  `json:"lists,omitempty"`
}

var batches = state.NewTable(state.Spec[Batch]{
	Space:      key.AuditReads,
	Key:        func(b *Batch) key.Key { return state.Key(key.AuditReads, b.Sequence) },
	References: func(b *Batch, to func(key.Key)) { to(state.Key(key.Audit, b.Sequence)) },
	Trail:      true,
})

// CommitInput is a batch of reads that a node has answered.
type CommitInput struct {
	Batch  urn.ID   `json:"batch" op:"required,max=64" doc:"random ID; the same if the batch is sent again"`
	After  uint64   `json:"after,omitempty" doc:"an entry that existed before the batch was first sent"`
	Reads  []Reads  `json:"reads" op:"required,min=1,max=512" doc:"the reads"`
	Lists  []List   `json:"lists,omitempty" op:"max=512,schema=3,since=7" doc:"the objects in lists"`
	ByLink []uint64 `json:"by_link,omitempty" op:"max=512,schema=4,since=12" doc:"the positions of the reads that bearers of file links made"`
}

// account returns the account that is charged for the reads at a position.
func (in *CommitInput) account(i int) growth.Account {
	a := growth.Account{Owner: in.Reads[i].ActorID}
	if slices.Contains(in.ByLink, uint64(i)) {
		a.Public = op.Links
	}
	return a
}

// Committed identifies the audit entry of a batch.
type Committed struct {
	Sequence uint64 `json:"sequence" doc:"the audit entry"`
}

// Undo declares that commands that record a read are final.
var Undo = op.Final(fault.Reason("what was read was read", "the caller has already received the data"))

// Commit records a batch of reads as one audit entry. A batch that is sent again because
// its outcome was unknown is recorded only once.
var Commit = op.NewCommand(Ops, op.Spec[CommitInput, Committed]{
	Name:    "commit",
	Schema:  4,
	Summary: "Record a batch of reads in the audit trail.",
	Access:  op.Internal("trace"),
	Faults:  []fault.Code{fault.LimitExceeded},
	Example: CommitInput{Batch: "5e0b", Reads: []Reads{exampleReads}},
	Result:  Committed{Sequence: 42},
	Undo:    Undo,
}, func(tx *op.Tx, in CommitInput) (Committed, error) {
	if sequence, ok := findSent(tx, in.Batch, in.After); ok {
		return Committed{Sequence: sequence}, nil
	}
	kinds, count := uint64(0), uint64(0)
	for i := range in.Reads {
		kinds += uint64(len(in.Reads[i].Targets))
		for _, t := range in.Reads[i].Targets {
			count += t.Count
		}
	}
	if kinds > Max {
		return Committed{}, fault.New(fault.LimitExceeded, "the batch has more than %d different reads", Max)
	}
	state.Charge(tx, len(in.Reads)*state.RecordWork)
	sequence, content := tx.Head().Sequence+1, Body{in.Reads, in.Lists}
	for i := range in.Reads {
		growth.Reads.ChargeAccount(tx.Tx, in.account(i), groupBytes+(len(in.Reads[i].Targets)+len(content.Listed(i)))*growth.IDBytes)
	}
	body, err := Store(tx, Batch{Sequence: sequence, ID: in.Batch}, content)
	if err != nil {
		return Committed{}, err
	}
	tx.Record(op.Record{
		Action: "read", Entity: EntityBatch, TargetID: in.Batch, After: body,
		Metadata: []fault.Member{{Name: "kinds", Value: kinds}, {Name: "reads", Value: count}},
	})
	return Committed{Sequence: sequence}, nil
})

// Store stores the reads that an audit entry stands for. It returns the value to which the entry must
// commit.
func Store(tx *op.Tx, b Batch, content Body) (op.JSON, error) {
	content.Reads = slicesx.Map(content.Reads, func(r Reads) Reads { return r.withPseudonyms(tx.Tx) })
	body, err := op.MarshalCanonical(sortedBody(content))
	if err != nil {
		return nil, err
	}
	b.Body = body
	batches.Insert(tx.Tx, &b)
	return body, nil
}

// withPseudonyms returns a copy without possible e-mail addresses.
func (r Reads) withPseudonyms(tx *state.Tx) Reads {
	r.TargetType = pseudonym.Replace(tx, r.TargetType)
	r.Targets = slices.Clone(r.Targets)
	for i := range r.Targets {
		r.Targets[i].ID = urn.ID(pseudonym.Replace(tx, string(r.Targets[i].ID)))
	}
	return r
}

// findSent returns the audit entry of a batch, searching after a given entry.
func findSent(v state.View, id urn.ID, after uint64) (sequence uint64, found bool) {
	for b := range batches.Scan(v, state.Range{Prefix: state.Key(key.AuditReads), After: state.Key(key.AuditReads, after)}) {
		sequence, found = b.Sequence, b.ID == id
		if found {
			break
		}
	}
	return sequence, found
}

// MinuteOf returns the start of the minute of a time.
func MinuteOf(t state.Time) state.Time { return t - t%state.Minute }

// Find returns the body of a batch. It returns false if the entry is not a batch or its
// body was deleted.
func Find(v state.View, sequence uint64) (*Batch, bool) {
	return batches.Get(v, state.Key(key.AuditReads, sequence))
}

// Drop deletes the body of a batch and its history. It reports whether there was one.
func Drop(tx *state.Tx, sequence uint64) bool {
	k := state.Key(key.AuditReads, sequence)
	if !batches.Has(tx, k) {
		return false
	}
	batches.PutWithoutHistory(tx, k, nil)
	return true
}

// Has reports whether an entry has the body of a batch.
func Has(v state.View, sequence uint64) bool {
	return batches.Has(v, state.Key(key.AuditReads, sequence))
}

// Scan returns the bodies of batches from an entry on.
func Scan(v state.View, from uint64) *state.Rows[Batch] {
	return batches.Open(v, state.Range{Prefix: state.Key(key.AuditReads), After: state.Key(key.AuditReads, max(from, 1)-1)})
}

// Content returns the content of the batch.
func (b *Batch) Content() Body {
	var content Body
	if err := op.Unmarshal(b.Body, &content); err != nil {
		panic(state.Damaged(err))
	}
	return content
}

// Listed returns the objects that the lists among a read returned.
func (b *Body) Listed(read int) []urn.ID {
	l, _ := slicesx.Find(b.Lists, func(l List) bool { return l.Of == uint64(read) })
	return l.IDs
}

var exampleReads = Reads{
	Minute: sample.Time, ActorID: "alice", CredentialID: "pat_01890a5d0c1e7000a000000000000002", Action: "read",
	Operation: "object.get", Entity: "object", TargetType: "note",
	Targets: []Target{{ID: sample.Object, Count: 3}},
}
