package size

import (
	"os"
	"testing"
)

// Long skips a test that is expensive even in its small size, unless the build tag e2e or the variable TEST_WEIR_LONG is set.
// .ci/run test runs these tests after the others. Call it in the function of the test itself, where that script finds it.
func Long(t *testing.T) {
	t.Helper()
	if !isFull && os.Getenv("TEST_WEIR_LONG") == "" {
		t.Skip("a long test; set TEST_WEIR_LONG=1 to run it")
	}
}
