package wire

import "github.com/weir-store/weir/core/canon"

// The names of the requests.
const (
	CallPair      = "pair"
	CallControl   = "control"
	CallHeartbeat = "heartbeat"
	CallData      = "data"
	CallCompare   = "compare"
	CallChunk     = "chunk"
)

// MaxStatements is the number of statements in one control request.
const MaxStatements = 64

// ControlRequest delivers statements in the order of the sender's log.
type ControlRequest struct {
	Growth     Growth      `json:"growth" doc:"the proof that the log grew"`
	Statements []Statement `json:"statements" doc:"the statements, under one checkpoint"`
	Succession string      `json:"succession,omitempty" doc:"after a restore, the note by which the old log key names the new one"`
	Restored   *Marks      `json:"restored,omitempty" doc:"after a restore, the last items in the backup"`
}

// ControlAnswer confirms statements.
type ControlAnswer struct {
	Handled uint64 `json:"handled"`
	Lost    *Loss  `json:"lost,omitempty"`
}

// Mark is the position of an item in one direction.
type Mark struct {
	Epoch  uint64 `cbor:"1,keyasint" json:"epoch" doc:"the epoch; 0 before the first item"`
	Number uint64 `cbor:"2,keyasint" json:"number" doc:"the number of the item in its epoch"`
}

// Before reports whether m precedes another mark.
func (m Mark) Before(other Mark) bool {
	return m.Epoch < other.Epoch || m.Epoch == other.Epoch && m.Number < other.Number
}

// Valid reports whether the mark is within the limits of the protocol.
func (m Mark) Valid() bool { return max(m.Epoch, m.Number) < canon.MaxInt }

// Marks are the last items of both directions.
type Marks struct {
	Sent     Mark `cbor:"1,keyasint" json:"sent" doc:"the last item that was sent"`
	Received Mark `cbor:"2,keyasint" json:"received" doc:"the last item that was received"`
}

// Loss is the history that one side lost in a restore, as recorded by the other side.
type Loss struct {
	FirstEntry uint64 `cbor:"1,keyasint,omitempty" json:"first_entry,omitempty" doc:"the first lost audit entry"`
	LastEntry  uint64 `cbor:"2,keyasint,omitempty" json:"last_entry,omitempty" doc:"the last lost audit entry that the other side has seen"`
	Sent       *Span  `cbor:"3,keyasint,omitempty" json:"sent,omitempty" doc:"the items that the restored side had sent since its backup"`
	Received   *Span  `cbor:"4,keyasint,omitempty" json:"received,omitempty" doc:"the items that the restored side had received since its backup"`
}

// Valid reports whether the loss is within the limits of the protocol.
func (l *Loss) Valid() bool {
	valid := func(s *Span) bool { return s == nil || s.After.Valid() && s.Upto.Valid() }
	return max(l.FirstEntry, l.LastEntry) <= canon.MaxInt && valid(l.Sent) && valid(l.Received)
}

// Span is a range of items.
type Span struct {
	After Mark `cbor:"1,keyasint" json:"after" doc:"the item before the range"`
	Upto  Mark `cbor:"2,keyasint" json:"upto" doc:"the last item of the range"`
}

// SpanOf returns the items after one mark up to another; nil if there are none.
func SpanOf(after, upto Mark) *Span {
	if !after.Before(upto) || upto.Number == 0 {
		return nil
	}
	return &Span{after, upto}
}

// Approval is the body of an approve statement, with a digest, and of a propose statement, with a text.
type Approval struct {
	Agreement string `json:"agreement"`
}

func (a *Approval) valid() bool { return a.Agreement != "" }

// Restriction is the body of a restrict statement.
type Restriction struct {
	Terms Terms `json:"terms"`
}

func (r *Restriction) valid() bool { return r.Terms.valid() }

// The reasons for a change of the state.
const (
	ReasonOperator     = "operator"
	ReasonPolicy       = "policy"
	ReasonEvidence     = "evidence"
	ReasonOrganization = "organization"
	ReasonRestored     = "restored"
)

// Transition is the body of suspend, resume, reject and revoke statements.
type Transition struct {
	Reason string `json:"reason"`
}

func (*Transition) valid() bool { return true }

// Known returns the reason, or policy for one that this release does not know. A suspension must not fail because of its reason.
func (t *Transition) Known() string {
	switch t.Reason {
	case ReasonOperator, ReasonEvidence, ReasonOrganization, ReasonRestored:
		return t.Reason
	}
	return ReasonPolicy
}

// Purge is the body of a purge statement.
type Purge struct {
	Objects uint64 `json:"objects"`
}

func (p *Purge) valid() bool { return p.Objects <= canon.MaxInt }

// HeartbeatRequest asks for a lease.
type HeartbeatRequest struct {
	Seen         uint64   `json:"seen"`
	Received     Mark     `json:"received"`
	Cosignatures []string `json:"cosignatures"`
}

// HeartbeatAnswer grants a lease if its state is active.
type HeartbeatAnswer struct {
	State           string `json:"state"`
	LeaseSeconds    uint64 `json:"lease_seconds"`
	Received        Mark   `json:"received"`
	Checkpoint      string `json:"checkpoint"`
	Growth          Growth `json:"growth"`
	AgreementDigest string `json:"agreement_digest,omitempty"`
}
