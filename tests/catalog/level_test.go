package catalog_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// Released commands work before the newest feature level is raised, which a new prepared member could prevent.
func TestReleasedLevel(t *testing.T) {
	size.Long(t)
	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		for _, released := range []uint64{10, 11, 12} {
			newer := func(x step) bool { o, ok := catalog.Lookup(x.op); return ok && o.Since > released }
			if o.Kind != op.KindCommand || newer(sc.call) || slices.ContainsFunc(sc.before, newer) {
				continue
			}
			sc := sc
			if released < feature.Offers.Level() {
				sc.before = slices.DeleteFunc(slices.Clone(sc.before), func(x step) bool { return strings.Contains(x.input, "trust_all_users") })
			}
			if o == system.RaiseLevel.Operation {
				sc.call.input = fmt.Sprintf(`{"level":%d}`, released+1)
			}
			play(t, testkit.At(t, released), seed, sc).must(sc.call)
		}
	})
}
