package raftlog

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/types"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/size"
)

func TestMain(m *testing.M) {
	segmentBytes = 256 << 10
	m.Run()
}

// A log of the kind WAL, as it is on disk after a number of batches of two
// entries each.
type walImage struct {
	dir     string
	batches int
	ends    []int64 // where each batch ends in the segment
}

func (w *walImage) segment(t *testing.T) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(w.dir, DirName, "*.wal"))
	if err != nil || len(found) != 1 {
		t.Fatalf("segments: %v, %v", found, err)
	}
	return found[0]
}

// writeWAL writes a log that was not closed, as after a crash.
func writeWAL(t *testing.T, batches int) *walImage {
	t.Helper()
	live := &walImage{dir: t.TempDir(), batches: batches}
	f := openLog(t, live.dir, WAL)
	if err := f.SetUint64([]byte("CurrentTerm"), 1); err != nil {
		t.Fatal(err)
	}
	for i := range uint64(batches) {
		f.fill(t, 2*i+1, 2*i+2, 1)
		b, err := os.ReadFile(live.segment(t))
		if err != nil {
			t.Fatal(err)
		}
		live.ends = append(live.ends, int64(len(bytes.TrimRight(b, "\x00"))+7)/8*8)
	}
	crashed := &walImage{t.TempDir(), batches, live.ends}
	copyTree(t, live.dir, crashed.dir)
	return crashed
}

