//go:build !failpoints

package failpoint

import "testing"

// Without the build tag, fail points have no effect and no cost.
func TestNothingHappens(t *testing.T) {
	t.Setenv("WEIR_FAILPOINTS", "test.here=error(broken); clock=1h")
	here := New("test.here")
	if Enabled || here.Hit() != nil || Skew() != 0 {
		t.Error("a failpoint works in a program that was built without them")
	}
	if len(declared) != 1 || declared[0] != here {
		t.Errorf("points are %v", declared)
	}
}
