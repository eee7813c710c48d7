package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/tenants"
)

func TestScopesOfPlugins(t *testing.T) { tenants.Run(t, "testdata/plugins.txt") }
