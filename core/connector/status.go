package connector

import (
	"cmp"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// The statuses of an active connector. The first that applies is shown.
const (
	Hidden  = "hidden"
	Silent  = "silent"
	Behind  = "behind"
	Flowing = "flowing"
	Idle    = "idle"
)

const (
	// answerTime is allowed for a heartbeat and its log entry, before the partner counts as silent.
	answerTime  = 2 * state.Second
	behindAfter = 5 * state.Second
	flowingFor  = state.Minute
)

// Status describes how a connector works at the moment.
type Status struct {
	State             string       `json:"state" doc:"invited, pending, active, suspended, rejected or revoked"`
	Status            string       `json:"status" doc:"for an active connector hidden, silent, behind, flowing or idle; otherwise the state"`
	SuspendedBy       *SuspendedBy `json:"suspended_by,omitempty" doc:"the sides that have suspended it"`
	LeaseLeft         uint64       `json:"lease_seconds_left,omitempty" doc:"seconds until the imports are hidden, unless the partner answers"`
	AnsweredAt        state.Time   `json:"answered_at,omitzero" doc:"when the partner last answered a heartbeat"`
	Backlog           uint64       `json:"backlog,omitempty" doc:"the changes that have no receipt yet, without those that a comparison has yet to find"`
	BacklogAge        uint64       `json:"backlog_age_seconds,omitempty" doc:"the age of the oldest of them"`
	FilesWaiting      uint64       `json:"files_waiting,omitempty" doc:"the files in the backlog whose bytes the partner does not have yet"`
	UnconfirmedPurges uint64       `json:"unconfirmed_purges,omitempty" doc:"the objects that you have purged, and whose purge the partner has not confirmed"`
	Comparing         bool         `json:"comparing,omitempty" doc:"whether the objects of both sides are being compared"`
	Dropped           Counts       `json:"dropped,omitempty" doc:"how often an object in the outgoing scope was not sent, by reason, since the last comparison began"`
	Sent              *Direction   `json:"sent,omitempty" doc:"the items of this side"`
	Received          *Direction   `json:"received,omitempty" doc:"the items of the partner"`
	LastError         string       `json:"last_error,omitempty" doc:"why the last request to the partner failed; it is repeated"`
	Problem           *Problem     `json:"problem,omitempty" doc:"the refusal after which nothing is sent until connector.retry"`
	Lost              Losses       `json:"lost,omitzero" doc:"what restores have lost"`
	Ended             *Ending      `json:"ended,omitempty" doc:"how it ended"`
	Purged            *Purged      `json:"purged,omitempty" doc:"the sides that have destroyed their copies"`
	Purge             string       `json:"purge,omitempty" doc:"after a revocation, confirmed or unconfirmed: whether the partner has stated that it destroyed its copies"`
}

// SuspendedBy is a suspension in replies.
type SuspendedBy struct {
	Sides
	Reason       string `json:"reason" doc:"operator, policy, evidence, organization or restored; the reason of this side if both have suspended"`
	RemoteReason string `json:"remote_reason,omitempty" doc:"the reason of the partner"`
}

// Direction is the progress of one direction in replies.
type Direction struct {
	wire.Mark
	ReceiptAt state.Time `json:"receipt_at,omitzero" doc:"the time of the last receipt"`
	Outcomes  Counts     `json:"outcomes,omitempty" doc:"the numbers of items by outcome"`
}

// Ending is the end of a connector in replies.
type Ending struct {
	At     state.Time `json:"at" doc:"when it ended here"`
	Side   string     `json:"side" doc:"the side that ended it: local or remote"`
	Reason string     `json:"reason" doc:"operator, policy, organization, restored, or copied in a copy of the cluster"`
}

// Status returns the status of the connector. The progress is volatile, so it is absent for the past.
func (c *Row) Status(v *op.View, p Progress) Status {
	s := Status{State: c.State, Status: c.State, Lost: c.Lost}
	if by := c.SuspendedBy; by != (Suspension{}) && !c.Ended() {
		s.SuspendedBy = &SuspendedBy{Sides: Sides{by.Local != "", by.Remote != ""}, Reason: cmp.Or(by.Local, by.Remote), RemoteReason: by.Remote}
	}
	if c.Ended() {
		s.Ended, s.Purged = &Ending{c.End.At, c.End.Side, c.End.Reason}, &c.End.Purged
	}
	if c.State == Revoked && c.Paired() {
		s.Purge = "unconfirmed"
		if c.End.Purged.Remote {
			s.Purge = "confirmed"
		}
	}
	if v.Past() {
		return s
	}
	f := FlowOf(v, c.ID)
	s.LastError, s.Problem, s.AnsweredAt = p.Error, f.Problem, f.AnsweredAt
	if c.InForce != "" {
		s.Dropped = f.Out.Dropped
		s.Sent, s.Received = &Direction{f.Out.Last, f.Out.ReceiptAt, f.Out.Outcomes}, &Direction{f.In.Last, f.In.ReceiptAt, f.In.Outcomes}
	}

	if !c.End.Purged.Remote {
		s.UnconfirmedPurges = f.Out.Purges
	}

	if c.State == Active {
		s.observe(v, c, f, p)
	}
	return s
}

// observe adds the status of an active connector.
func (s *Status) observe(v *op.View, c *Row, f *Flow, p Progress) {
	oldest := cmp.Or(p.Since, v.Time)
	s.Backlog, s.Comparing = p.Waiting, f.Out.Comparing
	if b := f.Out.InFlight; b != nil {
		s.Backlog, oldest = s.Backlog+b.Items, min(oldest, b.At)
	}

	if s.FilesWaiting = f.Out.Files; s.FilesWaiting > 0 {
		s.Backlog += s.FilesWaiting
		oldest = min(oldest, f.Out.FilesSince)
	}

	s.BacklogAge = uint64(max(v.Time-oldest, 0) / state.Second)
	until := tenancy.LeaseOf(v, c.IncomingScopeID)
	scope, _ := tenancy.Find(v, c.IncomingScopeID)
	terms := c.Terms(v)
	hasImports := len(terms.Receive.Types) > 0 || f.In.Imports > 0
	if hasImports && (scope.Hidden || (until != 0 && until <= v.Time)) {
		s.Status = Hidden
		return
	}
	s.LeaseLeft = uint64(max(until-v.Time, 0) / state.Second)
	switch {
	case v.Time-max(f.AnsweredAt, f.ActiveAt) > state.Time(terms.LeaseSeconds)*state.Second/3+answerTime:
		s.Status = Silent
	case v.Time-oldest > behindAfter:
		s.Status = Behind
	case v.Time-max(f.Out.ReceiptAt, f.In.ReceiptAt) < flowingFor:
		s.Status = Flowing
	default:
		s.Status = Idle
	}
}
