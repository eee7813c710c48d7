package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/tenants"
)

func TestRollbacksMeetTheChecksOfOperations(t *testing.T) { tenants.Run(t, "testdata/rollback.txt") }
