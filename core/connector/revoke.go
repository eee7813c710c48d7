package connector

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Revoke ends a connector.
var Revoke = op.NewCommand(Ops, op.Spec[Input, Connector]{
	Name:    "revoke",
	Since:   feature.Connectors,
	Summary: "End a connector and destroy the copies on both sides. This cannot be undone.",
	Doc:     "If the partner cannot be reached, its copies are hidden when their lease ends. The field purge shows whether it has confirmed their destruction.",
	Route:   "POST /v1/connectors/{id}/revoke",
	Access:  op.Anyone("revoke"),
	Faults:  manageFaults(fault.ConnectorInactive, fault.StepUpRequired),
	Example: Input{ID: ExampleID},
	Result:  exampleIn(Revoked),
	Undo:    op.Final("a revocation is final; pair again"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in Input) (Connector, error) {
	c, err := findStoppable(tx, "revoke", in.ID)
	switch {
	case err != nil:
		return Connector{}, err
	case c.State == Rejected:
		return Connector{}, c.inactive("")
	case c.State != Revoked:
		endHere(tx, c, "revoke", Revoked, wire.ReasonOperator)
	}
	return reply(tx, c), nil
})

// end sets a final state. The caller saves the connector.
func (c *Row) end(tx *op.Tx, final, side, reason string) {
	c.State, c.End = final, End{At: tx.Time(), Side: side, Reason: reason}
	updateFlow(tx, c.ID, (*Flow).retry)
}

// endHere ends the connector by a decision of this side, and informs the partner.
func endHere(tx *op.Tx, c *Row, action, final, reason string) {
	c.end(tx, final, Local, reason)
	c.save(tx, action, fault.Member{Name: "reason", Value: reason})
	statement := wire.ActionRevoke
	if final == Rejected {
		statement = wire.ActionReject
	}
	c.inform(tx, statement, &wire.Transition{Reason: reason})
}

// RecordRevocationInput is the statement in a refusal with the code revoked.
type RecordRevocationInput struct {
	ID        urn.ID         `json:"id" op:"required,id=con" doc:"the connector"`
	Statement wire.Statement `json:"statement" op:"required" doc:"the revocation"`
}

// RecordRevocation ends a connector whose revocation has not arrived as a control statement. An end needs no proof of growth.
var RecordRevocation = op.NewCommand(Ops, op.Spec[RecordRevocationInput, op.Nothing]{
	Name:    "record_revocation",
	Since:   feature.Connectors,
	Summary: "Record the revocation with which the partner has refused a request.",
	Access:  op.Internal(actionNotice),
	Faults:  []fault.Code{fault.NotFound, fault.StatementInvalid},
	Example: RecordRevocationInput{ID: ExampleID, Statement: ExampleStatement},
	Undo:    Stated,
}, func(tx *op.Tx, in RecordRevocationInput) (op.Nothing, error) {
	c, err := FindInternal(tx, in.ID)
	if err != nil || c.Ended() {
		return op.Nothing{}, err
	}
	s, own, f := c.CheckRevocation(tx, &in.Statement)
	if f != nil {
		return op.Nothing{}, f
	}
	if own {
		endHere(tx, c, "revoke", Revoked, wire.ReasonRestored)
		return op.Nothing{}, nil
	}
	return op.Nothing{}, handle(tx, c, s)
})

// CheckRevocation verifies a statement that ends the connector. It is the own one if this cluster has lost it in a restore.
func (c *Row) CheckRevocation(v state.View, statement *wire.Statement) (s *wire.Verified, own bool, f *fault.Fault) {
	s, f = statement.Verify(c.Partner.LogKey)
	for n := c.Incarnation; f != nil && n <= system.IncarnationOf(v); n++ {
		if k, ok := audit.KeyOf(v, originOf(v, n)); ok {
			s, f = statement.Verify(k.VerifierKey)
			own = true
		}
	}
	if f != nil {
		return nil, false, f
	}
	action := wire.ActionRevoke
	if s.Action == wire.ActionReject {
		action = s.Action
	}
	f = s.Decode(action, c.Link, &wire.Transition{})
	return s, own, f
}

const (
	deadlineKind = "connector"
	// closeAfter is how long an ended connector exchanges control statements.
	closeAfter = 30 * state.Day
)

// due returns the time of the next step that needs no caller; 0 if there is none.
func (c *Row) due() state.Time {
	switch {
	case c.End.Closed || !c.Ended() && c.InForce != "":
		return 0
	case !c.Ended():
		return c.ExpiresAt
	case !c.End.Purged.Local:
		return c.End.At
	}
	return c.End.At + closeAfter
}

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// DestroyImports destroys the next keys and files of the imports of an ended connector. It returns the time of the
	// next step; 0 if none is left.
	DestroyImports func(tx *op.Tx, c *Row) (next state.Time)
}

// destroyImports is Wiring.DestroyImports, if imports can have their own keys.
func (c *Row) destroyImports(tx *op.Tx) (next state.Time) {
	if !feature.PartnerRecords.Enabled(tx) {
		return 0
	}

	return state.Wired[Wiring](tx).DestroyImports(tx, c)
}

// A pairing expires; an ended connector is purged at once, and closed later.
var _ = op.NewDeadline(Ops, op.Deadline{Kind: deadlineKind, Handle: func(tx *op.Tx, id string) error {
	c, ok := Find(tx, urn.ID(id))
	switch {
	case !ok || c.due() == 0 || c.due() > tx.Time():
	case !c.Ended():
		endHere(tx, c, "expire", Rejected, wire.ReasonPolicy)
	case !c.End.Purged.Local:
		objects.DestroyContentKey(tx, c.KeyRef)
		if next := c.destroyImports(tx); next != 0 {
			deadline.Set(tx, deadlineKind, id, next)
			return nil
		}

		c.End.Purged.Local, c.End.Closed = true, !c.Paired()
		c.save(tx, "update")
		c.inform(tx, wire.ActionPurge, &wire.Purge{Objects: FlowOf(tx, c.ID).In.Imports})
	default:
		c.End.Closed = true
		c.save(tx, "update")
	}
	return nil
}})
