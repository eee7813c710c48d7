//go:build e2e

package typescript_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/skip"
)

// project is a folder with the generated package and the files of testdata, and the cluster that they use.
type project struct {
	*nemesis.Processes
	dir, binary string
	env         []string
}

func newProject(t *testing.T, nodes int) *project {
	t.Helper()
	skip.Without(t, "node")
	skip.Without(t, "tsc")
	binary, err := built.Weir(t.TempDir())
	check(t, err)

	settings := []string{"WEIR_DEV_EXPOSE_TOKENS=true", "WEIR_TRUSTED_PROXIES=127.0.0.1"}
	options := nemesis.Options{Binary: binary, Dir: t.TempDir(), Nodes: nodes, Env: settings}
	cluster, err := nemesis.Launch(t.Context(), options)
	check(t, err)
	t.Cleanup(func() { check(t, cluster.Close()) })

	p := &project{Processes: cluster, dir: t.TempDir(), binary: binary}
	p.env = append(os.Environ(), "WEIR_SERVER="+strings.Join(p.Nodes(), ","), "WEIR_TOKEN="+p.Root)
	p.run(t, binary, "sdk", "typescript", "--package", "--dir", "node_modules/weir")
	check(t, os.CopyFS(p.dir, os.DirFS("testdata")))
	return p
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (p *project) write(t *testing.T, name, content string) {
	t.Helper()
	check(t, os.WriteFile(filepath.Join(p.dir, name), []byte(content), 0o600))
}

// run returns the output of a program that must succeed.
func (p *project) run(t *testing.T, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), args[0], args[1:]...)
	c.Dir = p.dir
	c.Env = p.env

	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%q failed: %v\n%s", args, err, out)
	}
	return string(out)
}
