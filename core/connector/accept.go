package connector

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// AcceptInput contains an invitation.
type AcceptInput struct {
	OrgID      urn.ID   `json:"org_id" op:"required,id=org" doc:"your organization"`
	Invitation op.JSON  `json:"invitation" op:"required,secret,max=128KiB" doc:"the content of the invitation file"`
	Name       string   `json:"name,omitempty" op:"max=128" doc:"your name for the connector; the partner's name if absent"`
	Send       []string `json:"send,omitzero" op:"compared,max=16,words,clear=no types at all" doc:"the types that you agree to send; all that the partner asks for if absent"`
	Receive    []string `json:"receive,omitzero" op:"compared,max=16,words,clear=no types at all" doc:"the types that you agree to receive; all that the partner offers if absent"`
	Extras
	AllowInternal bool      `json:"allow_internal,omitempty" doc:"allow a partner at an internal address; the nodes must also have it in --outbound-allow"`
	Prepared      *Prepared `json:"prepared,omitempty" op:"prepared" doc:"the agreement that the partner has accepted"`
}

// Accept pairs with the inviter. If the command is lost after the call of the partner, a repetition gets the same answer there.
var Accept = op.NewCommand(Ops, op.Spec[AcceptInput, Connector]{
	Name:    "accept",
	Schema:  2,
	Since:   feature.Connectors,
	Summary: "Accept the invitation of an organization on another cluster.",
	Doc:     "This calls the partner. Afterwards compare the six words of both clusters with its administrator, and approve.",
	Route:   "POST /v1/connectors/accept",
	Status:  201,
	Access:  op.May("connector_accept", op.Admin, func(in AcceptInput) op.Target { return op.Scope(in.OrgID) }),
	Faults: append([]fault.Code{
		fault.InvitationDamaged, fault.InvitationExpired, fault.InvitationUsed, fault.UnsupportedProtocol, fault.TermsRefused, fault.ProofInvalid,
		fault.Unreachable, fault.ClockSkew, fault.StatementInvalid,
	}, createFaults...),
	Example:    AcceptInput{OrgID: exampleOrg, Invitation: op.JSON(`{"format":"weir-invitation/1"}`)},
	Result:     exampleIn(Pending),
	Undo:       op.Final("end it with connector.reject"),
	Alone:      true,
	Needs:      []op.Service{needsSeeds, needsNetwork},
	NeedsBasis: drawsKey,
	Prepare: func(env op.Env, in *AcceptInput) (_ string, err error) {
		in.Prepared, err = prepareAcceptance(env, in)
		in.Invitation = nil
		return "", err
	},
}, func(tx *op.Tx, in AcceptInput) (Connector, error) {
	op.EndProbe(tx)
	p := in.Prepared
	if p == nil || p.Identity == nil {
		return Connector{}, notPrepared()
	}

	a, f := parseAgreement(tx, p.Agreement)
	if f != nil {
		return Connector{}, f
	}

	if c, ok := FindLink(tx, a.Link); ok && c.isAcceptance(tx, in.OrgID, p.Agreement) {
		return reply(tx, c), nil
	}

	i, s, f := p.Identity.OpenIdentity()
	if f != nil {
		return Connector{}, f
	}

	c := &Row{OrgID: in.OrgID, Name: cmp.Or(in.Name, a.Inviter.Name), Role: Acceptor, AllowInternal: in.AllowInternal}
	c.Checks = optional.Or(in.Checks, false)
	if f := create(tx, c, p, a); f != nil {
		return Connector{}, f
	}

	meet(tx, c, "connector_accept", a.Inviter.Name, i, s)
	return reply(tx, c), nil
})

// isAcceptance reports whether the connector is the pending result of the same acceptance.
func (c *Row) isAcceptance(v state.View, org urn.ID, agreement string) bool {
	_, same := c.Agreement(v, wire.Digest(agreement))
	return same && c.OrgID == org && c.Role == Acceptor && c.State == Pending
}

