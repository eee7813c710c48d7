//go:build e2e

package acceptance_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/tests/built"
)

// A test begins with a function of this file. Tests without one run first and alone, because they change the whole cluster or
// depend on short deadlines.

var child = flag.Bool("child", false, "internal: this process runs one test for another process")

var (
	// callerSlots limits the tests that call the shared cluster, and clusterSlots the tests that have other nodes. They replace
	// -parallel, which would also count the tests that wait in afterOthers. More slots only make each process slower, until
	// calls reach their time limits.
	callerSlots  = make(chan struct{}, 2*runtime.GOMAXPROCS(0))
	clusterSlots = make(chan struct{}, runtime.GOMAXPROCS(0))
	lastSlot     = make(chan struct{}, 1)
	// callers counts the tests that have called shareCluster and not yet ended.
	callers sync.WaitGroup
)

func occupy(t *testing.T, slots chan struct{}) {
	t.Helper()
	slots <- struct{}{}
	t.Cleanup(func() { <-slots })
}

// shareCluster runs a test in parallel with others on the shared cluster. The test must use only its own principals and records.
func shareCluster(t *testing.T) {
	t.Helper()
	callers.Add(1)
	t.Cleanup(callers.Done)
	t.Parallel()
	occupy(t, callerSlots)
}

// afterOthers runs a test alone on the shared cluster, when it contains the data of the other tests.
func afterOthers(t *testing.T) {
	t.Helper()
	t.Parallel()
	callers.Wait()
	occupy(t, lastSlot)
}

// startsNodes runs a test in parallel that starts its own nodes and does not call the shared cluster.
// These tests take most of the time of the package, so plain .ci/run omits them.
func startsNodes(t *testing.T) {
	t.Helper()
	if os.Getenv("TEST_WEIR_ONE_CLUSTER") != "" {
		t.Skip("starts its own nodes, and TEST_WEIR_ONE_CLUSTER is set")
	}

	t.Parallel()
	occupy(t, clusterSlots)
}

// ranInChild runs a test that stops nodes in a new process, which has its own cluster, mail server and final checks. The
// compliance checks follow it there. ranInChild returns false in that process.
func ranInChild(t *testing.T) bool {
	t.Helper()
	if *child {
		return false
	}
	startsNodes(t)
	args := []string{"-child", "-test.v", "-test.run=^(" + t.Name() + "|TestA23_00AllChecksRun)$"}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") || f.Name == "test.timeout" {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	c := exec.CommandContext(t.Context(), os.Args[0], args...)
	c.Env = append(os.Environ(), built.Variable+"="+filepath.Join(dir, "weir"))
	out, err := c.CombinedOutput()
	t.Logf("%s", out)
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()+" ") {
		t.Errorf("the test did not pass in its process: %v", err)
	}
	return true
}
