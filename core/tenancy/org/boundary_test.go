package org_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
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
