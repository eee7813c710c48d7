package ci_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"
)

type job struct {
	Strategy struct{ Matrix struct{ Parts []string } }
	Steps    []step
}

type step struct{ Run string }

func runsParts(s step) bool { return strings.HasSuffix(s.Run, ".ci/run ${{ matrix.parts }}") }

func TestWorkflowRunsAllDefaultParts(t *testing.T) {
	t.Parallel()
	script, err := os.ReadFile("../../.ci/run")
	if err != nil {
		t.Fatal(err)
	}

	want := []string{"vulnerabilities"} // it needs the network, so it is not a default part
	for _, list := range regexp.MustCompile(`(?m)^(?:parts|beside)=\(([^)]*)\)`).FindAllSubmatch(script, -1) {
		want = append(want, strings.Fields(string(list[1]))...)
	}

	text, err := os.ReadFile("../../.github/workflows/ci.yml")
	if err != nil {
		t.Fatal(err)
	}

	var workflow struct{ Jobs map[string]job }
	if err := yaml.Unmarshal(text, &workflow); err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, j := range workflow.Jobs {
		if slices.ContainsFunc(j.Steps, runsParts) {
			got = append(got, strings.Fields(strings.Join(j.Strategy.Matrix.Parts, " "))...)
		}
	}

	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the parts of .ci/run all (-) differ from the parts of the workflow (+):\n%s", diff)
	}
}
