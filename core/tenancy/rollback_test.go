package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRollbacksMeetTheChecksOfOperations(t *testing.T) { tenants.Run(t, "testdata/rollback.txt") }

func TestRollbackEndsTheMembershipOfATeamBeforeLevel12(t *testing.T) {
	t.Parallel()

	tenants.Open(t, testkit.At(t, 11)).Play(`
		una org.get {"id":"$org"} before=@
		una principal.create {"kind":"team","org_id":"$org"} team=id
		una scope.is_member {"id":"$org","principal_id":"$team"} seat=memberships.0.id
		una rollback.create {"target":"$seat","at":"$before"}
		una scope.is_member {"id":"$org","principal_id":"$team"} -> is_member=false`)
}
