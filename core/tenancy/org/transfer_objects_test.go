package org_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/tenants"
)

func TestRefusedHandovers(t *testing.T) { tenants.Run(t, "testdata/handover.txt") }
