package size

import (
	"flag"
	"strconv"
	"testing"
)

// Checks lowers the number of random cases of rapid.Check from 100 to small until the test ends, unless the build tag e2e is set
// or the caller chose another number. The test must not be parallel, because the number is a flag of the whole program.
func Checks(tb testing.TB, small int) {
	tb.Helper()
	const full = "100"
	checks := flag.Lookup("rapid.checks").Value
	if isFull || checks.String() != full {
		return
	}
	_ = checks.Set(strconv.Itoa(small)) // numbers are always accepted
	tb.Cleanup(func() { _ = checks.Set(full) })
}
