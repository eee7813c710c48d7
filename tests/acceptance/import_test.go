//go:build e2e

package acceptance_test

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
)

var importRows = flag.Int("import-rows", 20_000, "rows that TestImportSurvivesKills imports")

// The leader is killed three times and the command once. Each row then exists once.
func TestImportSurvivesKills(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	s := &side{Processes: r.Processes, dir: r.dir}
	want := []string{"n"}
	for n := range *importRows {
		want = append(want, fmt.Sprint(n))
	}
	table := save(t, "in.csv", strings.Join(want, "\n"))

	// The report goes through a pipe, so the command cannot run far ahead of the test.
	start := func(more ...string) (id string, report *bufio.Scanner, kill, wait func() error) {
		c := r.Command(t.Context(), append([]string{"import", table, "--type", "row", "--report", "/dev/stdout", "--timeout", "2m"}, more...)...)
		out, err := c.StdoutPipe()
		noError(t, err)
		messages, err := c.StderrPipe()
		noError(t, err)
		noError(t, c.Start())
		if _, err := fmt.Fscanf(messages, "import ID: %s\n", &id); err != nil {
			t.Fatal(err)
		}
		return id, bufio.NewScanner(out), c.Process.Kill, c.Wait
	}
	advance := func(report *bufio.Scanner, rows int) {
		for range rows {
			if !report.Scan() {
				t.Fatal("the import ended early")
			}
		}
	}
	killLeader := func() {
		leader := r.leader(t)
		noError(t, r.Kill(leader))
		noError(t, r.Restart(t.Context(), leader))
	}
	step := *importRows / 8
	id, report, kill, wait := start()
	for range 2 {
		advance(report, step)
		killLeader()
	}
	advance(report, step)
	noError(t, kill())
	if wait() == nil {
		t.Fatal("the import was complete before it was killed")
	}
	_, report, _, wait = start("--resume", id)
	advance(report, 5*step)
	killLeader()
	for report.Scan() {
	}
	noError(t, wait())

	exported := filepath.Join(t.TempDir(), "out.csv")
	s.weir(t, "export", exported, "--type", "row")
	text, err := os.ReadFile(exported)
	noError(t, err)
	got := strings.Fields(strings.TrimPrefix(string(text), "\uFEFF"))
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("%d objects, of which %d differ; want %d", len(got)-1, len(slices.Compact(got))-1, *importRows)
	}
}
