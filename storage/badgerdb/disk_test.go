package badgerdb

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/skip"
)

// history loads the versions of a few keys, with 1 KiB each.
func history(d *DB, keys, versions int) error {
	return d.Replace(uint64(versions), func(add func(storage.Version) error) error {
		for n := range keys * versions {
			v := storage.Version{Key: fmt.Appendf(nil, "%*s", 1+n/versions, ""), Value: make([]byte, 1<<10), Revision: uint64(versions - n%versions)}
			if err := add(v); err != nil {
				return err
			}
		}
		return nil
	})
}

// Badger would end the process with SIGBUS.
func TestReplaceStopsBeforeTheDiskIsFull(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=48m"); err != nil {
		skip.Unsupported(t, "the right to mount small disks", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	d := openDB(t, dir, Options{MemTableSize: 16 << 20})
	if err := history(d, 1, 28<<10); err != nil {
		t.Fatalf("a state that fits once: %v", err)
	}
	if err := history(d, 1, 29<<10); !errors.Is(err, unix.ENOSPC) {
		t.Errorf("a second state: %v, want ENOSPC", err)
	}
	if free, _, err := d.Free(); err != nil || free < 16<<20 || d.Published() != 28<<10 {
		t.Errorf("%d bytes are free and revision %d is published: %v", free, d.Published(), err)
	}
	closeDB(t, d)
	if err := Clone(dir, filepath.Join(dir, "clone")); !errors.Is(err, unix.ENOSPC) {
		t.Errorf("a clone: %v, want ENOSPC", err)
	}
}

// A dump continues within and between keys, one of which is a prefix of the next.
func TestDumpOfSeveralPages(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)
	defer closeDB(t, d)
	for _, versions := range []int{1, 1023, 1024, 2500} { // about 1,024 fill a page
		if err := history(d, 3, versions); err != nil {
			t.Fatal(err)
		}
		n := 0
		err := d.Dump(t.Context(), uint64(versions), nil, func(v storage.Version) error {
			if len(v.Key) != 1+n/versions || v.Revision != uint64(versions-n%versions) {
				return fmt.Errorf("version %d is %q at %d", n, v.Key, v.Revision)
			}
			n++
			return nil
		})
		if err != nil || n != 3*versions {
			t.Errorf("%d of %d versions: %v", n, 3*versions, err)
		}
	}
}

// A copy reads its revision twice, while the rows are overwritten and compacted between its pages.
func TestPinnedDumpRepeats(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)
	defer closeDB(t, d)
	write := func(round int) {
		for first := 0; first < 600; first += 10 {
			c := storage.Commit{Revision: d.Published() + discardWindow}
			for i := first; i < first+10; i++ {
				c.Writes = append(c.Writes, storage.Write{
					Key: fmt.Append(nil, i), Value: fmt.Appendf(nil, "%2000d", round), Volatile: i%2 == 0, Delete: (i+round)%5 == 0,
				})
			}
			if err := d.Apply(&storage.Batch{Commits: []storage.Commit{c}}); err != nil {
				t.Fatal(err)
			}
		}
	}
	for round := range 3 {
		write(round)
	}
	s, err := d.Snapshot(d.Published())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	dump := func(between func(n int)) (all []string) {
		err := d.Dump(t.Context(), s.Revision(), nil, func(v storage.Version) error {
			all = append(all, fmt.Sprintf("%s %d %t %s", v.Key, v.Revision, v.Delete, bytes.TrimSpace(v.Value)))
			between(len(all))
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	want := dump(func(int) {})
	got := dump(func(n int) {
		if n%400 == 1 {
			write(n)
			compact(t, d)
		}
	})
	if again := dump(func(int) {}); len(want) != 3*300+240 || !slices.Equal(got, want) || !slices.Equal(again, want) {
		t.Errorf("the dumps differ, with %d, %d and %d versions", len(want), len(got), len(again))
	}
}

// A backup or a copy must not keep the tables that compactions replace while it waits.
func TestSlowDumpKeepsNoTables(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)
	defer closeDB(t, d)
	compacted(t, d, 60, 1)
	stop := errors.New("enough")
	err := d.Dump(t.Context(), d.Published(), nil, func(storage.Version) error {
		if len(d.current.cursors) > 0 {
			t.Error("an iterator is open while the caller works")
		}
		return stop
	})
	if !errors.Is(err, stop) {
		t.Error(err)
	}
}
