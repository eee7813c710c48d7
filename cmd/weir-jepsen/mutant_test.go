package main

import (
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/jepsen"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/retention"
)

// Each fault can still be planted: the texts that it changes are there, once,
// and what comes of it is Go. What has to notice it is named rightly.
func TestMutantsFitTheSource(t *testing.T) {
	names := map[string]bool{}
	for _, m := range mutants {
		if names[m.name] {
			t.Errorf("there are two faults %s", m.name)
		}
		names[m.name] = true
		dir := t.TempDir()
		if _, err := m.plant(t.Context(), dir); err != nil {
			t.Error(err)
			continue
		}
		planted, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil || len(planted) == 0 {
			t.Errorf("%s: no file was planted (%v)", m.name, err)
		}
		for _, file := range planted {
			if _, err := parser.ParseFile(token.NewFileSet(), file, nil, 0); err != nil {
				t.Errorf("%s: %v", m.name, err)
			}
		}
		if m.test != "" {
			continue
		}
		_, _, err = nemesis.Choose([]string{m.faults})
		if m.linkFault != "" {
			_, err = jepsen.ChooseLinkFaults([]string{m.linkFault})
		}
		if err != nil {
			t.Errorf("%s: %v", m.name, err)
		}
	}
	if _, err := find("no-such-fault"); err == nil {
		t.Error("a fault that there is not was found")
	}
}

// checkerTests names a test in jepsen/model for each workload without a planted defect of its own. The test gives the checker
// of the workload a history that it must reject.
var checkerTests = map[string]struct{ file, test string }{
	"contracts":   {"contract_test.go", "TestInvalidVersions"},
	"files":       {"file_test.go", "TestFile"},
	"grants":      {"org_test.go", "TestGrants"},
	"greedy":      {"greedy_test.go", "TestStoredAsCreated"},
	"invitations": {"org_test.go", "TestOneWinner"},
	"pairs":       {"org_test.go", "TestOrg"},
	"past":        {"exact_test.go", "TestRevisionRules"},
	"retention":   {"retention_test.go", "TestRetained"},
	"shares":      {"org_test.go", "TestOneWinner"},
	"slugs":       {"org_test.go", "TestOneWinner"},
}

// A defect counts for a workload only if that workload runs alone, because another one could detect it otherwise.
func TestEachWorkloadCanFail(t *testing.T) {
	for _, w := range append(slices.Concat(jepsen.Workloads(), jepsen.Optional()), &retention.Workload{}) {
		if slices.ContainsFunc(mutants, func(m mutant) bool { return m.workloads == w.Name() }) {
			continue
		}
		known, ok := checkerTests[w.Name()]
		if !ok {
			t.Errorf("the workload %s has no known way to fail; add a defect to planted.go, or a test of its checker to checkerTests", w.Name())
			continue
		}
		source, err := os.ReadFile(filepath.Join("..", "..", "jepsen", "model", known.file))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(source), "func "+known.test+"(") {
			t.Errorf("%s: jepsen/model/%s does not declare %s", w.Name(), known.file, known.test)
		}
	}
}
