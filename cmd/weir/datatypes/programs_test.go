//go:build e2e

package datatypes_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/datatypes"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/skip"
)

// redaction is the input of rule.create with which the programs hide fields from themselves.
const redaction = `{"name": "hide", "rule_type": "redaction", "effect": "deny",
	"targets": [{"target_type": "principal", "target_id": %q}],
	"conditions": {"redactions": {"data.salary": {}, "data.email": {"strategy": "omit"}}}}`

// project is a folder with the programs of testdata.
type project struct {
	t           *testing.T
	dir, binary string
	env         []string
}

func newProject(t *testing.T, options datatypes.Options, file string) *project {
	t.Helper()
	t.Parallel()
	binary, err := built.Weir(t.TempDir())
	check(t, err)

	p := &project{t: t, dir: t.TempDir(), binary: binary, env: os.Environ()}
	check(t, os.CopyFS(p.dir, os.DirFS("testdata")))
	p.write(file, generate(t, crm(t), options))

	return p
}

// startNode gives later programs a new node with the contracts of the model.
func (p *project) startNode() {
	p.t.Helper()
	node, err := nemesis.Launch(p.t.Context(), nemesis.Options{Binary: p.binary, Dir: p.t.TempDir(), Nodes: 1})
	check(p.t, err)
	p.t.Cleanup(func() { check(p.t, node.Close()) })
	p.env = append(p.env, "WEIR_SERVER="+node.Nodes()[0], "WEIR_TOKEN="+node.Root)

	p.run(p.binary, "model", "apply", "model.yaml", "--yes")
	root := strings.TrimSpace(p.run(p.binary, "principal", "me", "-o", "name"))
	p.env = append(p.env, "REDACTION="+fmt.Sprintf(redaction, root))
}

func (p *project) write(name, content string) {
	p.t.Helper()
	check(p.t, os.MkdirAll(filepath.Dir(filepath.Join(p.dir, name)), 0o700))
	check(p.t, os.WriteFile(filepath.Join(p.dir, name), []byte(content), 0o600))
}

func (p *project) try(args ...string) (string, error) {
	c := exec.CommandContext(p.t.Context(), args[0], args[1:]...)
	c.Dir = p.dir
	c.Env = p.env
	out, err := c.CombinedOutput()
	return string(out), err
}

func (p *project) run(args ...string) string {
	p.t.Helper()
	out, err := p.try(args...)
	if err != nil {
		p.t.Fatalf("%q failed: %v\n%s", args, err, out)
	}
	return out
}

func TestTypeScriptProgram(t *testing.T) {
	skip.Without(t, "node")
	skip.Without(t, "tsc")
	p := newProject(t, datatypes.Options{Language: "typescript"}, "model.ts")
	p.run(p.binary, "sdk", "typescript", "--package", "--dir", "node_modules/weir")

	p.run(strings.Fields(`tsc --strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess --noUnusedLocals
		--skipDefaultLibCheck --typeRoots none --module node16 --target es2022 --lib es2022 program.mts`)...)

	p.startNode()
	p.run("node", "program.mjs")
}

func TestPythonProgram(t *testing.T) {
	python := built.Python(t)
	mypy := skip.Without(t, "/usr/bin/mypy")
	p := newProject(t, datatypes.Options{Language: "python"}, "model.py")
	p.run(p.binary, "sdk", "python", "--dir", ".")

	p.run(mypy, "--strict", "--cache-dir", os.DevNull, "program.py")

	p.startNode()
	p.run(python, "-B", "program.py")
}

func TestGoPrograms(t *testing.T) {
	p := newProject(t, datatypes.Options{Language: "go", Package: "crm"}, "go/crm/model.go")
	p.run(p.binary, "sdk", "go", "--dir", ".")

	// In a workspace, the packages of this module come from the build cache.
	repository, err := filepath.Abs("../../..")
	check(t, err)
	p.write("go/go.mod", "module program\n\ngo 1.26\n")
	p.env = append(p.env, "GOWORK="+filepath.Join(p.dir, "go.work"))
	p.run("go", "work", "init", "go", "weir", repository)
	p.run("go", "vet", "./go/crm", "./go/sdk", "./weir/typed", "./weir/filter")

	out, _ := p.try("go", "build", "-gcflags=-e", "./go/mistakes")
	source, err := os.ReadFile("testdata/go/mistakes/mistakes.go")
	check(t, err)
	for i, line := range strings.Split(string(source), "\n") {
		want := strings.Contains(line, " // ")
		if got := strings.Contains(out, fmt.Sprintf("mistakes.go:%d:", i+1)); got != want {
			t.Errorf("the compiler refuses the line %q: %v, want %v\n%s", line, got, want, out)
		}
	}

	for _, program := range []string{"./go/client", "./go/sdk"} {
		p.startNode()
		p.run("go", "run", program)
	}
}
