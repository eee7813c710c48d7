package noninterference_test

import (
	"testing"

	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

func newStore(t *testing.T, level uint64) *testkit.Solo {
	t.Helper()
	if level == system.Level {
		s := testkit.Bare(t, memdb.New())
		s.Seal() // so that Dan can purge, and change tiers
		return s
	}
	return testkit.At(t, level)
}
