package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestGroupsOffersAndSuccessors(t *testing.T) { tenants.Run(t, "testdata/members.txt") }

func TestOneCommandPassesOnAtMost200Scopes(t *testing.T) {
	t.Parallel()
	s := stage.New(t)
	root := s.Principal("root", op.Administer)
	alice := s.Principal("alice")
	s.Principal("bob")

	var last tenancy.Scope
	for range 201 {
		last = testkit.Do(t, alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"})
	}

	in := identity.ArchiveInput{ID: "alice", TransferTo: "bob"}
	_ = testkit.Fails(t, fault.LimitExceeded, root, identity.Archive.Call, in)

	testkit.Do(t, alice, tenancy.Archive.Call, tenancy.ScopeInput{ID: last.ID})
	testkit.Do(t, root, identity.Archive.Call, in)
}

func TestFrozenScopeIsNotPassedOnBeforeLevel11(t *testing.T) {
	t.Parallel()

	tenants.Open(t, testkit.At(t, 10)).Play(`
		root auth.register {"email":"ed@example.com","password":"Correct-Horse-7"} verification=verification_token
		anonymous auth.verify {"token":"$verification"}
		anonymous auth.login {"identifier":"ed@example.com","password":"Correct-Horse-7"} session=access_token
		login session
		session scope.create {"name":"mine"} mine=id
		session scope.freeze {"id":"$mine"}
		session user.disable {"transfer_to":"$zoe"} -> scope-frozen
		session scope.unfreeze {"id":"$mine"}
		session user.disable {"transfer_to":"$zoe"}`)
}

func TestLeavingBeforeLevel11(t *testing.T) {
	t.Parallel()

	tenants.Open(t, testkit.At(t, 10)).Play(`
		pat scope.create {"name":"team"} team=id
		root principal.create {"kind":"group"} group=id
		root relationship.add {"parent_id":"$group","child_id":"$zoe"}
		pat scope.add_member {"id":"$team","principal_id":"$group"}
		pat scope.add_member {"id":"$team","principal_id":"$zoe"}
		pat scope.freeze {"id":"$team"}
		zoe scope.leave {"id":"$team"} -> scope-frozen
		pat scope.unfreeze {"id":"$team"}
		zoe scope.leave {"id":"$team"} -> still_by=`)
}

func TestMembershipsOfAPrincipalTakeNoCursorOfAnother(t *testing.T) {
	t.Parallel()
	tr := setUp(t)
	foreign := tr.add("alice", tr.scope, "sam", tenancy.Viewer).ID

	for _, cursor := range []urn.ID{foreign, tr.scope.WithPrefix(urn.PrefixMembership)} {
		in := tenancy.OfPrincipalInput{ID: "bob", Paging: op.Paging{Cursor: string(cursor)}}
		_ = testkit.Fails(t, fault.InvalidCursor, tr.As("bob"), tenancy.OfPrincipal.Call, in)
	}
}
