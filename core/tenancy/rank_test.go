package tenancy_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRefusedTransferNamesTheLevelOfAnOwner(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)

	var err error
	s.Script.Change(func(tx *op.Tx) {
		tx.Caller = op.Caller{ID: urn.ID(s.Names["ada"])}
		err = tenancy.CheckTransferable(tx, urn.ID(s.Names["org"]))
	})

	want := fault.Member{Name: "required_level", Value: op.Own.String()}
	if f, ok := fault.Of(err); !ok || !slices.Contains(f.Members, want) {
		t.Errorf("an admin transfers the organization: got %#v, want a fault with %v", f, want)
	}
}

// The end of the freeze would not help the caller.
func TestRollbackReportsAHigherRankBeforeAFreeze(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	before := s.Solo.Engine.Published()
	s.Play(`
		host membership.change_role {"id":"$otto_mem","new_role":"owner"}
		una org.freeze {"id":"$org"}`)

	err := s.Revert("ada", tenancy.EntityMembership, urn.ID(s.Names["otto_mem"]), before)
	testkit.ExpectCode(t, "an admin reverts the role of an owner", err, fault.RoleHierarchy)
}

func TestRuleKeepsAHostFromLeavingForAMember(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(`
		root rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"membership_change"}} rule=id
		root rule.bind {"id":"$rule","target_type":"scope","target_id":"$org"}`)

	var err error
	s.Script.Change(func(tx *op.Tx) {
		tx.Caller = op.Caller{ID: urn.ID(s.Names["host"]), Permissions: []op.Permission{op.ActAsHost}}
		_, err = op.Execute(org.Leave.Operation, tx, org.LeaveInput{ID: urn.ID(s.Names["otto_mem"])})
	})
	testkit.ExpectCode(t, "a host leaves for a member", err, fault.PermissionDenied)
}
