package contract_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/tenants"
)

func TestDefaults(t *testing.T) { tenants.Run(t, "testdata/defaults.txt") }