func prepareAcceptance(env op.Env, in *AcceptInput) (*Prepared, error) {
	var side *local
	var pairing *Pairing
	err := op.Inspect(env, func(v *op.View) (err error) {
		if !op.Permitted(v, "connector.accept", *in) {
			return nil
		}
		offer, f := wire.OpenInvitation(in.Invitation)
		if f != nil {
			return f
		}
		if side, err = localSide(v, keysOf(env), in.OrgID); err == nil {
			pairing, err = in.complete(v, keysOf(env), side, offer)
		}
		return err
	})
	if pairing == nil {
		return nil, err
	}
	network := op.Use[Network](env)
	if err := network.Probe(env.Context(), &side.Identity.Identity); err != nil {
		return nil, err
	}
	answer, err := network.Pair(env.Context(), pairing)
	if err != nil {
		return nil, err
	}
	if answer.AgreementDigest != wire.Digest(pairing.Agreement) {
		return nil, fault.New(fault.TermsRefused, "the partner has stored another agreement than the one that was sent; ask it for a new invitation")
	}
	key, err := newKey(env)
	expires := min(pairing.Offer.ExpiresAt, side.time+7*state.Day)
	return &Prepared{Agreement: pairing.Agreement, ExpiresAt: expires, Key: key, Identity: &pairing.Offer.Statement}, err
}

// complete checks an invitation against the state, and adds this side to its draft.
func (in *AcceptInput) complete(v *op.View, keys Keys, side *local, offer *wire.Offer) (*Pairing, error) {
	if f := checkForeign(v, offer.Identity); f != nil {
		return nil, f
	}
	if v.Time >= offer.ExpiresAt {
		return nil, invitationExpired(offer.ExpiresAt)
	}
	a := *offer.Draft
	a.Acceptor = side.party
	send, receive := directions(Acceptor, &a.Terms)
	if f := cmp.Or(narrow(send, "send", in.Send), narrow(receive, "receive", in.Receive)); f != nil {
		return nil, f
	}

	if f := in.narrowExtras(v, &a.Terms, offer.Identity.Extensions); f != nil {
		return nil, f
	}

	text := wire.Encode(a)
	if c, ok := FindLink(v, a.Link); ok && !c.isAcceptance(v, in.OrgID, text) {
		return nil, invitationUsed()
	}
	key, err := keys.Client(OwnIdentity(v), &Flow{})
	if err != nil {
		return nil, err
	}
	return &Pairing{Offer: offer, Identity: *side.Statement, Key: key, Agreement: text, AllowInternal: in.AllowInternal, Time: v.Time}, nil
}

// narrowExtras removes the offered terms that the caller declines, that the inviter has not announced, or that the
// feature level does not know.
func (in *AcceptInput) narrowExtras(v state.View, terms *wire.Terms, announced wire.Names) *fault.Fault {
	terms.KeepExtensions(announced)
	offered := *terms
	in.applyTo(Acceptor, terms)
	dropUnsupported(v, terms)

	if !terms.Within(&offered) {
		const why = "the invitation does not offer files or routing as you ask; " +
			"accept it without them, and propose them with weir connector set-terms"

		return fault.New(fault.TermsRefused, why).With("side", Local)
	}

	return nil
}

// narrow keeps the offered types that are named, by either of their names or by both; all if names is nil.
func narrow(offered *wire.Direction, field string, names []string) *fault.Fault {
	if names == nil {
		return nil
	}
	means := func(name string, t wire.Type) bool {
		return name == t.Type || name == t.As || wire.ParseType(name) == wire.Type{Type: t.Type, As: t.As}
	}
	for _, name := range names {
		if !slices.ContainsFunc(offered.Types, func(t wire.Type) bool { return means(name, t) }) {
			return fault.New(fault.TermsRefused, "%s has a type that is not in the invitation; choose from [%s], or ask the partner for a new invitation",
				field, strings.Join(typeNames(offered), ", ")).With("side", Local)
		}
	}
	offered.Types = slices.DeleteFunc(append([]wire.Type{}, offered.Types...), func(t wire.Type) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return means(name, t) })
	})
	return nil
}
