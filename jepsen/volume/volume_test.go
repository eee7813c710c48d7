//go:build e2e

package volume

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

func newVolume(t *testing.T) *Volume {
	t.Helper()
	v, err := New(filepath.Join(t.TempDir(), "disk"), 32<<20)
	if err != nil {
		skip.Unsupported(t, "loop devices", err)
	}
	return v
}

func closeVolume(t *testing.T, v *Volume) {
	t.Helper()
	if err := v.Close(); err != nil {
		t.Errorf("close: %v", err)
	}
}

func TestPowerCutKeepsOnlySyncedContent(t *testing.T) {
	for _, commit := range []bool{false, true} {
		v := newVolume(t)
		t.Cleanup(func() { closeVolume(t, v) })
		kept, lost := filepath.Join(v.dir, "kept"), filepath.Join(v.dir, "lost")
		if err := errors.Join(writeSynced(kept, "a"), os.WriteFile(lost, []byte("b"), 0o600)); err != nil {
			t.Fatal(err)
		}

		if err := v.CutPower(commit, func() error { return nil }); err != nil {
			t.Fatal(err)
		}

		if got, err := os.ReadFile(kept); string(got) != "a" {
			t.Errorf("commit %t: read the synced file: got %q and error %v, want its content", commit, got, err)
		}
		if got, err := os.ReadFile(lost); len(got) > 0 || (commit && err != nil) {
			t.Errorf("commit %t: read the unsynced file: got %q and error %v, want no content", commit, got, err)
		}
	}
}

// The other file system is a volume too, so that a defect does no harm.
func TestAnotherFileSystemIsRefused(t *testing.T) {
	own, other := newVolume(t), newVolume(t)
	defer closeVolume(t, own)
	defer closeVolume(t, other)

	misplaced := &Volume{dir: other.dir, device: own.device}
	for name, call := range map[string]func() error{"freeze": misplaced.Freeze, "shut down": misplaced.shutDown} {
		if err := call(); !errors.Is(err, errForeign) {
			t.Errorf("%s another file system: got %v, want %v", name, err, errForeign)
		}
	}
}

func TestFrozenVolumeIsRemoved(t *testing.T) {
	// The end of a process closes its files.
	killed := func(v *Volume) error { return errors.Join(v.alive.Close(), v.device.Close(), v.cleanup.Wait()) }

	for name, end := range map[string]func(*Volume) error{"Close": (*Volume).Close, "a kill": killed} {
		v := newVolume(t)
		if err := errors.Join(v.Freeze(), end(v)); err != nil {
			t.Fatal(err)
		}

		if files, _ := os.ReadDir(v.dir); len(files) > 0 {
			t.Errorf("after %s the directory contains %v, want it unmounted", name, files)
		}
	}
}
