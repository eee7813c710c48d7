package org_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

func TestBoundariesOfOrganizations(t *testing.T) { tenants.Run(t, "testdata/members.txt") }

func TestRuleKeepsAMemberFromLeavingBeforeLevel11(t *testing.T) {
	t.Parallel()

	tenants.Open(t, testkit.At(t, 10)).Play(`
		root rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"membership_change"}} rule=id
		root rule.bind {"id":"$rule","target_type":"scope","target_id":"$org"}
		otto scope.leave {"id":"$org"} -> permission-denied
		root rule.archive {"id":"$rule"}
		otto scope.leave {"id":"$org"}`)
}

func TestOnlyOwnersAreOfferedATransfer(t *testing.T) {
	t.Parallel()
	s := newOrgStage(t)
	id := createOrg(s, ann, "acme").Org.ID
	join(s, id, bea, tenancy.Admin)

	for _, c := range []struct {
		caller, org urn.ID
		want        fault.Code
	}{{ann, id, ""}, {bea, id, fault.PermissionDenied}, {ann, ann.WithPrefix(urn.PrefixOrg), fault.NotFound}} {
		s.Change(func(tx *op.Tx) {
			tx.Caller = op.Caller{ID: c.caller}
			testkit.ExpectCode(t, "a transfer by "+string(c.caller), tenancy.CheckTransferable(tx, c.org), c.want)
		})
	}
}

func TestListOfObjectsTakesOnlyItsOwnCursors(t *testing.T) {
	t.Parallel()
	s := newOrgStage(t)
	id := createOrg(s, ann, "acme").Org.ID

	for _, cursor := range []string{"nonsense", "a b c"} {
		in := org.ObjectsInput{ID: id, Paging: op.Paging{Cursor: cursor}}
		_ = testkit.Fails(t, fault.InvalidCursor, s.As(ann), org.Objects.Call, in)
	}
}

// The access rules of operations and rollbacks refuse these callers first.
func TestRanksDoNotDependOnAccessRules(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(`
		host org.add_member {"id":"$org","usr_id":"$pat","role":"owner"} left=id
		host org.add_member {"id":"$org","usr_id":"$zoe","role":"owner"} demoted=id`)
	before := s.Solo.Engine.Published()

	s.Play(`
		pat scope.leave {"id":"$org"}
		zoe membership.change_role {"id":"$demoted","new_role":"member"}
		una membership.change_role {"id":"$otto_mem","new_role":"owner"}`)

	for _, name := range []string{"left", "demoted", "otto_mem"} {
		err := s.Revert("ada", tenancy.EntityMembership, urn.ID(s.Names[name]), before)
		testkit.ExpectCode(t, "an admin reverts "+name, err, fault.RoleHierarchy)
	}

	in := org.AddMemberInput{ID: urn.ID(s.Names["org"]), UsrID: urn.ID(s.Names["eve"]), Role: tenancy.Guest}
	testkit.ExpectCode(t, "a member adds a guest", s.Execute("zoe", org.AddMember.Operation, in), fault.PermissionDenied)
}
