package raftlog

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/size"
)

// vote stores a few votes one after the other, so that the file has pages with older ones.
func vote(b *bolt) error {
	var err error
	for i := range 6 {
		err = errors.Join(err, b.Set([]byte("LastVoteCand"), fmt.Appendf(nil, "candidate %d", i)))
	}
	return err
}

// announce writes the seal that announces a transaction, as if the process ended before that one.
func announce(b *bolt, after bounds) error {
	err := errors.Join(b.prepare(), b.seal(nil, b.now(), &after))
	b.state.announced = true
	return err
}

// unfinished contains the states in which a crash can leave a file.
var unfinished = []struct {
	name  string
	write func(b *bolt) error
}{
	{"before the first write", (*bolt).prepare},
	{"after votes", vote},
	{"after new entries", func(b *bolt) error {
		l := &raft.Log{Index: 401, Term: 7, Data: data(401)}
		l.Data = seal(l)
		return errors.Join(vote(b), b.StoreLog(l))
	}},
	{"before an announced deletion", func(b *bolt) error {
		return errors.Join(vote(b), announce(b, b.now().entries.without(300, 400).bounds()))
	}},
	{"after a deletion", func(b *bolt) error { return errors.Join(vote(b), b.DeleteRange(300, 400)) }},
	{"after a vote that followed an unfinished deletion", func(b *bolt) error {
		return errors.Join(announce(b, b.now().entries.without(300, 400).bounds()), vote(b))
	}},
	{"after a vote that followed an unfinished close", func(b *bolt) error {
		return errors.Join(vote(b), announce(b, b.now().entries.bounds()), b.SetUint64([]byte("CurrentTerm"), 8))
	}},
	{"while Raft's values are copied", func(b *bolt) error {
		return errors.Join(vote(b), b.commitAnnounced(b.now().entries.bounds(), func() error {
			return b.db.Set([]byte("LastVoteCand"), b.now().stable["LastVoteCand"])
		}))
	}},
	{"before the last transaction of a close", func(b *bolt) error {
		return errors.Join(vote(b), b.copyStable(), b.writeClosedSeal())
	}},
	{"closed", func(b *bolt) error { return errors.Join(vote(b), b.settle()) }},
}

// crashed returns a file in an unfinished state, and its content.
func crashed(t *testing.T, write func(b *bolt) error) (path string, want held) {
	t.Helper()
	dir := t.TempDir()
	filled(t, dir)
	b, err := openBolt(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := write(b); err != nil {
		t.Fatal(err)
	}
	image, err := os.ReadFile(filepath.Join(dir, FileName))
	if err != nil {
		t.Fatal(err)
	}
	want = b.now()
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	path = filepath.Join(t.TempDir(), FileName)
	if err := os.WriteFile(path, image, 0o600); err != nil {
		t.Fatal(err)
	}
	return path, want
}

// A node continues from each state, and Close writes the closed form.
func TestUnfinishedStates(t *testing.T) {
	for _, row := range unfinished {
		t.Run(row.name, func(t *testing.T) {
			path, want := crashed(t, row.write)
			for _, write := range []func(b *bolt) error{
				func(*bolt) error { return nil },
				func(b *bolt) error { return b.Set([]byte("LastVoteCand"), []byte("another")) },
				func(b *bolt) error { return b.DeleteRange(1, 200) },
			} {
				b, err := openBolt(filepath.Dir(path))
				if err != nil {
					t.Fatal(err)
				}
				if got := b.now(); !reflect.DeepEqual(got, want) {
					t.Fatalf("the file holds %v, want %v", got, want)
				}
				if err := write(b); err != nil {
					t.Fatal(err)
				}
				want = b.now()
				if err := b.Close(); err != nil {
					t.Fatal(err)
				}
				if found, err := Verify(path); err != nil || found.form != closedForm {
					t.Fatalf("the form is %d, %v", found.form, err)
				}
			}
		})
	}
}

// No changed bit, and no page number that leads to another page, changes the content of a file
// unnoticed.
func TestDamageToUnfinishedStates(t *testing.T) {
	size.Long(t)
	for _, row := range unfinished {
		t.Run(row.name, func(t *testing.T) {
			path, want := crashed(t, row.write)
			image, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = f.Close() }()
			noticed := 0
			try := func(at int64, b []byte) {
				t.Helper()
				if _, err := f.WriteAt(b, at); err != nil {
					t.Fatal(err)
				}
				found, err := Verify(path)
				var damage *storage.Corruption
				if errors.As(err, &damage) {
					noticed++
				} else if err != nil || !reflect.DeepEqual(found.held, want) {
					t.Fatalf("byte %d as %x: the file holds %v, %v; want %v", at, b, found.held, err, want)
				}
				if _, err := f.WriteAt(image[at:at+int64(len(b))], at); err != nil {
					t.Fatal(err)
				}
			}
			used, size := pagesInUse(t, path)
			r := rand.New(rand.NewPCG(7, 8))
			for range *flips / 4 {
				at := r.Int64N(int64(len(image)))
				try(at, []byte{image[at] ^ 1<<r.IntN(8)})
			}
			pages := uint64(int64(len(image)) / size)
			for _, at := range pageNumbers(image, size, used) {
				for id := uint64(2); id < pages; id++ {
					try(at, native.AppendUint64(nil, id))
				}
			}
			if noticed < 50 {
				t.Errorf("%d were noticed: the test proves little", noticed)
			}
		})
	}
}

