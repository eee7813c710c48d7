package main

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"testing"

	"github.com/weir-store/weir/jepsen"
	"github.com/weir-store/weir/jepsen/nemesis"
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
		if _, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, "planted.go"), nil, 0); err != nil {
			t.Errorf("%s: %v", m.name, err)
		}
		if m.test != "" {
			continue
		}
		_, _, err := nemesis.Choose([]string{m.faults})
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
