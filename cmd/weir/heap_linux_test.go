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