// pageNumbers returns where the pages in use contain the number of a page that has
// the seal below it: the root of a bucket, and the last one of a branch.
func pageNumbers(image []byte, size int64, used map[uint64]bool) (places []int64) {
	for id := range used {
		at := int64(id) * size
		page := image[at:]
		if native.Uint64(page) != id || id < 2 {
			continue // it continues another page, or is a meta page
		}
		last := int64(native.Uint16(page[10:])) - 1
		if native.Uint16(page[8:]) == kindBranch {
			places = append(places, at+pageHeader+last*elementSize+8)
			continue
		}
		for i := range last + 1 {
			element := at + pageHeader + i*elementSize
			if native.Uint32(image[element:]) == bucketElement {
				places = append(places, element+int64(native.Uint32(image[element+4:])+native.Uint32(image[element+8:])))
			}
		}
	}
	return places
}

// There can be large gaps between indexes, so a deletion must not visit each index.
func TestDeletionOverALargeHole(t *testing.T) {
	eachRange := []struct {
		first, last uint64
		want        bounds
	}{
		{3, 1 << 60, bounds{1, 1<<60 + 1, 3}},
		{1, 1 << 60, bounds{1<<60 + 1, 1<<60 + 1, 1}},
		{2, 1<<64 - 1, bounds{1, 1, 1}},
		{4, 1 << 59, bounds{1, 1<<60 + 1, 5}},
	}
	for _, row := range eachRange {
		t.Run(fmt.Sprintf("%d to %d", row.first, row.last), func(t *testing.T) {
			dir, m := t.TempDir(), newModel()
			b, err := openBolt(dir)
			if err != nil {
				t.Fatal(err)
			}
			err = errors.Join(m.set("CurrentTerm", string(indexKey(0)))(b), m.add(1, 3)(b), m.add(1<<60, 2)(b), m.remove(row.first, row.last)(b))
			if err != nil || b.now().entries.bounds() != row.want {
				t.Fatalf("entries %+v, %v; want %+v", b.now().entries.bounds(), err, row.want)
			}
			if err := errors.Join(m.compare(b), b.Close()); err != nil {
				t.Fatal(err)
			}
			if b, err = openBolt(dir); err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(m.compare(b), b.Close()); err != nil {
				t.Error(err)
			}
		})
	}
}
