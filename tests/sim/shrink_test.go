package sim

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

var (
	shrink = flag.Uint64("shrink", 0, "the seed of a schedule that fails, to be made as small as it can be")
	replay = flag.String("replay", "", "a file with a schedule to run")
	again  = flag.Int("again", 20, "how often a schedule is run before it counts as good")
	plant  = flag.String("plant", "", "a defect to inject with -shrink and -replay, by its name in TestPlants")
)

// planting returns the options with the defect in the flag.
func planting(t *testing.T) Options {
	t.Helper()
	o := options()
	p, ok := Defects[*plant]
	if *plant != "" && !ok {
		t.Fatalf("there is no defect %q to plant", *plant)
	}
	o.Defect = p
	return o
}

// fails runs a schedule several times, concurrently on all processors, until one run fails.
func fails(t *testing.T, s *Schedule, o Options, times int) (bad *Report) {
	t.Helper()
	var found atomic.Pointer[Report]
	for n := 0; n < times && found.Load() == nil; n += runtime.GOMAXPROCS(0) {
		t.Run("run", func(t *testing.T) {
			for range min(runtime.GOMAXPROCS(0), times-n) {
				t.Run("", func(t *testing.T) {
					t.Parallel()
					if r := Run(t, s, o); len(r.Violations) > 0 {
						found.Store(r)
					}
				})
			}
		})
	}
	return found.Load()
}

// TestShrink reduces a failing schedule: go test ./tests/sim -shrink SEED.
func TestShrink(t *testing.T) {
	if *shrink == 0 {
		t.Skip("-shrink names no seed")
	}
	o, begin, runs := planting(t), time.Now(), 0
	var last *Report
	s := Shrink(Generate(*shrink), func(s *Schedule) bool {
		runs++
		r := fails(t, s, o, *again)
		if r != nil {
			last = r
		}
		return r != nil
	}, func(s *Schedule) {
		fmt.Fprintf(os.Stderr, "%v: %d faults and %d commands still fail, after %d candidates\n", time.Since(begin).Round(time.Second), len(s.Faults), len(s.Commands), runs)
	})
	if last == nil {
		t.Fatalf("the schedule of seed %d did not fail in %d runs", *shrink, *again)
	}
	var text strings.Builder
	if _, err := s.WriteTo(&text); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(*keep, fmt.Sprint("small-", *shrink))
	if err := last.Save(dir); err != nil {
		t.Fatal(err)
	}
	t.Logf("what is left:\n%s\nwhat happens:\n%s\nit is kept in %s; run it with -replay %s", text.String(), last.Text(), dir, filepath.Join(dir, "schedule.txt"))
}

// TestReplay runs the schedule in a file: go test ./tests/sim -replay FILE.
func TestReplay(t *testing.T) {
	if *replay == "" {
		t.Skip("-replay names no file")
	}
	f, err := os.Open(*replay)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Parse(f)
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	if r := fails(t, s, planting(t), *again); r != nil {
		t.Errorf("%s\nkept in %s", r.Text(), kept(t, r))
	}
}

// A schedule can be converted to text and back, and reduction keeps only what the failure
// needs.
func TestShrinkingAndText(t *testing.T) {
	s := Generate(7)
	var text strings.Builder
	if _, err := s.WriteTo(&text); err != nil {
		t.Fatal(err)
	}
	same, err := Parse(strings.NewReader(text.String()))
	if err != nil {
		t.Fatal(err)
	}
	var second strings.Builder
	if _, err := same.WriteTo(&second); err != nil || second.String() != text.String() {
		t.Errorf("a schedule changes when it is read: %v", err)
	}
	culprit, victim := s.Faults[len(s.Faults)/2], s.Commands[len(s.Commands)/3]
	small := Shrink(s, func(c *Schedule) bool {
		broken := slices.ContainsFunc(c.Faults, func(f Fault) bool { return f.At == culprit.At && slices.Contains(f.Hosts, culprit.Hosts[0]) })
		return broken && slices.Contains(c.Commands, victim)
	}, func(*Schedule) {})
	if len(small.Faults) != 1 || len(small.Faults[0].Hosts) != 1 || len(small.Commands) != 1 {
		t.Errorf("what is left is not what it takes: %v %v", small.Faults, small.Commands)
	}
	for _, bad := range []string{"", "nodes 0", "nodes 5\nat 1s for 1s sulk n1", "nodes 2\nat 1s client 0 node 3 read 0", "nodes 2\nat x client 0 node 1 read 0", "nodes 2\nread", "nodes 2\nat 1s for 1s crash n3", "nodes 2\nat 1s client 0 node 1 think 0"} {
		if _, err := Parse(strings.NewReader(bad)); err == nil {
			t.Errorf("a schedule that is none was read: %q", bad)
		}
	}
}
