package connector

import (
	"cmp"
	"encoding/hex"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The defaults of an invitation.
const (
	defaultExpiry  = int64(state.Day / state.Second)
	defaultLease   = 60
	defaultObjects = 60_000
	defaultBytes   = 64 << 20
)

// InviteInput describes the offered agreement.
type InviteInput struct {
	OrgID urn.ID `json:"org_id" op:"required,id=org" doc:"your organization"`
	Name  string `json:"name,omitempty" op:"max=128" doc:"your name for the connector; the partner's name if absent"`
	TermsInput
	ExpiresIn     int64     `json:"expires_in,omitempty" op:"min=3600,max=604800" doc:"seconds until both sides must have approved: 1 hour to 7 days, default 24 hours"`
	AllowInternal bool      `json:"allow_internal,omitempty" doc:"allow a partner at an internal address; the nodes must also have it in --outbound-allow"`
	Prepared      *Prepared `json:"prepared,omitempty" op:"prepared" doc:"the draft"`
}

// Invitation is the result of Invite.
type Invitation struct {
	Connector
	Invitation op.JSON `json:"invitation,omitempty" doc:"the file for the partner; it contains a secret and is shown only once"`
}

// Invite creates a connector that waits for its partner.
var Invite = op.NewCommand(Ops, op.Spec[InviteInput, Invitation]{
	Name:       "invite",
	Schema:     2,
	Since:      feature.Connectors,
	Summary:    "Invite an organization on another cluster to exchange objects.",
	Doc:        "Send the invitation to an administrator of the partner. Nothing is exchanged before both sides have approved.",
	Route:      "POST /v1/connectors",
	Status:     201,
	Access:     op.May("connector_invite", op.Admin, func(in InviteInput) op.Target { return op.Scope(in.OrgID) }),
	Faults:     createFaults,
	Example:    InviteInput{OrgID: exampleOrg, Name: "Beta AG", TermsInput: TermsInput{Send: []string{"invoice"}, Receive: []string{"order"}}},
	Result:     Invitation{Connector: exampleIn(Invited), Invitation: op.JSON(`{"format":"weir-invitation/1"}`)},
	Undo:       op.Final("end it with connector.reject"),
	Alone:      true,
	Needs:      []op.Service{needsSeeds, needsNetwork},
	Validate:   func(in *InviteInput) *fault.Fault { return in.CheckNew() },
	Prepare:    prepareInvitation,
	NeedsBasis: drawsKey,
	Assemble:   func(out *Invitation, file string) { out.Invitation = op.JSON(file) },
}, func(tx *op.Tx, in InviteInput) (Invitation, error) {
	op.EndProbe(tx)
	if in.Prepared == nil {
		return Invitation{}, notPrepared()
	}
	draft, f := wire.ParseAgreement(in.Prepared.Agreement)
	if f != nil {
		return Invitation{}, f
	}
	c := &Row{OrgID: in.OrgID, Name: in.Name, Role: Inviter, AllowInternal: in.AllowInternal}
	c.Checks = optional.Or(in.Checks, false)
	if f := create(tx, c, in.Prepared, draft); f != nil {
		return Invitation{}, f
	}
	c.save(tx, "connector_invite")
	return Invitation{Connector: reply(tx, c)}, nil
})

func prepareInvitation(env op.Env, in *InviteInput) (file string, err error) {
	keys := keysOf(env)
	var side *local
	err = op.Inspect(env, func(v *op.View) (err error) {
		if op.Permitted(v, "connector.invite", *in) {
			side, err = localSide(v, keys, in.OrgID)
		}
		return err
	})
	if side == nil {
		return "", err
	}
	if err := op.Use[Network](env).Probe(env.Context(), &side.Identity.Identity); err != nil {
		return "", err
	}
	open := wire.Direction{ObjectsPerMinute: defaultObjects, BytesPerMinute: defaultBytes, Types: []wire.Type{}}
	draft := &wire.Agreement{
		Format: wire.AgreementFormat, Inviter: side.party, Link: hex.EncodeToString(env.Random(16)), Version: 1,
		Terms: in.applyTo(Inviter, wire.Terms{InviterSends: open, AcceptorSends: open, LeaseSeconds: defaultLease}),
	}
	secret, err := keys.Secret(draft.Link)
	if err != nil {
		return "", err
	}
	expires := (side.time/state.Second + state.Time(cmp.Or(in.ExpiresIn, defaultExpiry))) * state.Second
	in.Prepared = &Prepared{Agreement: wire.Encode(draft), ExpiresAt: expires}
	in.Prepared.Key, err = newKey(env)
	return wire.NewInvitation(draft, *side.Statement, secret, expires), err
}

// PairInput is a pairing request whose proof the receiving node has verified.
type PairInput struct {
	ID        urn.ID         `json:"id" op:"required,id=con" doc:"the connector"`
	Identity  wire.Statement `json:"identity" op:"required" doc:"the identity of the acceptor"`
	Agreement string         `json:"agreement" op:"required" doc:"the completed agreement"`
}

// Candidate is a valid pairing request.
type Candidate struct {
	Identity *wire.Identity
	// Repeated reports that the same request has paired the connector before.
	Repeated bool

	statement *wire.Verified
	agreement *wire.Agreement
}

// CheckPair checks a pairing request, except for its proof and for whether the acceptor can be reached.
func (c *Row) CheckPair(v state.View, now state.Time, statement *wire.Statement, agreement string) (*Candidate, *fault.Fault) {
	i, s, f := statement.OpenIdentity()
	if f != nil {
		return nil, f
	}
	a, f := parseAgreement(v, agreement)
	if f != nil {
		return nil, f
	}
	if c.Paired() {
		_, same := c.Agreement(v, wire.Digest(agreement))
		if c.Role != Inviter || c.Ended() || !same || a.Acceptor.LogKey != i.LogKey || i.LogKey != c.Partner.LogKey {
			return nil, invitationUsed()
		}
		return &Candidate{Identity: i, Repeated: true}, nil
	}
	if now >= c.ExpiresAt {
		return nil, invitationExpired(c.ExpiresAt)
	}
	stored, ok := c.Agreement(v, c.Offered)
	if !ok || c.Ended() {
		return nil, fault.New(fault.InvitationUsed, "the invitation was withdrawn; ask the partner for a new one")
	}
	if draft, f := wire.ParseAgreement(stored.Text); f != nil || !a.Completes(draft, i.LogKey) {
		return nil, fault.New(fault.TermsRefused, "the agreement goes beyond the invitation; accept its terms or narrower ones, or ask for a new invitation")
	}
	if f := checkAnnounced(&a.Terms, i.Extensions); f != nil {
		return nil, f
	}

	return &Candidate{Identity: i, statement: s, agreement: a}, checkForeign(v, i)
}

// Pair records the partner that has accepted an invitation.
var Pair = op.NewCommand(Ops, op.Spec[PairInput, op.Nothing]{
	Name:    "pair",
	Since:   feature.Connectors,
	Summary: "Record the partner that has accepted an invitation.",
	Access:  op.Internal("connector_pair"),
	Faults:  []fault.Code{fault.NotFound, fault.InvitationUsed, fault.InvitationExpired, fault.TermsRefused, fault.StatementInvalid},
	Example: PairInput{ID: ExampleID, Identity: ExampleStatement, Agreement: "{}"},
	Undo:    Stated,
}, func(tx *op.Tx, in PairInput) (op.Nothing, error) {
	c, err := FindInternal(tx, in.ID)
	if err != nil {
		return op.Nothing{}, err
	}
	p, f := c.CheckPair(tx, tx.Time(), &in.Identity, in.Agreement)
	if f != nil {
		return op.Nothing{}, f
	}
	if !p.Repeated {
		c.keep(tx, c.agreementOf(tx, in.Agreement, p.agreement, c.CreatedBy))
		meet(tx, c, "connector_pair", p.agreement.Acceptor.Name, p.Identity, p.statement)
	}
	return op.Nothing{}, nil
})

// meet saves the connector with its new partner.
func meet(tx *op.Tx, c *Row, action, name string, i *wire.Identity, s *wire.Verified) {
	c.Name, c.Partner.Name = cmp.Or(c.Name, name), name
	pin(tx, c, i, s)
	updateFlow(tx, c.ID, func(f *Flow) { f.Handled = s.Sequence })
	saveStatement(tx, c, action, s, fault.Member{Name: "agreement", Value: c.Offered})
}

// CheckNew returns a fault unless a new connector can have the terms.
func (in *TermsInput) CheckNew() *fault.Fault {
	if len(in.Send)+len(in.Receive) == 0 {
		return fault.Invalid("/send", "and receive are both empty; name at least one object type")
	}
	return in.check()
}
