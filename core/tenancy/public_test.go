package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/tenants"
)

func TestPublicScopes(t *testing.T) { tenants.Run(t, "testdata/public.txt") }
