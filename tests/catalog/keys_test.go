package catalog_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// The number of written keys determines the cost of a call. The head of the state is not
// counted.
func TestKeysOfACreate(t *testing.T) {
	ctx := context.Background()
	s := testkit.New(t)
	alice := s.User("alice")
	create := func(key string) (keys int) {
		t.Helper()
		return written(t, s, func() error {
			_, err := alice.Run(ctx, &op.Call{Op: objects.Create.Name, Input: op.JSON(`{"type":"note","data":{}}`), IdempotencyKey: key})
			return err
		})
	}
	create("")
	for _, row := range []struct {
		name, key string
		want      int
	}{
		{"header, owner's index, version, entry of the trail", "", 4},
		{"and the result under a key", "a key", 5},
	} {
		if got := create(row.key); got != row.want {
			t.Errorf("%s: %d keys, want %d", row.name, got, row.want)
		}
	}
}

// Files add no read to the calls for other objects. A get includes one read of the row that counts the redaction rules,
// and a write two each of the rows of the sealing, of the before-hooks and of its type's grants, and one that counts
// the rules with when. A get and an update also look for a connector. All of these are cached.
func TestReadsOfAnObjectWithoutFiles(t *testing.T) {
	t.Parallel()
	engine := &testkit.Reads{Engine: memdb.New()}
	alice := testkit.Bare(t, engine).User("alice")
	in := map[string]any{"type": "note", "data": map[string]any{}}
	id := testkit.Call(t, alice, op.Call{Op: "object.create"}, in)["id"]

	for _, c := range []struct {
		op   string
		in   map[string]any
		most int64
	}{
		{"object.create", in, 36},
		{"object.update", map[string]any{"id": id, "data": in}, 34},
		{"object.get", map[string]any{"id": id}, 17},
	} {
		engine.N.Store(0)
		testkit.Call(t, alice, op.Call{Op: c.op}, c.in)
		if engine.N.Load() > c.most {
			t.Errorf("%s reads %d rows, want at most %d", c.op, engine.N.Load(), c.most)
		}
	}
}

// written counts the keys that a call writes or deletes, except for the head and the edge of the tree.
func written(t *testing.T, s *testkit.Solo, call func() error) (keys int) {
	t.Helper()
	before := s.Engine.Published()
	if err := call(); err != nil {
		t.Fatal(err)
	}
	err := s.Engine.Dump(context.Background(), s.Engine.Published(), nil, func(v storage.Version) error {
		if v.Revision > before && key.SpaceID(v.Key) != key.AuditEdge.ID {
			keys++
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return keys - 1
}

// Each organization has one row and one key per index, and the audit trail has one entry for
// each created or changed entity. The membership here is an offer, which has one more index.
func TestKeysOfOrganizations(t *testing.T) {
	ctx, s := context.Background(), testkit.New(t)
	y, z := s.User(yan), s.User(zoe)
	gate := s.As(s.Host(gate))
	slug := "acme"
	var o org.Created
	var m org.Membership
	var i invitation.CreateOutput
	promised := make([]invitation.PreTuple, 100)
	for n := range promised {
		promised[n] = invitation.PreTuple{Relation: "reader", ObjectType: "doc", ObjectID: urn.ID(fmt.Sprintf("01890a5d-0c1e-7000-a000-%012x", n+1))}
	}
	invite := func(whom string, grants ...invitation.PreTuple) func() error {
		return func() (err error) {
			i, err = invitation.Create.Call(ctx, gate, invitation.CreateInput{
				ID: o.Org.ID, Identifier: whom, Role: tenancy.Member, ExpiresAt: state.Time(s.Clock.Now().UnixMicro()) + 1e9, PreTuples: grants,
			})
			return err
		}
	}
	accept := func() error {
		_, err := invitation.Accept.Call(ctx, gate, invitation.AcceptInput{ID: i.ID})
		return err
	}
	for _, row := range []struct {
		name string
		want int
		call func() error
	}{
		{"org.create with a slug", 20, func() (err error) { o, err = org.Create.Call(ctx, y, org.CreateInput{Slug: &slug}); return err }},
		{"org.update of the slug", 4, func() error {
			_, err := org.Update.Call(ctx, y, org.UpdateInput{ID: o.Org.ID, Slug: op.Put("other")})
			return err
		}},
		{"org.add_member", 11, func() (err error) {
			m, err = org.AddMember.Call(ctx, y, org.AddMemberInput{ID: o.Org.ID, UsrID: zoe, Role: tenancy.Member})
			return err
		}},
		{"membership.change_role", 16, func() (err error) {
			m, err = org.ChangeRole.Call(ctx, y, org.ChangeRoleInput{ID: m.ID, NewRole: tenancy.Editor})
			return err
		}},
		{"membership.suspend", 6, func() error { _, err := org.SuspendMember.Call(ctx, y, org.MembershipInput{ID: m.ID}); return err }},
		{"membership.reinstate", 7, func() error { _, err := org.ReinstateMember.Call(ctx, y, org.MembershipInput{ID: m.ID}); return err }},
		{"membership.self_leave", 7, func() error { _, err := org.Leave.Call(ctx, z, org.LeaveInput{ID: m.ID}); return err }},
		{"invitation.create", 7, invite("x")},
		{"a second one to the same", 13, invite("x")},
		{"invitation.accept by a new user", 28, accept},
		{"invitation.create with 100 grants", 7, invite("y", promised...)},
		{"its acceptance", 628, accept},
		{"org.revoke", 3, func() error { _, err := org.Revoke.Call(ctx, y, org.Input{ID: o.Org.ID}); return err }},
	} {
		if got := written(t, s, row.call); got != row.want {
			t.Errorf("%s: %d keys, want %d", row.name, got, row.want)
		}
	}
}
