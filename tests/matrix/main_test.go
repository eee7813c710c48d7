package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestEachTestHasARequirement fails for a test whose name has an ID that is not in requirements.
func TestEachTestHasARequirement(t *testing.T) {
	files, err := filepath.Glob("../acceptance/*_test.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	there := map[string]bool{}
	declared := regexp.MustCompile(`(?m)^func (TestA[0-9]+_\w+)\(t \*testing\.T\)`)
	for _, f := range files {
		source, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range declared.FindAllSubmatch(source, -1) {
			there[string(m[1])] = true
		}
	}
	for test := range there {
		if !known(idOf(test)) {
			t.Errorf("%s: nothing is asked under the id %q", test, idOf(test))
		}
	}
}

func known(id string) bool {
	for _, a := range requirements {
		if a.id == id {
			return true
		}
	}
	return false
}

func TestPage(t *testing.T) {
	ended, err := results(strings.NewReader(`{"Action":"start"}
{"Action":"run","Test":"TestA9_01Document"}
{"Action":"pass","Test":"TestA9_01Document/part"}
{"Action":"fail","Test":"TestA9_01Document"}
{"Action":"pass","Test":"TestA10_03Clients"}
{"Action":"pass","Test":"TestObjects"}
`))
	if err != nil {
		t.Fatal(err)
	}
	all := requirements
	t.Cleanup(func() { requirements = all })
	requirements = append([]requirement{{"A0-01", "a requirement without its feature", "files"}}, all...)
	got := page(ended)
	for _, want := range []string{
		"| `TestA9_01Document` | **failed** |\n", "| `TestA10_03Clients` | passed |\n", "| | missing |\n", "| | missing: waits for files |\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the page lacks %q:\n%s", want, got)
		}
	}
	if strings.Contains(got, "TestObjects") || strings.Contains(got, "/part") {
		t.Errorf("the page names what nobody asked for:\n%s", got)
	}
}

func TestNothingRan(t *testing.T) {
	for _, text := range []string{"", `{"Action":"fail","Package":"x"}`, "build failed"} {
		if _, err := results(strings.NewReader(text)); err == nil {
			t.Errorf("%q gives a page", text)
		}
	}
}
