//go:build e2e

package acceptance_test

import "testing"

func TestA24_03RedactionGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "redaction.md"), `"currency":"EUR","number":"************1111"`, `redacted    ["number"]`, "count     0")
}
