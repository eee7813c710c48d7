//go:build e2e

package webapps_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// released has a folder for each release with the examples that its manual has added or changed. NAME.want is the
// output of NAME.
const released = "testdata/released"

// TestReleasedExamples runs the examples of earlier manuals with the current clients and a current node.
func TestReleasedExamples(t *testing.T) {
	t.Parallel()
	examples := releasedExamples(t)
	if len(examples) == 0 {
		t.Fatalf("%s has no examples", released)
	}

	p := projectFor(t, examples)
	for _, example := range examples {
		t.Run(strings.TrimPrefix(example, released+"/"), func(t *testing.T) {
			if got, want := p.runExample(t, example), string(readFile(t, example+".want")); got != want {
				t.Errorf("the example prints\n%s\nwant\n%s", got, want)
			}
		})
	}
}

func releasedExamples(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob(released + "/*/*")
	check(t, err)
	return slices.DeleteFunc(files, func(file string) bool { return filepath.Ext(file) == ".want" })
}

// projectFor returns a project in which the TypeScript among some examples is compiled.
func projectFor(t *testing.T, examples []string) *project {
	t.Helper()
	p := newProject(t, 1)
	var typed []string
	for _, example := range examples {
		if filepath.Ext(example) == ".mts" {
			typed = append(typed, strings.TrimPrefix(example, "testdata/"))
		}
	}

	if typed != nil {
		p.compile(t, typed...)
	}
	return p
}

// varying matches IDs, and the durations of pytest.
var varying = regexp.MustCompile(`[0-9a-f]{32}|in \d+\.\d+s( \(.*\))?`)

// runExample runs an example as a new user, and returns its output without the parts that vary.
func (p *project) runExample(t *testing.T, example string) string {
	t.Helper()
	root, err := weirclient.New(p.Nodes(), p.Root)
	check(t, err)
	defer root.Close()

	python := built.Python(t)
	path := strings.Join([]string{filepath.Dir(p.binary), filepath.Dir(python), os.Getenv("PATH")}, ":")
	reader := *p
	reader.env = slices.Concat(p.env, []string{"PATH=" + path, "PYTHONPATH=.", "WEIR_TOKEN=" + newUser(t, root).token})

	// The node of the test takes the place of the development node.
	source := strings.ReplaceAll(string(readFile(t, example)), "http://127.0.0.1:8420", p.Nodes()[0])
	file := strings.TrimPrefix(example, "testdata/")
	p.write(t, file, source)

	command := []string{python, "run_example.py", file}
	switch extension := filepath.Ext(file); {
	case extension == ".mts" && strings.Contains(source, "https://"): // a page of a browser, which is only compiled
		return ""
	case extension == ".mts":
		command = []string{"node", strings.TrimSuffix(file, ".mts") + ".mjs"}
	case extension == ".sh": // it may create users
		reader.env = append(reader.env, "WEIR_TOKEN="+p.Root)
		command = []string{"bash", "-e", file}
	case extension == ".go":
		p.run(t, p.binary, "sdk", "go", "--dir", "generated")
		command = []string{"go", "-C", "generated/weir", "run", filepath.Join(p.dir, file)}
	case strings.Contains(source, "weir.scoped"): // it starts its own node
		reader.env = append(reader.env, "WEIR_SERVER=", "WEIR_TOKEN=")
	case strings.Contains(source, "\ndef test_"):
		command = []string{python, "-m", "pytest", "-q", "--import-mode=importlib", file}
	}
	return varying.ReplaceAllString(reader.run(t, command...), "*")
}
