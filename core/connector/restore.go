package connector

import (
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// SuspendRestored makes connectors wait for an administrator, and ends invitations. A restore may have lost a revocation, or the use of
// an invitation.
func SuspendRestored(tx *op.Tx, _ audit.BeginInput) error {
	for _, c := range Open(tx) {
		updateFlow(tx, c.ID, func(f *Flow) {
			f.Restored = &wire.Marks{Sent: f.Out.Last, Received: f.In.Last}
			f.Out.restart(tx)
			f.retry()
		})

		if feature.PartnerRecords.Enabled(tx) && tenancy.LeaseOf(tx, c.IncomingScopeID) > tx.Time() {
			tenancy.SetLease(tx, c.IncomingScopeID, tx.Time()) // the backup may have copies that were purged since
		}

		switch {
		case c.State == Invited:
			endHere(tx, c, "reject", Rejected, wire.ReasonRestored)
		case !c.Ended():
			c.Lost.Local = nil // until the partner reports it
			suspend(tx, c, wire.ReasonRestored)
		}
	}
	return nil
}

// AwaitsSuccession reports whether the partner may not know the log key of this incarnation.
func (c *Row) AwaitsSuccession(v state.View, f *Flow) bool {
	now := system.IncarnationOf(v)
	return c.Incarnation < now && f.Known < now
}

// successor is the log of a restored partner.
type successor struct {
	logKey string
	// head is the part of the old log that the backup contained.
	head wire.Head
}

func superseded(problem string) *fault.Fault {
	return fault.New(fault.Superseded, "%s; ask the partner to compare the six words and to run weir connector repin", problem)
}

// checkSuccession verifies the note by which the pinned log key names the next one. It returns nil if the note is missing or names
// the pinned key.
func (c *Row) checkSuccession(note string) (*successor, *fault.Fault) {
	if lines := strings.SplitN(note, "\n", 4); note == "" || len(lines) == 4 && lines[2] == c.Partner.LogKey {
		return nil, nil
	}
	s, err := chain.OpenSuccession([]byte(note), c.Partner.LogKey)
	if err != nil {
		return nil, superseded("the succession is not signed by the pinned log key")
	}
	log, pinned := wire.Origin(c.Partner.LogKey)
	if nextLog, next := wire.Origin(s.NewKey); nextLog != log || next <= pinned || !wire.IsLogKey(s.NewKey) {
		return nil, superseded("the succession does not name a later incarnation of the pinned log")
	}
	return &successor{logKey: s.NewKey, head: wire.Head{Size: s.Size, Root: s.Root}}, nil
}

// succeed pins the log key of a restored partner, and records what the partner has lost.
func succeed(tx *op.Tx, c *Row, next *successor, restored *wire.Marks) {
	f := FlowOf(tx, c.ID)
	lost := &wire.Loss{}
	if f.Log.Size > next.head.Size {
		lost.FirstEntry, lost.LastEntry = next.head.Size+1, f.Log.Size
	}
	if restored != nil {
		lost.Sent, lost.Received = wire.SpanOf(restored.Sent, f.In.Last), wire.SpanOf(restored.Received, f.Out.confirmed())
	}
	c.Partner.LogKey, c.Lost.Remote = next.logKey, lost
	f.Log = next.head
	f.followRestore(tx, next.head.Size)
	c.save(tx, actionNotice, fault.Member{Name: "kind", Value: "succession"}, fault.Member{Name: "partner_size", Value: next.head.Size},
		fault.Member{Name: "lost_upto", Value: lost.LastEntry})
}

// confirmed returns the last item that has a receipt.
func (o *Outgoing) confirmed() wire.Mark {
	last := o.Last
	if o.InFlight != nil {
		last.Number -= o.InFlight.Items
	}
	return last
}

// followRestore prepares for a partner that has lost its entries after the given one, and so any statement or batch of this side.
func (f *Flow) followRestore(tx *op.Tx, kept uint64) {
	f.Handled, f.Delivered, f.Known = min(f.Handled, kept), 0, 0
	f.Out.restart(tx)
	f.retry()
	f.Save(tx)
}

// RepinInput is the new identity of the partner.
type RepinInput struct {
	ID       urn.ID  `json:"id" op:"path,id=con" doc:"ID of the connector"`
	Identity op.JSON `json:"identity" op:"required,max=64KiB" doc:"the reply of connector.identity at the partner, or its statement"`
	Words    string  `json:"words" op:"required,max=256" doc:"the six words that the partner's administrator has told you"`
}

var wrongWords = fault.Reason("are not those of this identity; if you have typed them correctly, do not trust the file", "do not match this identity; if you have typed them correctly, do not trust the file")

// Repin accepts a log key that the pinned one did not sign.
var Repin = op.NewCommand(Ops, op.Spec[RepinInput, Connector]{
	Name:    "repin",
	Since:   feature.Connectors,
	Summary: "Trust the new keys of a partner that cannot prove them with its old ones.",
	Doc:     "Get the six words from the partner's administrator in person or by telephone, not from the file. This requires a recent login.",
	Route:   "POST /v1/connectors/{id}/repin",
	Access:  op.Anyone("repin"),
	Faults:  manageFaults(fault.ConnectorInactive, fault.StepUpRequired, fault.StatementInvalid, fault.TermsRefused),
	Example: RepinInput{ID: ExampleID, Identity: op.JSON(wire.Encode(ExampleStatement)), Words: wire.Words(exampleIdentity.LogKey)},
	Result:  example,
	Undo:    op.Final("the partner continues under the new key"),
}, func(tx *op.Tx, in RepinInput) (Connector, error) {
	c, err := FindManaged(tx.View(), "repin", in.ID)
	if err != nil {
		return Connector{}, err
	}
	if err := session.StepUp(tx); err != nil {
		return Connector{}, err
	}
	if !c.Paired() || c.End.Closed {
		return Connector{}, c.inactive("the partner must accept the invitation first")
	}
	text := in.Identity
	if inner := canon.Peek(text, "statement"); inner != nil {
		text = inner
	}
	var statement wire.Statement
	if op.Unmarshal(text, &statement) != nil || statement.Entry == "" {
		return Connector{}, fault.Invalid("/identity", "has no statement; use the output of weir connector identity -o json at the partner")
	}
	state.Charge(tx, statementWork)
	i, s, f := statement.OpenIdentity()
	if f != nil {
		return Connector{}, f
	}
	if !wire.MatchWords(i.LogKey, in.Words) {
		return Connector{}, fault.Invalid("/words", wrongWords)
	}
	if f := checkForeign(tx, i); f != nil {
		return Connector{}, f
	}
	c.Lost.Remote = nil // without a succession, the loss is unknown
	pin(tx, c, i, s)
	FlowOf(tx, c.ID).followRestore(tx, 0)
	saveStatement(tx, c, "repin", s)
	return reply(tx, c), nil
})
