package agents

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/remote"
)

func TestProgramPathKeepsALink(t *testing.T) {
	running, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	link := filepath.Join(dir, "weir")
	if err := os.Symlink(running, link); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	t.Chdir(dir)
	for name, want := range map[string]string{"weir": link, "./weir": link, link: link, "missing": running, "/bin/sh": running} {
		if got := programPath(name); got != want {
			t.Errorf("started as %s: got %s, want %s", name, got, want)
		}
	}
}

func TestConfigurationIsJSONForAnyPath(t *testing.T) {
	const program = `/opt/my "tools"\100%s/weir`
	text, err := configuration(program, remote.Endpoint{Servers: []string{remote.DefaultServer}})
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for line := range strings.Lines(text) {
		var file map[string]map[string]struct{ Command string }
		if json.Unmarshal([]byte(line), &file) != nil {
			continue
		}
		for _, servers := range file {
			if servers["weir"].Command == program {
				found++
			}
		}
	}
	if found != 2 || !strings.Contains(text, "-- '"+program+"' mcp") {
		t.Errorf("the program is missing from:\n%s", text)
	}
}
