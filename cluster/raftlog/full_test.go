package raftlog

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/tests/skip"
)

// smallDisk mounts a separate disk.
func smallDisk(t *testing.T, bytes int64) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprint("size=", bytes)); err != nil {
		skip.Unsupported(t, "the right to mount small disks", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// fill writes a file that leaves a number of pages of the disk free.
func fill(t *testing.T, path string, leave int64) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	page := make([]byte, os.Getpagesize())
	size := int64(0)
	for err == nil {
		var n int
		n, err = f.Write(page)
		size += int64(n)
	}
	if err := errors.Join(f.Truncate(max(size-leave*int64(len(page)), 0)), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// If the disk is full before the first transaction of a write, the log is unchanged, and accepts
// writes again when there is room.
func TestFullDiskBetweenTransactions(t *testing.T) {
	disk := smallDisk(t, 8<<20)
	filler, between := filepath.Join(disk, "filler"), 0
	for leave := range int64(12) {
		dir, m := filepath.Join(disk, "log"), newModel()
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		b, err := openBolt(dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(m.set("CurrentTerm", string(indexKey(0)))(b), m.add(1, 370)(b)); err != nil {
			t.Fatal(err)
		}
		fill(t, filler, leave)
		after := m.clone()
		deletion := after.remove(98, 200) // entry 97 is large and stays: its page is written again
		if err := deletion(b); err == nil {
			m = after
		} else if !full(err) {
			t.Fatalf("%d pages free: %v", leave, err)
		} else if b.state.announced {
			between++
		}
		copied := t.TempDir()
		copyFile(t, filepath.Join(dir, FileName), filepath.Join(copied, FileName))
		killed, err := openBolt(copied)
		if err != nil {
			t.Fatalf("%d pages free: %v", leave, err)
		}
		if err := errors.Join(m.compare(b), m.compare(killed), killed.Close(), os.Remove(filler)); err != nil {
			t.Fatalf("%d pages free: %v", leave, err)
		}
		r := rand.New(rand.NewPCG(uint64(leave), 0))
		if err := errors.Join(m.write(b, r), m.compare(b)); err != nil {
			t.Fatalf("%d pages free: %v", leave, err)
		}
		fill(t, filler, leave%4)
		if err := errors.Join(b.Close(), os.Remove(filler)); err != nil {
			t.Fatalf("close with %d pages free: %v", leave%4, err)
		}
		if b, err = openBolt(dir); err != nil {
			t.Fatalf("closed with %d pages free: %v", leave%4, err)
		}
		if err := errors.Join(m.compare(b), m.write(b, r), m.compare(b), b.Close(), os.RemoveAll(dir)); err != nil {
			t.Fatalf("closed with %d pages free: %v", leave%4, err)
		}
	}
	if between == 0 {
		t.Error("the disk was never full between announcement and deletion")
	}
	t.Logf("full between announcement and deletion: %d times", between)
}

// After an error that leaves the content of the file unknown, nothing more is written to it,
// not even by Close.
func TestNoWriteAfterAFailedOne(t *testing.T) {
	dir, m := t.TempDir(), newModel()
	b, err := openBolt(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(m.set("CurrentTerm", string(indexKey(1)))(b), m.add(1, 9)(b)); err != nil {
		t.Fatal(err)
	}
	if err := b.commit(func() error { return unix.EIO }); !errors.Is(err, unix.EIO) {
		t.Fatal(err)
	}
	if err := b.Set([]byte("CurrentTerm"), indexKey(2)); !errors.Is(err, unix.EIO) {
		t.Errorf("a write after the failed one: %v", err)
	}
	if err := b.Close(); err != nil {
		t.Error(err)
	}
	if found, err := Verify(filepath.Join(dir, FileName)); err != nil || found.state != b.state {
		t.Errorf("the file is in state %+v, %v; want %+v", found.state, err, b.state)
	}
	if b, err = openBolt(dir); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(m.compare(b), b.Close()); err != nil {
		t.Error(err)
	}
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	in, err := os.Open(from)
	if err != nil {
		t.Fatal(err)
	}
	out, err := os.Create(to)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.Copy(out, in)
	if err := errors.Join(err, in.Close(), out.Close()); err != nil {
		t.Fatal(err)
	}
}
