package modelkey_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/tenants"
)

func TestScopes(t *testing.T) { tenants.Run(t, "testdata/scopes.txt") }

func TestOtherRecords(t *testing.T) { tenants.Run(t, "testdata/records.txt") }
