//go:build e2e

package acceptance_test

import (
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

func TestFilesGuide(t *testing.T) {
	shareCluster(t)
	for _, program := range []string{"openssl", "curl"} {
		skip.Without(t, program)
	}
	expect(t, runCommands(t, "files.md"), "Größe 1.txt", "hello\n", "hello\n", `"lang":"en"`, "draft\n", `"version":2`, "version-conflict",
		"first draft\n", "final text\n", `"key":"inbox/scan.txt"`, "Upload-Offset: 4", "one two.", "retain_until", "legal-hold")
}
