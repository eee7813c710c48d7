package testkit

import (
	"context"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/solo"
	"github.com/weir-store/weir/storage/memdb"
)

// OrgOwner is the user that owns the organizations of NewSides.
const OrgOwner urn.ID = "usr_01890a5d0c1e7000a0000000000000e1"

// Side is a store with an organization that can pair with another Side. No message moves unless the test carries it.
type Side struct {
	Store *Solo
	Other *Side
	Keys  connector.Keys
	// Owner owns the organization.
	Owner op.Runner
	// ID is the connector, once there is one.
	OrgID, ID urn.ID

	tb    testing.TB
	token string
	seeds Seeds
	sets  []*op.Set
}

// NewSides adds an organization to a store, for the user with the token, and creates a second store as its partner. Only that one can Forge.
func NewSides(s *Solo, token string) (here, there *Side) {
	s.tb.Helper()
	here, there = &Side{tb: s.tb, Store: s, token: token}, &Side{tb: s.tb, Store: empty(s.tb, memdb.New(), core.NewCatalog(forgeOps)), sets: []*op.Set{forgeOps}}
	here.Other, there.Other = there, here

	there.Store.Entropy = NewRandom(3)
	there.Store.Config.Random = NewRandom(4)
	there.Store.Clock.Set(s.Clock.Now())
	there.Store.BootstrapAs("01890a5d0c1e4000a000000000000001", system.Level)
	there.token = there.Store.Token(OrgOwner)

	here.start(Seeds{})
	there.start(Seeds{Keyring: "partner"})
	here.OrgID = Must(here, org.Create.Call, org.CreateInput{Name: new("Acme")}).Org.ID
	there.OrgID = Must(there, org.Create.Call, org.CreateInput{Name: new("Beta AG")}).Org.ID
	return here, there
}

// Sides returns two new stores that can pair. Both are checked when the test ends.
func Sides(tb testing.TB) (here, there *Side) {
	tb.Helper()
	s := New(tb)
	here, there = NewSides(s, s.Token(OrgOwner))
	tb.Cleanup(func() {
		here.checkInvariants()
		there.checkInvariants()
	})
	return here, there
}

// checkInvariants runs the compliance checks that concern connectors, and applies the log to a second machine.
func (s *Side) checkInvariants() {
	checks := []string{"connector_integrity", "row_integrity", "trace_integrity", "version_integrity", "tombstone_integrity", "secret_hygiene"}
	for _, r := range Checks(s.tb, s.Store.Admin(), checks...) {
		if r.Outcome == compliance.Failed {
			s.tb.Errorf("%s: %q", r.Check, r.Violations)
		}
	}
	machine, err := fsm.New(memdb.New(), s.Store.Catalog)
	s.check(err)

	// The gateway records denials in the background, so the log can be ahead of this position.
	position := s.Store.Replica.Position()
	for i, data := range s.Store.EntriesFrom(0)[:position.Index] {
		e, err := entry.Decode(data)
		s.check(err)
		_, err = machine.Apply(uint64(i+1), 1, e)
		s.check(err)
	}

	if machine.Head().Digest != position.Digest {
		s.tb.Error("a second replica reaches another state")
	}
}

// Must runs an operation as the owner of the organization, and fails the test unless it succeeds.
func Must[In, Out any](s *Side, call func(context.Context, op.Runner, In) (Out, error), in In) Out {
	s.tb.Helper()
	return Do(s.tb, s.Owner, call, in)
}

func (s *Side) check(err error) {
	s.tb.Helper()
	if err != nil {
		s.tb.Fatal(err)
	}
}

// View calls fn with the newest state.
func (s *Side) View(fn func(v *op.View)) {
	s.tb.Helper()
	s.check(s.Store.Confirmed(s.tb.Context(), func(v *op.View) error { fn(v); return nil }))
}

// start gives the store its keys and its network, and writes its identity statement.
func (s *Side) start(seeds Seeds) {
	s.tb.Helper()
	s.seeds, s.Keys, s.Owner = seeds, connector.NewKeys(seeds), s.Store.As(s.token)
	s.Store.Configure(func(c *gateway.Config) {
		op.Provide[witness.Seeds](c.Services, seeds)
		op.Provide[connector.Network](c.Services, network{side: s})
	})
	in := s.Announcement()
	s.Store.System(audit.RegisterKey.Operation, audit.RegisterKeyInput{VerifierKey: in.Identity.LogKey})
	s.Store.System(connector.Announce.Operation, in)
}

// Announcement returns the next identity of the cluster.
func (s *Side) Announcement() (in connector.AnnounceInput) {
	s.tb.Helper()
	s.View(func(v *op.View) {
		own := connector.OwnIdentity(v)
		own.Nodes = []connector.Node{{Name: "n1", Endpoint: "n1.example:8423"}}
		own.Extensions = connector.Extensions(v)
		identity, err := s.Keys.Identity(v, own)
		s.check(err)
		in = connector.AnnounceInput{Previous: own.Sequence, Nodes: own.Nodes, Identity: identity}
	})
	return in
}

