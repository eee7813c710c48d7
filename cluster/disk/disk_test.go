package disk

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/skip"
)

// mount mounts a separate disk with a number of bytes, and 100 inodes.
func mount(t *testing.T, bytes int64) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprint("nr_inodes=100,size=", bytes)); err != nil {
		skip.Unsupported(t, "the right to mount small disks", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// fill leaves a number of bytes free.
func fill(t *testing.T, dir string, leave int64) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "filler"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	g := Watch(dir, Limits{MinBytes: -1, MinShare: -1})
	if err := g.Measure(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "filler"), bytes.Repeat([]byte{1}, int(g.Space().Free-leave)), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSmallFilesUseUpInodes(t *testing.T) {
	dir := mount(t, 100<<20)
	for i := range 95 {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), []byte{1}, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if s, err := Watch(dir, Limits{MinShare: 0.1}).ForSmallFiles(dir); s.Free == 0 || s.Free > 5<<20 || err != nil {
		t.Errorf("with less than 5 %% of the inodes: %s, %v", s, err)
	}
}

func TestDiskThatFillsAndIsEmptied(t *testing.T) {
	dir := mount(t, 64<<20)
	g := Watch(dir, Limits{MinBytes: 2 << 30, MinShare: 0.1, Reserve: 256 << 20})
	look := func(when string, level Level, reserve int64, growth, relief bool) {
		t.Helper()
		if err := g.Keep(); err != nil {
			t.Fatal(err)
		}
		s := g.Space()
		if s.Level != level || s.Reserve != reserve<<20 {
			t.Errorf("%s: %v with a reserve of %d: %s", when, s.Level, s.Reserve, s)
		}
		for w, want := range map[Weight]bool{Growth: growth, Relief: relief} {
			if err := g.CheckWeight(w); (err == nil) != want || err != nil && !fault.Is(err, fault.StorageFull) {
				t.Errorf("%s: weight %d: %v", when, w, err)
			} else if err != nil && !strings.Contains(err.Error(), "--min-free-share") {
				t.Errorf("%s: the fault does not name the setting: %v", when, err)
			}
		}
		if err := g.CheckWrite(); (err == nil) != relief || err != nil && !errors.Is(err, unix.ENOSPC) {
			t.Errorf("%s: write: %v", when, err)
		}
	}
	look("new", Roomy, 4, true, true)
	if s := g.Space(); s.Reserve != 4<<20 || s.Needed != 16<<20 {
		t.Errorf("reserve %d, needed %d: a small disk gives less", s.Reserve, s.Needed)
	}
	fill(t, dir, 15<<20)
	look("nearly full", Full, 4, false, true)
	fill(t, dir, 16<<20+1<<19)
	look("a bit emptier: full until there is a bit more", Full, 4, false, true)
	if err := os.Remove(filepath.Join(dir, "filler")); err != nil {
		t.Fatal(err)
	}
	look("emptied", Roomy, 4, true, true)
	fill(t, dir, 0)
	look("filled at once", Full, 4, false, true)
	// What is left without somebody's writing is nobody's to take.
	more := func(name string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), make([]byte, g.Space().Free), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	look("something was written: some of the reserve was given back", Full, 2, false, true)
	more("more")
	look("that is filled too", Full, 2, false, true)
	look("and something was written: all of it was given back", Full, 0, false, true)
	more("most")
	look("everything is full", Exhausted, 0, false, false)
	if err := errors.Join(os.Remove(filepath.Join(dir, "filler")), os.Remove(filepath.Join(dir, "more")), os.Remove(filepath.Join(dir, "most"))); err != nil {
		t.Fatal(err)
	}
	look("emptied again: there is a reserve again", Roomy, 4, true, true)
}

func TestGuardThatIsOff(t *testing.T) {
	g := Watch(t.TempDir(), Limits{MinBytes: -1, MinShare: -1, Reserve: 1 << 20})
	if err := errors.Join(g.Keep(), g.CheckWeight(Growth), g.CheckWrite()); err != nil || g.Space().Reserve != 0 {
		t.Errorf("%v, %+v", err, g.Space())
	}
}

func TestGuardWithoutRoomForAReserve(t *testing.T) {
	g := Watch(t.TempDir(), Limits{MinBytes: -1, MinShare: 1.1, Reserve: 1 << 20})
	if err := g.Keep(); err != nil || g.Space().Reserve != 0 {
		t.Errorf("%v, %+v", err, g.Space())
	}
	if g.Measure() != nil || !fault.Is(g.CheckWeight(Growth), fault.StorageFull) || g.Check() != nil {
		t.Error("a full disk takes growth, or no relief")
	}
}

func TestUnseenDiskIsAnError(t *testing.T) {
	if err := Watch(filepath.Join(t.TempDir(), "gone"), Limits{}).Measure(); err == nil {
		t.Error("a directory that does not exist was measured")
	}
}
