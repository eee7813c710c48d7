package testkit

import (
	"strings"
	"testing"
)

// Contains fails the test for each of the texts that out lacks.
func Contains(tb testing.TB, out string, texts ...string) {
	tb.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			tb.Errorf("%q is missing:\n%.3000s", text, out)
		}
	}
}
