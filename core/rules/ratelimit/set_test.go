package ratelimit_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/tests/testkit"
)

// A missing entity has no version that a precondition can name. Earlier feature levels did not
// check this.
func TestPreconditionsOfWhatIsNotThere(t *testing.T) {
	for _, row := range []struct {
		name  string
		level uint64
		match []uint64
		code  fault.Code
	}{
		{"a version of nothing", 5, []uint64{3}, fault.VersionConflict},
		{"a version of nothing, before", 4, []uint64{3}, ""},
		{"nothing is there", 5, []uint64{op.MustNotExist}, ""},
		{"something is there", 5, []uint64{op.MustNotExist, op.MustNotExist}, fault.VersionConflict},
		{"something is there, before", 4, []uint64{op.MustNotExist, op.MustNotExist}, fault.VersionConflict},
		{"the version that is there", 5, []uint64{op.MustNotExist, 1, 2}, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := testkit.At(t, row.level)
			var err error
			for i, match := range row.match {
				if err != nil {
					t.Fatal(err)
				}
				input, failed := op.Marshal(ratelimit.SetInput{Name: "x", Units: new(int64(1000 + i))})
				if failed != nil {
					t.Fatal(failed)
				}
				_, err = s.Admin().Run(t.Context(), &op.Call{Op: "limit.set", Input: input, IfMatch: match})
			}
			f, refused := fault.Of(err)
			if refused != (row.code != "") || refused && (f.Code != row.code || f.Status() != 412) {
				t.Errorf("got %v, want %q", err, row.code)
			}
		})
	}
}
