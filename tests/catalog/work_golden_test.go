package catalog_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/tests/size"
)

var updateWork = flag.Bool("update-work", false, "write "+workFile)

const workFile = "testdata/work.golden"

// goldenWork has the exact work of each case in its small size. Work decides outcomes, so replicas of two releases diverge if it
// changes within a released feature level, also by an optimization.
type goldenWork struct {
	mu    sync.Mutex // guards units
	units map[string]string
}

func loadGoldenWork(t *testing.T) *goldenWork {
	t.Helper()
	text, err := os.ReadFile(workFile)
	if err != nil {
		t.Fatal(err)
	}
	g := &goldenWork{units: map[string]string{}}
	for line := range strings.Lines(string(text)) {
		name, units, _ := strings.Cut(strings.TrimSpace(line), " ")
		g.units[name] = units
	}
	if *updateWork {
		clear(g.units)
		t.Cleanup(func() { g.save(t) })
	}
	return g
}

func (g *goldenWork) save(t *testing.T) {
	t.Helper()
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(g.units)) {
		text = fmt.Appendln(text, name, g.units[name])
	}
	if err := os.WriteFile(workFile, text, 0o600); err != nil {
		t.Error(err)
	}
}

// compare checks the work of a subtest.
func (g *goldenWork) compare(t *testing.T, work int64) {
	t.Helper()
	_, name, _ := strings.Cut(t.Name(), "/")
	got := fmt.Sprint(work)
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case size.Of(false, true):
	case *updateWork:
		g.units[name] = got
	case got != g.units[name]:
		t.Errorf("the work is %s, want %q; a change needs a feature level that is not released, and then run this test with -update-work", got, g.units[name])
	}
}
