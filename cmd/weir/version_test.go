package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/buildinfo"
)

func TestVersionNamesTheRelease(t *testing.T) {
	t.Parallel()
	if strings.Split(buildinfo.Release, ".")[1] != fmt.Sprint(system.Level) {
		t.Errorf("the release %s does not have the number of the feature level %d", buildinfo.Release, system.Level)
	}
	text := "weir " + buildinfo.Release + " (commit unknown)\n" // go test records none
	for line, want := range map[string]string{
		"version":         text,
		"--version":       text,
		"version -o json": fmt.Sprintf(`{"version":%q,"commit":"","level":%d}`+"\n", buildinfo.Release, system.Level),
	} {
		if got, status := execute(t, newRoot("version"), strings.Fields(line)...); status != 0 || got != want {
			t.Errorf("weir %s: status %d, %q, want %q", line, status, got, want)
		}
	}
	page, err := os.ReadFile("../../docs/compatibility.md")
	if err != nil || !strings.Contains(string(page), "\n| "+buildinfo.Release+" |") {
		t.Errorf("docs/compatibility.md does not list the release %s: %v", buildinfo.Release, err)
	}
}