// Invite creates the connector of this side, and returns the invitation file.
func (s *Side) Invite(terms connector.TermsInput) op.JSON {
	s.tb.Helper()
	out := Must(s, connector.Invite.Call, connector.InviteInput{OrgID: s.OrgID, TermsInput: terms})
	s.ID = out.ID
	return out.Invitation
}

// Pair invites the other side, which accepts.
func (s *Side) Pair(terms connector.TermsInput) {
	s.tb.Helper()
	s.Other.ID = Must(s.Other, connector.Accept.Call, connector.AcceptInput{OrgID: s.Other.OrgID, Invitation: s.Invite(terms)}).ID
}

// Approve approves the agreement that waits for this side.
func (s *Side) Approve() connector.Connector {
	s.tb.Helper()
	return Must(s, connector.Approve.Call, connector.ApproveInput{ID: s.ID, AgreementDigest: s.Connector().AgreementDigest})
}

// Connect pairs with the other side, and makes the connector active on both.
func (s *Side) Connect(terms connector.TermsInput) {
	s.tb.Helper()
	s.Pair(terms)
	s.Approve()
	s.Other.Approve()
	s.Settle()
}

// Connector returns the connector as its administrators see it.
func (s *Side) Connector() connector.Connector {
	s.tb.Helper()
	return Must(s, connector.Get.Call, connector.GetInput{ID: s.ID})
}

// Rewind replaces the store by one with only the first entries of its log. It then contradicts what it has signed.
func (s *Side) Rewind(entries int) {
	s.tb.Helper()
	old := s.Store
	s.Store = empty(s.tb, memdb.New(), core.NewCatalog(s.sets...))
	s.Store.Root = old.Root
	s.Store.Entropy = old.Entropy
	s.Store.Clock.Set(old.Clock.Now())

	s.Store.Entries = old.Entries[:entries:entries]
	for _, data := range s.Store.Entries {
		s.Store.Append(data)
	}

	s.Store.Configure(func(c *gateway.Config) { c.Random, c.Services = old.Config.Random, old.Config.Services })
	s.Owner = s.Store.As(s.token)
}

// Restore is like a restore from a backup with the first entries of the log, followed by cluster.resume. With a keyring, the keys are lost.
func (s *Side) Restore(entries int, keyring ...string) {
	s.tb.Helper()
	var next uint64
	s.View(func(v *op.View) { next = audit.End(v).Incarnation + 1 })
	s.Rewind(entries)
	s.Store.System(audit.Begin.Operation, audit.BeginInput{Incarnation: next, Backup: "daily", Digest: wire.Digest(""), Revision: s.Store.Published()})
	_, err := s.Store.Admin().Run(s.tb.Context(), &op.Call{Op: "cluster.resume", Input: op.JSON(`{}`)})
	s.check(err)
	if len(keyring) > 0 {
		s.seeds.Keyring = keyring[0]
	}
	s.start(s.seeds)
}

// network reaches the other side without a connection.
type network struct {
	solo.Offline
	side *Side
}

func (network) Probe(context.Context, *wire.Identity) error { return nil }

func (n network) Pair(ctx context.Context, p *connector.Pairing) (wire.PairAnswer, error) {
	inviter := n.side.Other
	_, err := connector.Pair.Call(ctx, inviter.Store.Gateway.System(), connector.PairInput{ID: inviter.ID, Identity: p.Identity, Agreement: p.Agreement})
	return wire.PairAnswer{AgreementDigest: wire.Digest(p.Agreement)}, err
}

func (network) Examine(context.Context, *connector.Connector) ([]connector.Finding, error) {
	return []connector.Finding{{Check: "port", OK: true}}, nil
}

var forgeOps = &op.Set{Noun: "forgery", Doc: "Statements that no release makes."}

type forgeInput struct {
	ID     urn.ID `json:"id"`
	Action string `json:"action"`
	Body   string `json:"body"`
}

var forge = op.NewCommand(forgeOps, op.Spec[forgeInput, op.Nothing]{
	Name: "state", Summary: "Write any statement.", Access: op.Internal("update"), Undo: connector.Stated,
}, func(tx *op.Tx, in forgeInput) (op.Nothing, error) {
	c, err := connector.FindInternal(tx, in.ID)
	if err == nil {
		c.Record(tx, op.System, in.Action, &op.Body{Text: op.JSON(in.Body)})
	}
	return op.Nothing{}, err
})

// Forge writes a statement with any body into the log, and returns it with the proof of growth that the other side needs.
func (s *Side) Forge(action, body string) (statement wire.Statement, growth wire.Growth) {
	s.tb.Helper()
	s.Store.System(forge.Operation, forgeInput{s.ID, action, body})
	s.prove(func(_ *op.View, p *connector.Prover) {
		statement, growth = s.statementOf(p, p.Head.Size), s.growthOf(p)
	})
	return statement, growth
}
