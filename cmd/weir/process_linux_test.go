//go:build e2e

package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

// hugeMapping matches a mapping for which the process has requested huge pages.
var hugeMapping = regexp.MustCompile(`(?m)^VmFlags:.* hg\b`)

func TestNodeWithoutHugePagesRequestsNone(t *testing.T) {
	t.Parallel()
	d := startDev(t, "--huge-pages", "off")
	mappings, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps", d.PID()))
	if errors.Is(err, os.ErrPermission) { // a node cannot be dumped
		skip.Unsupported(t, "root", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	if flags := hugeMapping.Find(mappings); flags != nil {
		t.Errorf("the node has requested huge pages: %s", flags)
	}
}

func TestTimerSlackOfANode(t *testing.T) {
	t.Parallel()
	inherited, err := os.ReadFile("/proc/self/timerslack_ns")
	noError(t, err)
	for _, c := range []struct {
		flags []string
		want  string
	}{{nil, "1000000\n"}, {[]string{"--timer-slack", "0"}, string(inherited)}} {
		threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", startDev(t, c.flags...).PID()))
		noError(t, err)
		for _, thread := range threads {
			slack, err := os.ReadFile("/proc/" + thread.Name() + "/timerslack_ns")
			if errors.Is(err, os.ErrPermission) {
				skip.Unsupported(t, "root", err)
			}
			if err != nil || string(slack) != c.want {
				t.Errorf("with the flags %v, thread %s has the slack %q, want %q: %v", c.flags, thread.Name(), slack, c.want, err)
			}
		}
	}
}
