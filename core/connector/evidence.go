package connector

import (
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The kinds of evidence.
const (
	// Fork is two checkpoints with one size and different roots.
	Fork = "fork"
	// NoGrowth is a checkpoint that the partner has repeatedly failed to connect to the stored one.
	NoGrowth = "growth"
	// TwoCommitments is two batches with different contents for one version of an object.
	TwoCommitments = "commitments"
)

// Evidence is a contradiction of the partner, as a file that a third party can check.
type Evidence struct {
	Format      string           `cbor:"-" json:"format" doc:"weir-evidence/1"`
	ConnectorID urn.ID           `cbor:"1,keyasint" json:"connector_id" doc:"the connector"`
	Sequence    uint64           `cbor:"2,keyasint" json:"sequence" doc:"the audit entry that suspended the connector"`
	RecordedAt  state.Time       `cbor:"3,keyasint" json:"recorded_at" doc:"when it was found"`
	Kind        string           `cbor:"4,keyasint" json:"kind" doc:"fork, growth or commitments"`
	LogKey      string           `cbor:"5,keyasint" json:"log_key" doc:"the key that has signed the notes"`
	Notes       []string         `cbor:"6,keyasint,omitempty" json:"notes,omitempty" doc:"the stored checkpoint, and the signed one that contradicts it"`
	Growth      *wire.Growth     `cbor:"7,keyasint,omitempty" json:"growth,omitempty" doc:"the proof that does not lead from the first note to the second"`
	Statements  []wire.Statement `cbor:"8,keyasint,omitempty" json:"statements,omitempty" doc:"the batches with two commitments for one version"`
}

// EvidenceFormat is the format of Evidence.
const EvidenceFormat = "weir-evidence/1"

// Columns implements op.Tabular.
func (Evidence) Columns() []string { return []string{"sequence", "recorded_at", "kind"} }

var evidence = state.NewTable(state.Spec[Evidence]{
	Space:      key.ConnectorEvidence,
	Parts:      func(e *Evidence) []any { return []any{e.ConnectorID, e.Sequence} },
	References: func(e *Evidence, to func(key.Key)) { to(state.Key(key.Connector, e.ConnectorID)) },
})

// AcceptsEvidence reports whether a contradiction would be stored. One is enough until an administrator resumes the connector.
func (c *Row) AcceptsEvidence() bool {
	return !c.Ended() && c.SuspendedBy.Local != wire.ReasonEvidence
}

// KeepEvidence stores a contradiction and suspends the connector.
func (c *Row) KeepEvidence(tx *op.Tx, e Evidence) {
	if c.AcceptsEvidence() {
		e.ConnectorID, e.Sequence, e.RecordedAt, e.LogKey = c.ID, nextEntry(tx), tx.Time(), c.Partner.LogKey
		evidence.Insert(tx.Tx, &e)
		suspend(tx, c, wire.ReasonEvidence)
	}
}

// ContradictInput is a checkpoint of the partner that does not extend the stored one.
type ContradictInput struct {
	ID         urn.ID       `json:"id" op:"required,id=con" doc:"the connector"`
	LogKey     string       `json:"log_key" op:"required" doc:"the key that was pinned"`
	Stored     string       `json:"stored" doc:"the checkpoint that was stored"`
	Checkpoint string       `json:"checkpoint,omitempty" doc:"the contradicting checkpoint, if the partner has signed it"`
	Growth     *wire.Growth `json:"growth,omitempty" doc:"the invalid proof of growth; absent for a fork"`
}

// Contradict suspends a connector whose partner cannot prove that its log only grew.
var Contradict = op.NewCommand(Ops, op.Spec[ContradictInput, op.Nothing]{
	Name:    "contradict",
	Since:   feature.Connectors,
	Summary: "Suspend a connector because the partner's checkpoints contradict each other.",
	Access:  op.Internal("suspend"),
	Faults:  []fault.Code{fault.NotFound},
	Example: ContradictInput{ID: ExampleID, LogKey: exampleIdentity.LogKey, Stored: "…", Checkpoint: "…"},
	Undo:    Stated,
}, func(tx *op.Tx, in ContradictInput) (op.Nothing, error) {
	c, err := FindInternal(tx, in.ID)
	if err != nil || c.Partner.LogKey != in.LogKey {
		return op.Nothing{}, err
	}
	e := Evidence{Kind: NoGrowth, Growth: in.Growth}
	var heads []wire.Head
	for _, note := range []string{in.Stored, in.Checkpoint} {
		if h, f := wire.OpenHead(note, in.LogKey); f == nil {
			e.Notes, heads = append(e.Notes, note), append(heads, h)
		}
	}
	if len(heads) == 2 && heads[0].Size == heads[1].Size && heads[0].Root != heads[1].Root {
		e.Kind, e.Growth = Fork, nil
	}
	c.KeepEvidence(tx, e)
	return op.Nothing{}, nil
})

// ListEvidence lists the contradictions of the partner.
var ListEvidence = op.NewQuery(Ops, op.Spec[PageInput, op.Page[Evidence]]{
	Name:    "evidence",
	Summary: "List the contradictions that have suspended a connector, as files that others can check.",
	Route:   "GET /v1/connectors/{id}/evidence",
	Access:  op.Anyone("read"),
	Faults:  manageFaults(fault.InvalidCursor),
	Example: PageInput{ID: ExampleID},
	Result: op.NewPage([]Evidence{{
		Format: EvidenceFormat, ConnectorID: ExampleID, Sequence: 42, RecordedAt: sample.Time, Kind: Fork, LogKey: exampleIdentity.LogKey, Notes: []string{"…", "…"},
	}}, ""),
}, func(v *op.View, in PageInput) (op.Page[Evidence], error) {
	c, after, err := in.Open(v)
	if err != nil {
		return op.Page[Evidence]{}, err
	}
	rows := evidence.Scan(v, state.Range{Prefix: state.Key(key.ConnectorEvidence, c.ID), After: state.Key(key.ConnectorEvidence, c.ID, after)})
	show := func(e *Evidence) (Evidence, bool) {
		e.Format = EvidenceFormat
		return *e, true
	}
	return op.PageBy(rows, in.Paging, show, func(e *Evidence) op.Cursor { return op.CursorOf(e.Sequence) }), nil
})
