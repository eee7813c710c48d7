//go:build e2e

package main

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
)

// TestStopWithoutDataDirectory removes the data directory of a node, which cannot close
// its storage engine then: the process must end all the same, and report it.
func TestStopWithoutDataDirectory(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts processes")
	}
	d := startDev(t, "--shutdown-grace", "1s", "--log-level", "error")
	if err := os.RemoveAll(d.dir); err != nil {
		t.Fatal(err)
	}
	var exit *exec.ExitError
	if err := d.Stop(); !errors.As(err, &exit) || exit.ExitCode() != fault.ExitFailure {
		t.Errorf("the node exited with %v, want status %d", err, fault.ExitFailure)
	}
	logs := d.Tail()
	for _, want := range []string{`msg="failed to stop in time, exiting"`, "weir: the node did not stop within --shutdown-grace (1s)"} {
		if strings.Count(logs, want) != 1 {
			t.Errorf("%q is not once in\n%s", want, logs)
		}
	}
}
