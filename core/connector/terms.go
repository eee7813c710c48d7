package connector

import (
	"cmp"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// TermsInput contains terms as the caller's side sees them.
type TermsInput struct {
	Send         []string `json:"send,omitzero" op:"compared,max=16,words,clear=no types at all" doc:"the object types that you send, as invoice, or as invoice:supplier_invoice with the name at the receiver"`
	Receive      []string `json:"receive,omitzero" op:"compared,max=16,words,clear=no types at all" doc:"the object types that you receive, in the same form"`
	Limits       Limits   `json:"limits,omitzero" doc:"the rates of each direction"`
	LeaseSeconds uint64   `json:"lease_seconds,omitempty" op:"min=10,max=3600" doc:"how long copies stay readable while the partner is silent; 60 for a new connector"`
	Extras
}

// Extras contains the settings that are off by default. All but Checks are terms, which the partner must support.
type Extras struct {
	Files          *bool `json:"files,omitempty" op:"schema=2,since=13" doc:"send and receive the files of objects too"`
	Routing        *bool `json:"routing,omitempty" op:"schema=2,since=13" doc:"let the partner share your objects within its organization"`
	ReceiveRouting *bool `json:"receive_routing,omitempty" op:"schema=2,since=13" doc:"be allowed to share the partner's objects within your organization"`
	Checks         *bool `json:"checks,omitempty" op:"schema=2,since=13" doc:"reject new versions from the partner that violate your schemas; needs no approval"`
}

// applyTo replaces the given terms.
func (in *Extras) applyTo(role string, t *wire.Terms) {
	replace := func(term *wire.Flag, with *bool) { *term = wire.Flag(optional.Or(with, bool(*term))) }

	send, receive := directions(role, t)
	replace(&t.Files, in.Files)
	replace(&send.Routing, in.Routing)
	replace(&receive.Routing, in.ReceiveRouting)
}

// Limits are the rates of a direction.
type Limits struct {
	ObjectsPerMinute uint64 `json:"objects_per_minute,omitempty" op:"min=1,max=1000000000" doc:"objects and withdrawals in a minute; 60,000 for a new connector"`
	BytesPerMinute   uint64 `json:"bytes_per_minute,omitempty" op:"min=1,max=1000000000000" doc:"content in a minute; 64 MiB for a new connector"`
}

func (in *TermsInput) check() *fault.Fault {
	t := in.applyTo(Inviter, wire.Terms{})
	if problem := t.InviterSends.Problem(); problem != "" {
		return fault.Invalid("/send", problem)
	}
	if problem := t.AcceptorSends.Problem(); problem != "" {
		return fault.Invalid("/receive", problem)
	}
	return nil
}

// applyTo returns terms with the given members replaced.
func (in *TermsInput) applyTo(role string, t wire.Terms) wire.Terms {
	replace := func(d *wire.Direction, names []string) {
		d.ObjectsPerMinute, d.BytesPerMinute = cmp.Or(in.Limits.ObjectsPerMinute, d.ObjectsPerMinute), cmp.Or(in.Limits.BytesPerMinute, d.BytesPerMinute)
		if names != nil {
			d.Types = slicesx.Map(names, wire.ParseType)
		}
	}
	send, receive := directions(role, &t)
	replace(send, in.Send)
	replace(receive, in.Receive)
	in.Extras.applyTo(role, &t)
	t.LeaseSeconds = cmp.Or(in.LeaseSeconds, t.LeaseSeconds)
	return t
}

func typeNames(d *wire.Direction) []string { return slicesx.Map(d.Types, wire.Type.String) }

// SetTermsInput contains the terms to change.
type SetTermsInput struct {
	ID urn.ID `json:"id" op:"path,id=con" doc:"ID of the connector"`
	TermsInput
}

// SetTerms restricts the agreement, or proposes its next version.
var SetTerms = op.NewCommand(Ops, op.Spec[SetTermsInput, Connector]{
	Name:    "set_terms",
	Schema:  2,
	Since:   feature.Connectors,
	Summary: "Change what a connector exchanges.",
	Doc: "Terms within the agreement apply at once, and copies of other types are withdrawn. Terms beyond it are a proposal, which changes nothing " +
		"until the partner approves it; a later call replaces it. Absent fields stay as they are.",
	Route:    "PATCH /v1/connectors/{id}/terms",
	Access:   op.Anyone("update"),
	Faults:   manageFaults(fault.ConnectorInactive, fault.TermsRefused),
	Example:  SetTermsInput{ID: ExampleID, TermsInput: TermsInput{Receive: []string{"order", "quote"}}},
	Result:   example,
	Undo:     Stated,
	Validate: func(in *SetTermsInput) *fault.Fault { return in.check() },
}, func(tx *op.Tx, in SetTermsInput) (Connector, error) {
	c, err := FindManaged(tx.View(), "update", in.ID)
	if err != nil {
		return Connector{}, err
	}

	current, agreed := c.Agreement(tx, c.InForce)
	if !agreed || c.Ended() {
		return Connector{}, c.inactive("both sides must approve it first")
	}

	if in.Checks != nil {
		c.setChecks(tx, *in.Checks)

		if in.isOnlyChecks() { // an open proposal stays
			return reply(tx, c), nil
		}
	}

	own := current.own()
	// A proposal that waits for a second person is based on the earlier terms, and would bring them back.
	offered, waits := c.Agreement(tx, c.Offered)
	waits = waits && offered.Remote == nil && feature.ConnectorNotices.Enabled(tx)
	switch wanted := in.applyTo(c.Role, own); {
	case wanted.Equal(&own) && c.Proposed == "" && !waits:
	case wanted.Within(&current.Terms):
		if waits {
			c.Offered = ""
		}
		c.Proposed = "" // the restriction takes its effect away, even if the partner still approves it
		c.save(tx, "update")
		stateRestriction(tx, c, wanted)
	default:
		if f := propose(tx, c, current, wanted); f != nil {
			return Connector{}, f
		}
	}

	return reply(tx, c), nil
})

// isOnlyChecks reports whether the input changes no term.
func (in *TermsInput) isOnlyChecks() bool {
	return in.Send == nil && in.Receive == nil && in.Limits == Limits{} && in.LeaseSeconds == 0 &&
		in.Extras == Extras{Checks: in.Checks}
}

// setChecks turns the checks of new versions on or off. Without them, the partner sends the rejected versions again.
func (c *Row) setChecks(tx *op.Tx, on bool) {
	if c.Checks == on {
		return
	}

	c.Checks = on
	c.save(tx, "update", fault.Member{Name: "checks", Value: on})

	if !on {
		c.AskToCompare(tx)
	}
}

func stateRestriction(tx *op.Tx, c *Row, terms wire.Terms) {
	restrict(tx, c, Local, &terms)
	c.inform(tx, wire.ActionRestrict, &wire.Restriction{Terms: terms})
}

// AskToCompare makes both sides compare their objects, by stating the own restriction again. That would also narrow an open proposal,
// so the partner then compares when it approves.
func (c *Row) AskToCompare(tx *op.Tx) {
	switch a, agreed := c.Agreement(tx, c.InForce); {
	case !agreed || c.Ended():
	case c.Proposed != "":
		updateFlow(tx, c.ID, func(f *Flow) { f.Out.Compare() })
	default:
		stateRestriction(tx, c, a.own())
	}
}

// propose offers the next version. If the organization requires a second person, the partner learns of it with that approval.
func propose(tx *op.Tx, c *Row, current *Agreement, terms wire.Terms) *fault.Fault {
	if terms.Extensions() != nil {
		if f := checkAnnounced(&terms, c.PartnerExtensions(tx)); f != nil {
			return f
		}
	}

	next, f := wire.ParseAgreement(current.Text)
	if f != nil {
		return f
	}
	next.Version, next.Terms = current.Version+1, terms
	a := c.agreementOf(tx, wire.Encode(next), next, tx.Caller.ID)
	for a.Local != 0 && a.Digest != c.Proposed { // it was proposed and replaced
		state.Charge(tx, 2*state.RecordWork+4*len(a.Text)*state.ByteWork)
		next.Version++
		a = c.agreementOf(tx, wire.Encode(next), next, tx.Caller.ID)
	}
	if c.Proposed != "" && c.Proposed != a.Digest {
		// An approval cannot be taken back, so the replaced proposal is narrowed to the current terms.
		c.Proposed = ""
		c.save(tx, "update")
		stateRestriction(tx, c, current.own())
	}
	switch {
	case a.Local == 0 && !policyOf(tx, c.OrgID).SecondPerson:
		approve(tx, c, "update", a)
	case a.Digest != c.awaited():
		c.keep(tx, a)
		c.save(tx, "update", fault.Member{Name: "agreement", Value: a.Digest})
	}
	return nil
}
