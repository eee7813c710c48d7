package share_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/tenants"
)

func TestRefusedLinks(t *testing.T) { tenants.Run(t, "testdata/links.txt") }
