package connector

import (
	"cmp"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ApproveInput names the agreement that the caller has read.
type ApproveInput struct {
	ID              urn.ID `json:"id" op:"path,id=con" doc:"ID of the connector"`
	AgreementDigest string `json:"agreement_digest" op:"required,compared,max=64" doc:"the agreement_digest that you were shown"`
}

// Approve gives the approval of this side.
var Approve = op.NewCommand(Ops, op.Spec[ApproveInput, Connector]{
	Name:    "approve",
	Since:   feature.Connectors,
	Summary: "Approve the agreement of a connector, or its proposed next version.",
	Doc:     "Before the first approval, compare the partner's six words with its administrator. The connector is active when both sides have approved.",
	Route:   "POST /v1/connectors/{id}/approve",
	Access:  op.Anyone("approve"),
	Faults: manageFaults(fault.AgreementChanged, fault.SecondPersonRequired, fault.ConnectorInactive,
		fault.InvitationExpired, fault.TermsRefused),
	Example: ApproveInput{ID: ExampleID, AgreementDigest: exampleDigest},
	Result:  example,
	Undo:    Stated,
}, func(tx *op.Tx, in ApproveInput) (Connector, error) {
	c, err := FindManaged(tx.View(), "approve", in.ID)
	if err != nil {
		return Connector{}, err
	}
	a, known := c.Agreement(tx, in.AgreementDigest)
	switch {
	case c.Ended() || !c.Paired():
		return Connector{}, c.inactive("the partner must accept the invitation first")
	case c.InForce == "" && tx.Time() >= c.ExpiresAt:
		return Connector{}, invitationExpired(c.ExpiresAt)
	}
	if c.awaited() != "" {
		op.EndProbe(tx)
	}
	switch {
	case !known || a.Digest != c.awaited():
		return Connector{}, c.agreementChanged()
	case a.Local != 0:
		return reply(tx, c), nil
	case a.AuthorID == tx.Caller.ID && policyOf(tx, c.OrgID).SecondPerson:
		return Connector{}, fault.New(fault.SecondPersonRequired, "the organization requires that another administrator approves what you have set up")
	}

	if a.Terms.Extensions() != nil {
		if f := checkAnnounced(&a.Terms, c.PartnerExtensions(tx)); f != nil {
			return Connector{}, f
		}
	}

	kept, restricted := c.keptRestriction(tx, a)
	approve(tx, c, "approve", a)
	if restricted {
		stateRestriction(tx, c, kept)
	}
	return reply(tx, c), nil
})

// awaited returns the digest of the agreement to approve, or else of the newest one that was approved here.
func (c *Row) awaited() string { return cmp.Or(c.Offered, c.Proposed, c.InForce) }

func (c *Row) agreementChanged() *fault.Fault {
	return fault.New(fault.AgreementChanged, "this is not the digest of the current agreement; read the connector again").With("agreement_digest", c.awaited())
}

// approve states the local approval. For a version that the partner does not know, the statement is a proposal.
func approve(tx *op.Tx, c *Row, action string, a *Agreement) {
	a.Local = nextEntry(tx) // replaced below, since the entry of the user comes first
	c.keep(tx, a)
	c.ApprovedAt, c.ApprovedBy = tx.Time(), tx.Caller.ID
	c.save(tx, action, fault.Member{Name: "agreement", Value: a.Digest})
	if a.Version == 1 || a.Remote != nil {
		a.Local = c.inform(tx, wire.ActionApprove, &wire.Approval{Agreement: a.Digest})
	} else {
		a.Local = c.inform(tx, wire.ActionPropose, &wire.Approval{Agreement: a.Text})
	}
	agreements.Put(tx.Tx, a)
}

// RejectInput selects a connector that is not active yet.
type RejectInput struct {
	ID              urn.ID `json:"id" op:"path,id=con" doc:"ID of the connector"`
	AgreementDigest string `json:"agreement_digest,omitempty" op:"compared,max=64" doc:"the agreement_digest that you were shown; the request fails if it has changed"`
}

// Reject ends a pairing.
var Reject = op.NewCommand(Ops, op.Spec[RejectInput, Connector]{
	Name:    "reject",
	Since:   feature.Connectors,
	Summary: "End a connector that is not active yet, or withdraw an invitation. This cannot be undone.",
	Route:   "POST /v1/connectors/{id}/reject",
	Access:  op.Anyone("reject"),
	Faults:  manageFaults(fault.AgreementChanged, fault.ConnectorInactive),
	Example: RejectInput{ID: ExampleID},
	Result:  exampleIn(Rejected),
	Undo:    Stated,
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in RejectInput) (Connector, error) {
	c, err := FindManaged(tx.View(), "reject", in.ID)
	switch {
	case err != nil:
		return Connector{}, err
	case c.State == Rejected:
	case c.InForce != "" || c.Ended():
		return Connector{}, c.inactive("revoke it to end it; a proposal has no effect unless you approve it")
	case in.AgreementDigest != "" && in.AgreementDigest != c.awaited():
		return Connector{}, c.agreementChanged()
	default:
		endHere(tx, c, "reject", Rejected, wire.ReasonOperator)
	}
	return reply(tx, c), nil
})
