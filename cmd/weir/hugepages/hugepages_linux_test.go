package hugepages

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

// kilobytes returns the named field of a file in /proc/self, in kB.
func kilobytes(t *testing.T, file, name string) (n int) {
	t.Helper()
	figures, err := os.ReadFile("/proc/self/" + file)
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(figures), "\n"+name+":")
	if _, err := fmt.Sscanf(rest, "%d kB", &n); err != nil {
		t.Fatalf("%s in %s: %v", name, file, err)
	}
	return n
}

// ranInChild runs the test in a new process, whose heap has not grown yet. It returns false in that process.
func ranInChild(t *testing.T) bool {
	t.Helper()
	if os.Getenv("WEIR_TEST_HUGE") != "" {
		return false
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	c.Env = append(os.Environ(), "WEIR_TEST_HUGE=1")
	out, err := c.CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	if strings.Contains(string(out), "SKIP") {
		t.Skip(string(out))
	}
	return true
}

func enable(t *testing.T) {
	t.Helper()
	err := Enable(true)
	if errors.Is(err, ErrUnsupported) {
		skip.Unsupported(t, "huge pages", err)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Go clears a whole allocation if it begins in memory that was used before.
func TestEnableTouchesNoMemory(t *testing.T) {
	if ranInChild(t) {
		return
	}
	runtime.KeepAlive(allocateUncleared(Size + Size/8))
	runtime.GC()
	enable(t)
	if n := kilobytes(t, "status", "VmHWM"); n > Size/4>>10 {
		t.Errorf("the process had %d kB resident", n)
	}
}

func TestHeapUsesHugePages(t *testing.T) {
	if ranInChild(t) {
		return
	}
	enable(t)
	if n := kilobytes(t, "smaps_rollup", "AnonHugePages"); n > 32<<10 {
		t.Errorf("an unused heap takes %d kB in huge pages", n)
	}
	b := make([]byte, 256<<20)
	for i := 0; i < len(b); i += 4096 {
		b[i] = 1
	}
	if n := kilobytes(t, "smaps_rollup", "AnonHugePages"); n < 128<<10 {
		t.Errorf("256 MiB on the heap have %d kB in huge pages", n)
	}
}

func TestAlignedPart(t *testing.T) {
	b := make([]byte, 4*pageSize+123)
	whole := aligned(b)
	if len(whole)%pageSize != 0 || len(whole) < 3*pageSize {
		t.Errorf("%d bytes of %d", len(whole), len(b))
	}
	if again := aligned(whole); len(again) != len(whole) {
		t.Errorf("%d bytes of an aligned part with %d", len(again), len(whole))
	}
}
