package connector

import (
	"strings"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const actionNotice = "connector_notice"

// Control is a verified control request.
type Control struct {
	// news are the statements that were not handled before.
	news []*wire.Verified
	head wire.Head
	// stored is the used part of the rate after the request.
	stored uint64
	// successor is set if the partner has a new log key.
	successor *successor
}

// Repeated reports whether the request changes nothing.
func (r *Control) Repeated() bool { return len(r.news) == 0 && r.successor == nil }

// CheckControl verifies a control request of the partner, including the bodies of its statements.
func (c *Row) CheckControl(v state.View, now state.Time, in *wire.ControlRequest) (*Control, *fault.Fault) {
	if len(in.Statements) == 0 || len(in.Statements) > wire.MaxStatements || in.Restored != nil && (!in.Restored.Sent.Valid() || !in.Restored.Received.Valid()) {
		return nil, fault.New(fault.MalformedRequest, "a control request has 1 to %d statements, and numbers below 2^53", wire.MaxStatements)
	}
	flow, logKey := FlowOf(v, c.ID), c.Partner.LogKey
	next, f := c.checkSuccession(in.Succession)
	if f != nil {
		return nil, f
	}
	if next != nil {
		logKey, flow.Log, flow.Handled = next.logKey, next.head, min(flow.Handled, next.head.Size)
	}
	r := &Control{successor: next}
	for i := range in.Statements {
		state.Charge(v, statementWork)
		s, f := in.Statements[i].Verify(logKey)
		if f != nil {
			return nil, f
		}
		if i > 0 && (s.Head.Size != r.head.Size || s.Head.Root != r.head.Root) {
			return nil, wire.Invalid(wire.StepGrowth, "the statements have different checkpoints")
		}
		r.head = s.Head
		if s.Sequence <= flow.Handled {
			continue
		}
		if _, f := c.decodeControl(s, logKey); f != nil {
			return nil, f
		}
		r.news, flow.Handled = append(r.news, s), s.Sequence
	}
	f = flow.Log.CheckGrowth(in.Growth, r.head)
	if f != nil && f.Code == fault.StatementInvalid && in.Succession != "" && next == nil {
		return nil, superseded("the log has another history than under this key before, as after a second restore of one backup")
	}
	if f == nil && !r.Repeated() {
		f = r.charge(c, flow, now)
	}
	return r, f
}

// Control statements are stored for good, so a partner can send only so many bytes of them at once, and then in each second.
const (
	controlBurst = 4 << 20
	controlRate  = 1 << 10
	// controlCost is added for the entry and the rows of each statement.
	controlCost = 2 << 10
)

// charge adds the request to the rate of control statements. One that ends the connector always passes.
func (r *Control) charge(c *Row, f *Flow, now state.Time) *fault.Fault {
	used := f.Stored - min(f.Stored, uint64(max(now-f.StoredAt, 0)/state.Second)*controlRate)
	ends := false
	r.stored = used + controlCost
	for _, s := range r.news {
		r.stored += uint64(len(s.Entry)+len(s.Proof)+len(s.Body)) + controlCost
		ends = ends || !c.Ended() && (s.Action == wire.ActionRevoke || s.Action == wire.ActionReject)
	}
	if used <= controlBurst || ends {
		return nil
	}
	return fault.New(fault.RateLimited, "there were too many control statements").With("retry_after", (used-controlBurst)/controlRate+1)
}

// decodeControl returns the body of a control statement; nil for an unknown action.
func (c *Row) decodeControl(s *wire.Verified, logKey string) (wire.Body, *fault.Fault) {
	switch s.Action {
	case wire.ActionIdentity:
		i := &wire.Identity{}
		if f := s.Decode(s.Action, "", i); f != nil || i.LogKey != logKey {
			return nil, wire.Invalid(wire.StepForm, "the identity is invalid, or has another log key than the pinned one")
		}
		return i, nil
	case wire.ActionBatch, wire.ActionReceipt:
		return nil, wire.Invalid(wire.StepForm, "a batch or a receipt is not a control statement")
	}
	body := wire.BodyOf(s.Action)
	if body == nil {
		return nil, nil
	}
	if f := s.Decode(s.Action, c.Link, body); f != nil {
		return nil, f
	}
	if s.Action == wire.ActionPropose {
		if a, f := wire.ParseAgreement(body.(*wire.Approval).Agreement); f != nil || a.Link != c.Link {
			return nil, wire.Invalid(wire.StepForm, "the proposal is not a valid agreement of this connector")
		}
	}
	return body, nil
}

// NoticeInput is a control request of the partner.
type NoticeInput struct {
	ID urn.ID `json:"id" op:"required,id=con" doc:"the connector"`
	wire.ControlRequest
}

// Notice applies control statements of the partner.
var Notice = op.NewCommand(Ops, op.Spec[NoticeInput, op.Nothing]{
	Name:    "notice",
	Since:   feature.Connectors,
	Summary: "Apply control statements of the partner.",
	Access:  op.Internal(actionNotice),
	Faults:  []fault.Code{fault.NotFound, fault.MalformedRequest, fault.StatementInvalid, fault.GrowthMismatch, fault.Superseded, fault.RateLimited},
	Example: NoticeInput{ID: ExampleID, ControlRequest: wire.ControlRequest{Statements: []wire.Statement{ExampleStatement}}},
	Undo:    Stated,
}, func(tx *op.Tx, in NoticeInput) (op.Nothing, error) {
	c, err := FindInternal(tx, in.ID)
	if err != nil {
		return op.Nothing{}, err
	}
	r, f := c.CheckControl(tx, tx.Time(), &in.ControlRequest)
	if f != nil {
		return op.Nothing{}, f
	}
	if r.successor != nil {
		succeed(tx, c, r.successor, in.Restored)
	}
	for _, s := range r.news {
		if err := handle(tx, c, s); err != nil {
			return op.Nothing{}, err
		}
		updateFlow(tx, c.ID, func(f *Flow) { f.Handled = s.Sequence })
	}
	updateFlow(tx, c.ID, func(f *Flow) { f.Log = r.head })
	if !r.Repeated() {
		updateFlow(tx, c.ID, func(f *Flow) { f.Stored, f.StoredAt = r.stored, tx.Time() })
	}
	return op.Nothing{}, nil
})

// handle applies one statement of the partner, and keeps it.
func handle(tx *op.Tx, c *Row, s *wire.Verified) error {
	body, f := c.decodeControl(s, c.Partner.LogKey)
	if f != nil {
		return f
	}

	if c.End.Purged.Remote && s.Action != wire.ActionIdentity {
		return nil // the purge is the last statement of a connector
	}

	switch body := body.(type) {
	case nil:
		return nil
	case *wire.Identity:
		c.setPartner(body)
	case *wire.Approval:
		handleApproval(tx, c, s, body.Agreement)
	case *wire.Restriction:
		dropUnsupported(tx, &body.Terms)
		restrict(tx, c, Remote, &body.Terms)
	case *wire.Transition:
		handleTransition(tx, c, s.Action, body.Known())
	case *wire.Purge:
		handleTransition(tx, c, wire.ActionRevoke, wire.ReasonPolicy) // a restore can have lost the revocation before it
		c.End.Purged.Remote = true
	}

	saveStatement(tx, c, actionNotice, s, fault.Member{Name: "kind", Value: strings.TrimPrefix(s.Action, "connector_")})
	return nil
}

// saveStatement saves the connector after a statement of the partner. The entry has its hash, and the size and root of the partner's log.
func saveStatement(tx *op.Tx, c *Row, action string, s *wire.Verified, facts ...fault.Member) {
	controls.Insert(tx.Tx, &control{ConnectorID: c.ID, Side: Remote, Sequence: nextEntry(tx), Action: s.Action, Partner: &s.Statement})
	c.save(tx, action, append(facts, FactsOf(s)...)...)
}

func handleTransition(tx *op.Tx, c *Row, action, reason string) {
	switch {
	case c.Ended():
	case action == wire.ActionSuspend:
		c.SuspendedBy.Remote = reason
	case action == wire.ActionResume:
		c.SuspendedBy.Remote = ""
	case action == wire.ActionReject && c.InForce == "":
		c.end(tx, Rejected, Remote, reason)
	default:
		c.end(tx, Revoked, Remote, reason)
	}
}

// handleApproval records an approval with a digest, or a proposal with a text.
func handleApproval(tx *op.Tx, c *Row, s *wire.Verified, agreement string) {
	a, ok := c.Agreement(tx, agreement)
	if s.Action == wire.ActionPropose {
		a, ok = c.proposalOf(tx, agreement)
	}
	// A draft has no acceptor, and only its completion waits for approvals.
	ok = ok && (c.InForce != "" || a.Digest == c.awaited())
	if ok && a.Remote == nil && !c.Ended() && (c.InForce != "" || tx.Time() < c.ExpiresAt) {
		a.Remote, a.RemoteEntry = &s.Statement, nextEntry(tx)
		c.keep(tx, a)
	}
}

// proposalOf returns the version that the partner proposes, unless it renames a side.
func (c *Row) proposalOf(v state.View, text string) (*Agreement, bool) {
	stored, agreed := c.Agreement(v, c.InForce)
	next, f := parseAgreement(v, text)
	if !agreed || f != nil {
		return nil, false
	}
	current, f := wire.ParseAgreement(stored.Text)
	if f != nil || next.Version < current.Version || next.Inviter.Name != current.Inviter.Name || next.Acceptor.Name != current.Acceptor.Name {
		return nil, false
	}
	return c.agreementOf(v, text, next, ""), true
}
