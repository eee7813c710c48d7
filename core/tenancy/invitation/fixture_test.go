package invitation_test

import (
	"context"
	"testing"
	"time"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	ann  urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"
	bea  urn.ID = "usr_01890a5d0c1e7000a0000000000000a2"
	cyd  urn.ID = "usr_01890a5d0c1e7000a0000000000000a3"
	dan  urn.ID = "usr_01890a5d0c1e7000a0000000000000a4"
	eve  urn.ID = "usr_01890a5d0c1e7000a0000000000000a5"
	host urn.ID = "svc_01890a5d0c1e7000a0000000000000a6"
	tool urn.ID = "svc_01890a5d0c1e7000a0000000000000b2"
	chef urn.ID = "svc_01890a5d0c1e7000a0000000000000b3"
)

// invitationFixture is a store with an organization of ann's, in which bea is an administrator and cyd a
// member. dan and eve are users, host acts for all of them, chef administers the cluster, and
// tool is a service account.
type invitationFixture struct {
	*testkit.Solo
	t      *testing.T
	tokens map[urn.ID]string
	org    urn.ID
}

func newInvitationFixture(t *testing.T) *invitationFixture {
	t.Helper()
	return newInvitationFixtureOn(t, memdb.New())
}

func newInvitationFixtureOn(t *testing.T, engine storage.Engine) *invitationFixture {
	t.Helper()
	y := &invitationFixture{Solo: testkit.Over(t, engine), t: t, tokens: map[urn.ID]string{"": "", "root": ""}}
	y.tokens["root"] = y.Root
	for _, id := range []urn.ID{ann, bea, cyd, dan, eve} {
		y.tokens[id] = y.Token(id)
	}
	for _, id := range []urn.ID{host, tool, chef} {
		mustAs(y, "root", identity.Create, identity.CreateInput{ID: id, Kind: "service"})
		y.key(id)
	}
	mustAs(y, "root", identity.Permit, identity.PermitInput{ID: host, Permission: op.ActAsHost})
	mustAs(y, "root", identity.Permit, identity.PermitInput{ID: chef, Permission: op.Administer})
	y.org = mustAs(y, ann, org.Create, org.CreateInput{}).Org.ID
	y.join(bea, tenancy.Admin)
	y.join(cyd, tenancy.Member)
	return y
}

// key creates an API key for a principal.
func (y *invitationFixture) key(id urn.ID) {
	y.t.Helper()
	y.tokens[id] = mustAs(y, "root", apikey.Create, apikey.CreateInput{PrincipalID: id, Name: "test"}).Token
}

// join adds a member through an invitation.
func (y *invitationFixture) join(who urn.ID, role tenancy.Role) urn.ID {
	y.t.Helper()
	text := string(who) + "@joins"
	i := y.invite(host, invitation.CreateInput{Identifier: text, Role: role})
	return mustAs(y, forUser(who), invitation.Accept, invitation.AcceptInput{ID: i.ID, Text: &text}).Membership.ID
}

// actor is a host and the user that it acts for.
type actor struct{ token, user urn.ID }

// forUser returns the host acting for a user.
func forUser(id urn.ID) actor { return actor{host, id} }

type runner struct {
	edge  op.Runner
	token string
	actAs urn.ID
	idem  string
}

func (r runner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Token, c.ActAs, c.IdempotencyKey = r.token, r.actAs, r.idem
	return r.edge.Run(ctx, &c)
}

func (y *invitationFixture) as(who any) runner {
	y.t.Helper()
	a, ok := who.(actor)
	if !ok {
		id, isID := who.(urn.ID)
		if !isID {
			id = urn.ID(who.(string))
		}
		a = actor{token: id}
	}
	token, known := y.tokens[a.token]
	if !known {
		y.t.Fatalf("%s has no key", a.token)
	}
	return runner{edge: y.Gateway, token: token, actAs: a.user}
}

// operation is a command or query.
type operation[In, Out any] interface {
	Call(ctx context.Context, r op.Runner, in In) (Out, error)
}

// doAs makes a call as a principal ID, "" for an anonymous caller, or an actor.
func doAs[In, Out any](y *invitationFixture, who any, o operation[In, Out], in In) (Out, error) {
	y.t.Helper()
	return o.Call(context.Background(), y.as(who), in)
}

func mustAs[In, Out any](y *invitationFixture, who any, o operation[In, Out], in In) Out {
	y.t.Helper()
	return testkit.Do(y.t, y.as(who), o.Call, in)
}

// later returns a time relative to now.
func (y *invitationFixture) later(d time.Duration) state.Time {
	return state.Time(y.Clock.Now().Add(d).UnixMicro())
}

// filled returns an input with the required fields set.
func (y *invitationFixture) filled(in invitation.CreateInput) invitation.CreateInput {
	if in.ID == "" {
		in.ID = y.org
	}
	if in.Identifier == "" {
		in.Identifier = "dan@example.com"
	}
	if in.Role == "" {
		in.Role = tenancy.Member
	}
	if in.ExpiresAt == 0 {
		in.ExpiresAt = y.later(time.Hour)
	}
	return in
}

func (y *invitationFixture) invite(as any, in invitation.CreateInput) invitation.CreateOutput {
	y.t.Helper()
	return mustAs(y, as, invitation.Create, y.filled(in))
}

func (y *invitationFixture) get(id urn.ID) invitation.Invitation {
	y.t.Helper()
	return mustAs(y, host, invitation.Get, invitation.Input{ID: id})
}

// accept accepts an invitation; identifier and token are optional.
func (y *invitationFixture) accept(who any, id urn.ID, text, token string) (invitation.Accepted, error) {
	y.t.Helper()
	in := invitation.AcceptInput{ID: id}
	if text != "" {
		in.Text = &text
	}
	if token != "" {
		in.Token = &token
	}
	return doAs(y, who, invitation.Accept, in)
}

// known creates a user with an identifier and an API key.
func (y *invitationFixture) known(text string) urn.ID {
	y.t.Helper()
	elsewhere := mustAs(y, eve, org.Create, org.CreateInput{}).Org.ID
	i := y.invite(eve, invitation.CreateInput{ID: elsewhere, Identifier: text})
	made := mustAs(y, host, invitation.Accept, invitation.AcceptInput{ID: i.ID})
	id := *made.Invitation.InvitedUserID
	y.key(id)
	return id
}

// doc is a document of an application.
const doc = "01890a5d-0c1e-7000-a000-0000000000d1"

// holds reports whether a user has a relation to a document.
func (y *invitationFixture) holds(user urn.ID, relation string, object urn.ID) bool {
	y.t.Helper()
	return mustAs(y, host, tuple.Check, tuple.CheckInput{SubjectType: "usr", SubjectID: user, Relation: &relation, ObjectType: "doc", ObjectID: object}).Allowed
}
