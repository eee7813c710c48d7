//go:build e2e

package jepsen_test

import (
	"bytes"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
	"github.com/weir-store/weir/tests/built"
)

// remover deletes the program when a run logs the start of its workloads, so that no killed node can restart.
type remover string

func (r remover) Write(line []byte) (int, error) {
	if bytes.HasPrefix(line, []byte("running ")) {
		return len(line), os.Remove(string(r))
	}
	return len(line), nil
}

func TestHistoriesAreJudgedIfAFaultDoesNotRecover(t *testing.T) {
	for fault, hasTrail := range map[nemesis.Fault]bool{nemesis.KillFollower: true, nemesis.KillAll: false} {
		t.Run(string(fault), func(t *testing.T) {
			binary, err := built.Weir(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			c := &jepsen.Config{
				Binary: binary, On: jepsen.OnLoopback, Dir: t.TempDir(), Nodes: 3, Duration: time.Minute, Seed: 1, Every: 2 * time.Second,
				Pause: 120 * time.Millisecond, Faults: []nemesis.Fault{fault}, Log: remover(binary),
			}
			report, err := jepsen.Run(t.Context(), c)
			if err == nil || report == nil || report.Failure == "" || report.Passed(c) {
				t.Fatalf("the run must fail with a report: %v, %+v", err, report)
			}
			if len(report.Results) != len(jepsen.Workloads()) || report.Violated() {
				t.Fatalf("each workload must have a valid history: %v, %+v", err, report.Results)
			}
			for _, r := range report.Results {
				if want := r.Name != "contracts" || hasTrail; (r.Verdict == "Ok") != want {
					t.Errorf("%s has the verdict %s", r.Name, r.Verdict)
				}
			}
		})
	}
}

func TestProgramWithoutFailpoints(t *testing.T) {
	binary, err := built.Weir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	c := &jepsen.Config{
		Binary: binary, On: jepsen.OnLoopback, Dir: t.TempDir(), Nodes: 3, Log: io.Discard,
		Duration: time.Minute, Every: time.Second, Rounds: 1, Pause: 120 * time.Millisecond,
		Faults: []nemesis.Fault{nemesis.ClockStep, nemesis.SlowDisk, nemesis.PauseFollower},
		Sealed: true, Workloads: []string{"register"},
	}

	report, err := jepsen.Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}

	var skipped []string
	for _, s := range report.Skipped {
		skipped = append(skipped, s.Name)
	}
	if want := []string{"clock-step", "slow-disk", "retention"}; !slices.Equal(skipped, want) {
		t.Errorf("the run skipped %q, want %q", skipped, want)
	}
	if len(report.Faults) != 1 || report.Faults[0].Fault != nemesis.PauseFollower {
		t.Errorf("the run injected %+v, want one pause", report.Faults)
	}
	if report.Violated() || report.Results[0].Verdict != workload.Skipped {
		t.Errorf("the results are %+v, want no violation and retention skipped", report.Results)
	}
}
