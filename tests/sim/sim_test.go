package sim

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/history"
)

var (
	schedules = flag.Int("schedules", 3, "how many schedules to run")
	first     = flag.Uint64("seed", 1, "the seed of the first schedule; the next one follows")
	keep      = flag.String("keep", filepath.Join(os.TempDir(), "weir-sim"), "folder for the data of failing schedules")
	verbose   = flag.Bool("log", false, "write the logs of the nodes to standard error")
)

func options() (o Options) {
	if *verbose {
		o.Log = slog.New(slog.NewTextHandler(os.Stderr, nil))
	}
	return o
}

// tally sums up the results of many runs.
type tally struct {
	mu                          sync.Mutex // guards all below
	runs, failed, void, install int
	calls                       map[history.Outcome]int
	recovery, virtual           time.Duration
}

func (y *tally) add(r *Report) {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.runs++
	y.install += r.Installs
	y.virtual += r.Virtual
	y.recovery = max(y.recovery, r.Recovery)
	for o, n := range r.Calls {
		y.calls[o] += n
	}
	if r.Void() {
		y.void++
	}
	if len(r.Violations) > 0 {
		y.failed++
	}
}

// kept saves the data of a failing schedule and returns the folder.
func kept(t *testing.T, r *Report) string {
	t.Helper()
	dir := filepath.Join(*keep, fmt.Sprint("seed-", r.Schedule.Seed))
	if err := r.Save(dir); err != nil {
		t.Error(err)
	}
	return dir
}

// startLog creates a file with the logs of a schedule's nodes. It is left if the schedule fails, and also
// after a panic in a goroutine or a timeout, which end the process without the name of a test.
func startLog(t *testing.T, seed uint64) (o Options, done func(failed bool)) {
	t.Helper()
	if err := os.MkdirAll(*keep, 0o700); err != nil {
		t.Fatal(err)
	}
	file, err := os.Create(filepath.Join(*keep, fmt.Sprintf("seed-%d.log", seed)))
	if err != nil {
		t.Fatal(err)
	}
	var to io.Writer = file
	if *verbose {
		to = io.MultiWriter(file, os.Stderr)
	}
	o.Log = slog.New(slog.NewTextHandler(to, nil))
	return o, func(failed bool) {
		err := file.Close()
		if !failed {
			err = errors.Join(err, os.Remove(file.Name()))
		}
		if err != nil {
			t.Error(err)
		}
	}
}

// Each schedule is a run of five nodes in virtual time. The name of the test contains its
// seed.
func TestSchedules(t *testing.T) {
	begin := time.Now()
	all := &tally{calls: map[history.Outcome]int{}}
	t.Run("of", func(t *testing.T) {
		for i := range *schedules {
			seed := *first + uint64(i)
			t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
				t.Parallel()
				o, done := startLog(t, seed)
				r := Run(t, Generate(seed), o)
				done(len(r.Violations) > 0)
				all.add(r)
				if testing.Verbose() {
					t.Log(r.Text())
				}
				if len(r.Violations) > 0 {
					t.Errorf("%v\nschedule, events and histories are kept in %s", errors.New(r.Text()), kept(t, r))
				}
			})
		}
	})
	t.Logf("%d schedules in %v: %v calls, %d installs, %v of virtual time, slowest recovery %v, %d void, %d failed",
		all.runs, time.Since(begin).Round(time.Millisecond), all.calls, all.install, all.virtual.Round(time.Second), all.recovery.Round(time.Millisecond), all.void, all.failed)
	if all.void*10 > all.runs {
		t.Errorf("%d of %d schedules are void: fewer than six of ten calls were answered", all.void, all.runs)
	}
}

// A run that does not end is a violation, and its report contains the stacks of its own goroutines only.
func TestRunThatDoesNotEnd(t *testing.T) {
	r := Run(t, &Schedule{Seed: 1, Nodes: 3, Faults: []Fault{{Kind: Crash, Hosts: []string{all}, For: 2 * stuck}}}, options())
	if len(r.Violations) != 1 || !strings.Contains(r.Violations[0], "has not ended") {
		t.Errorf("violations: %q", r.Violations)
	}
	if text := r.Text(); !strings.Contains(text, "powerOff") || strings.Contains(text, "testing.(*M).Run") {
		t.Errorf("the report must contain the stacks of the bubble and no others:\n%s", text)
	}
}