func copyTree(t *testing.T, from, to string) {
	t.Helper()
	if err := os.RemoveAll(to); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

// lastOf opens a log, checks every entry, and returns the index of the last one.
func lastOf(t *testing.T, dir string) (uint64, error) {
	t.Helper()
	store, err := Open(dir, WAL, hclog.NewNullLogger())
	if err != nil {
		return 0, err
	}
	log, err := New(store, Options{Pins: &Pins{}, Corrupt: func(error) {}})
	if err != nil {
		return 0, errors.Join(err, store.Close())
	}
	defer func() {
		if err := log.Close(); err != nil {
			t.Error(err)
		}
	}()
	last, _ := log.LastIndex()
	for i := uint64(1); i <= last; i++ {
		var got raft.Log
		if err := log.GetLog(i, &got); err != nil {
			return 0, err
		}
		if want := entry(i, 1); !bytes.Equal(got.Data, want.Data) || got.Term != 1 {
			t.Fatalf("entry %d is another one", i)
		}
	}
	return last, nil
}

func patch(t *testing.T, path string, change func(b []byte) []byte) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, change(b), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Whatever a crash leaves of the last batch, the earlier batches are there, and the log accepts
// entries again.
func TestTornBatchIsCleared(t *testing.T) {
	const batches = 5
	crashed := writeWAL(t, batches)
	begin, end := crashed.ends[batches-2], crashed.ends[batches-1]
	for _, row := range []struct {
		name string
		tear func(b []byte) []byte
		want uint64
	}{
		{"all of it is there", func(b []byte) []byte { return b }, 10},
		{"nothing of it is there", func(b []byte) []byte { clear(b[begin:]); return b }, 8},
		{"its beginning is there", func(b []byte) []byte { clear(b[begin+40:]); return b }, 8},
		{"its end is there", func(b []byte) []byte { clear(b[begin : begin+24]); return b }, 8},
		{"its commit is missing", func(b []byte) []byte { clear(b[end-8:]); return b }, 8},
		{"the file ends within it", func(b []byte) []byte { return b[:begin+13] }, 8},
		{"the first batch never came", func([]byte) []byte { return nil }, 0},
		{"there is rubbish behind it", func(b []byte) []byte { copy(b[end:], "\x01\x00\x00\x00\xff\xff\xff\xffrubbish"); return b }, 10},
	} {
		t.Run(row.name, func(t *testing.T) {
			w := &walImage{dir: t.TempDir()}
			copyTree(t, crashed.dir, w.dir)
			patch(t, w.segment(t), row.tear)
			if last, err := lastOf(t, w.dir); last != row.want || err != nil {
				t.Fatalf("it ends at %d, %v; want %d", last, err, row.want)
			}
			f := openLog(t, w.dir, WAL)
			f.fill(t, row.want+1, row.want+1, 1)
			if err := f.Close(); err != nil {
				t.Fatal(err)
			}
			if last, err := lastOf(t, w.dir); last != row.want+1 || err != nil {
				t.Errorf("written again, it ends at %d, %v", last, err)
			}
		})
	}
}

// One changed bit before the last batch stops the node: the library alone would lose all later
// entries. In the last batch it cannot be distinguished from a crash, unless the log was
// closed.
func TestFlippedBitInASegment(t *testing.T) {
	size.Long(t)
	const batches = 20
	crashed := writeWAL(t, batches)
	image, err := os.ReadFile(crashed.segment(t))
	if err != nil {
		t.Fatal(err)
	}
	closed := t.TempDir()
	copyTree(t, crashed.dir, closed)
	if last, err := lastOf(t, closed); last != 2*batches || err != nil {
		t.Fatal(last, err)
	}
	lost, r := 0, rand.New(rand.NewPCG(3, 4))
	for range *flips {
		bit := r.Int64N(8 * crashed.ends[batches-1])
		within := bit/8 >= crashed.ends[batches-2]
		flip := func(b []byte) []byte {
			b = bytes.Clone(b)
			b[bit/8] ^= 1 << (bit % 8)
			return b
		}
		w := &walImage{dir: t.TempDir()}
		copyTree(t, crashed.dir, w.dir)
		patch(t, w.segment(t), func([]byte) []byte { return flip(image) })
		var found *storage.Corruption
		switch last, err := lastOf(t, w.dir); {
		case within && err == nil && last >= 2*batches-2:
		case !errors.As(err, &found):
			t.Fatalf("bit %d: it ends at %d, %v", bit, last, err)
		}
		if !within && libraryForgets(t, flip(image), crashed.dir) {
			lost++
		}
		copyTree(t, closed, w.dir)
		patch(t, w.segment(t), flip)
		if last, err := lastOf(t, w.dir); !errors.As(err, &found) {
			t.Fatalf("bit %d of a closed log: it ends at %d, %v", bit, last, err)
		}
	}
	t.Logf("the library alone forgot entries in %d of %d cases", lost, *flips)
	if lost == 0 {
		t.Error("nothing was lost without verification: the remedy is not needed")
	}
}

// libraryForgets reports whether the library opens a segment without the newest entry and
// without an error.
func libraryForgets(t *testing.T, image []byte, source string) bool {
	t.Helper()
	w := &walImage{dir: t.TempDir()}
	copyTree(t, source, w.dir)
	patch(t, w.segment(t), func([]byte) []byte { return image })
	meta, err := openBolt(filepath.Join(w.dir, DirName))
	if err != nil {
		t.Fatal(err)
	}
	library, err := wal.Open(filepath.Join(w.dir, DirName), wal.WithMetaStore(ledger{meta}), wal.WithLogger(hclog.NewNullLogger()))
	if err != nil {
		return errors.Join(meta.Close()) != nil
	}
	last, err := library.LastIndex()
	if err := library.Close(); err != nil {
		t.Fatal(err)
	}
	return err == nil && last < 40
}

// aloneStores has the library store an entry in a copy of a log that was not repaired.
func aloneStores(t *testing.T, dir string, l *raft.Log) error {
	t.Helper()
	alone := t.TempDir()
	copyTree(t, dir, alone)
	meta, err := openBolt(filepath.Join(alone, DirName))
	if err != nil {
		t.Fatal(err)
	}
	library, err := wal.Open(filepath.Join(alone, DirName), wal.WithMetaStore(ledger{meta}), wal.WithLogger(hclog.NewNullLogger()))
	if err != nil {
		t.Fatal(err)
	}
	return errors.Join(library.StoreLog(l), library.Close())
}

// A crash right after the write that closes a segment: the library would accept no more entries.
func TestSegmentClosedByTheLastWrite(t *testing.T) {
	dir, crashed := t.TempDir(), t.TempDir()
	f := openLog(t, dir, WAL)
	w := f.bottom.store.(*guarded).Store.(*walStore)
	big := func(i uint64) *raft.Log { return &raft.Log{Index: i, Term: 1, Data: make([]byte, 16<<10)} }
	list := func() types.PersistentState {
		s, err := ledger{w.meta}.Load("")
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	before := list()
	last := uint64(0)
	for len(list().Segments) == 1 && last < 100 {
		last++
		if err := f.StoreLog(big(last)); err != nil {
			t.Fatal(err)
		}
	}
	last = list().Segments[1].BaseIndex - 1 // the library goes on in another goroutine
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	copyTree(t, dir, crashed)
	meta, err := openBolt(filepath.Join(crashed, DirName))
	if err != nil {
		t.Fatal(err)
	}
	newest, _ := filepath.Glob(filepath.Join(crashed, DirName, fmt.Sprintf("%020d-*", last+1)))
	for _, name := range newest {
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
	err = errors.Join(ledger{meta}.CommitState(before), meta.Set([]byte(endKey), nil), meta.Close())
	if err != nil {
		t.Fatal(err)
	}
	if err := aloneStores(t, crashed, big(last+1)); !errors.Is(err, wal.ErrSealed) {
		t.Fatalf("the library alone: %v; the remedy is not needed", err)
	}
	f = openLog(t, crashed, WAL)
	if got := f.span(t); got != [2]uint64{1, last} {
		t.Fatalf("log is %v, want 1 to %d", got, last)
	}
	if err := f.StoreLog(big(last + 1)); err != nil {
		t.Fatalf("it takes no entry: %v", err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if got := openLog(t, crashed, WAL).span(t); got != [2]uint64{1, last + 1} {
		t.Errorf("log is %v", got)
	}
}

func TestMissingPartsOfALog(t *testing.T) {
	for _, row := range []struct{ name, gone string }{
		{"a segment", "*.wal"},
		{"the list of segments", FileName},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := t.TempDir()
			f := openLog(t, dir, WAL)
			f.fill(t, 1, 10, 1)
			if err := f.Close(); err != nil {
				t.Fatal(err)
			}
			found, err := filepath.Glob(filepath.Join(dir, DirName, row.gone))
			if err != nil || len(found) != 1 {
				t.Fatal(found, err)
			}
			if err := os.Remove(found[0]); err != nil {
				t.Fatal(err)
			}
			var damage *storage.Corruption
			if _, err := lastOf(t, dir); !errors.As(err, &damage) {
				t.Errorf("it opens: %v", err)
			}
		})
	}
}

// After an install the log is empty and begins again at another entry.
func TestWipedLogBeginsElsewhere(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		dir := t.TempDir()
		f := openLog(t, dir, kind)
		f.fill(t, 1, 50, 1)
		if err := f.SetUint64([]byte("CurrentTerm"), 3); err != nil {
			t.Fatal(err)
		}
		if err := f.DeleteRange(1, 50); err != nil {
			t.Fatal(err)
		}
		f.fill(t, 1001, 1010, 2)
		if err := errors.Join(f.DeleteRange(1006, 1010), f.Close()); err != nil {
			t.Fatal(err)
		}
		f = openLog(t, dir, kind)
		f.fill(t, 1006, 1007, 3)
		var got raft.Log
		if err := f.GetLog(1006, &got); err != nil || got.Term != 3 || f.span(t) != [2]uint64{1001, 1007} {
			t.Errorf("log is %v, entry 1006 of term %d, %v", f.span(t), got.Term, err)
		}
	})
}

// A log is converted as a whole, even if the conversion is interrupted.
func TestConversion(t *testing.T) {
	for _, row := range []struct{ from, to Kind }{{Bolt, WAL}, {WAL, Bolt}} {
		t.Run(string(row.from)+" to "+string(row.to), func(t *testing.T) {
			dir := t.TempDir()
			f := openLog(t, dir, row.from)
			f.fill(t, 1, 600, 4)
			err := errors.Join(f.DeleteRange(1, 40), f.SetUint64([]byte("CurrentTerm"), 7), f.Set([]byte("LastVoteCand"), []byte("n2")), f.Close())
			if err != nil {
				t.Fatal(err)
			}
			whole := func(t *testing.T, dir string, want, is Kind) {
				t.Helper()
				f := openLog(t, dir, want)
				term, _ := f.GetUint64([]byte("CurrentTerm"))
				voted, _ := f.Get([]byte("LastVoteCand"))
				if f.span(t) != [2]uint64{41, 600} || term != 7 || string(voted) != "n2" {
					t.Errorf("log is %v, term %d, vote %q", f.span(t), term, voted)
				}
				var got raft.Log
				if err := f.GetLog(600, &got); err != nil {
					t.Error(err)
				} else if diff := cmp.Diff(entry(600, 4).Data, got.Data); diff != "" {
					t.Error(diff)
				}
				if err := f.Close(); err != nil {
					t.Fatal(err)
				}
				names, _ := fs.Glob(os.DirFS(dir), "raft*")
				if len(names) != 1 || names[0] != is.name() {
					t.Errorf("the directory holds %v, want %s", names, is.name())
				}
			}
			begun, built, placed := t.TempDir(), t.TempDir(), t.TempDir()
			copyTree(t, dir, begun)
			if err := os.Mkdir(filepath.Join(begun, row.to.fresh()), 0o700); err != nil {
				t.Fatal(err)
			}
			done := t.TempDir()
			copyTree(t, dir, done)
			whole(t, done, row.to, row.to)
			for _, d := range []string{built, placed} {
				copyTree(t, begun, d)
			}
			copyTree(t, done, filepath.Join(built, row.to.fresh()))
			if err := os.CopyFS(placed, os.DirFS(done)); err != nil {
				t.Fatal(err)
			}
			// A start that died early left the name of a log and nothing in it.
			empty := t.TempDir()
			copyTree(t, built, empty)
			if row.to == WAL {
				if err := os.Mkdir(filepath.Join(empty, row.to.name()), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := settle(empty); err != nil {
					t.Fatal(err)
				}
				if kind, err := In(empty); err != nil || kind != row.from {
					t.Errorf("the log is of %q, %v; want %s", kind, err, row.from)
				}
			}
			whole(t, begun, "", row.from)
			whole(t, built, "", row.from)
			whole(t, placed, "", row.to)
			whole(t, dir, "", row.from)
		})
	}
}

func TestTwoLogsAreRefused(t *testing.T) {
	dir, other := t.TempDir(), t.TempDir()
	openLog(t, dir, Bolt).fill(t, 1, 3, 1)
	openLog(t, other, WAL).fill(t, 1, 3, 1)
	if err := os.CopyFS(dir, os.DirFS(other)); err != nil {
		t.Fatal(err)
	}
	var damage *storage.Corruption
	if _, err := Open(dir, "", hclog.NewNullLogger()); !errors.As(err, &damage) {
		t.Errorf("one of two logs is taken: %v", err)
	}
}
