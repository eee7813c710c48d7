//go:build e2e

package acceptance_test

import (
	"strings"
	"testing"
)

func TestRedactionGuide(t *testing.T) {
	shareCluster(t)
	out := runCommands(t, "redaction.md")
	expect(t, out, `"currency":"EUR","number":"************1111"`, `"redacted":["number"]`, `"count":0`)
	if strings.Contains(out, "4111111111111111") {
		t.Errorf("the number is in the output:\n%s", out)
	}
}
