package backup_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
)

// versions returns all versions of a source, and its error unless it is io.EOF.
func versions(s backup.Source) (all []storage.Version, err error) {
	for {
		v, err := s.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return all, err
		}
		all = append(all, v)
	}
}

func dump(t rapid.TB, e storage.Engine, revision uint64) (all []storage.Version) {
	t.Helper()
	err := e.Dump(context.Background(), revision, nil, func(v storage.Version) error {
		v.Key, v.Value = bytes.Clone(v.Key), append([]byte{}, v.Value...)
		all = append(all, v)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func stream(t rapid.TB, e storage.Engine, h backup.Header) *bytes.Buffer {
	t.Helper()
	var b bytes.Buffer
	if err := backup.Write(context.Background(), &b, e, &h); err != nil {
		t.Fatal(err)
	}
	return &b
}

func open(t rapid.TB, b *bytes.Buffer) *backup.Reader {
	t.Helper()
	r, err := backup.NewReader(bytes.NewReader(b.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Spaces whose IDs have two bytes.
var (
	historicSpace = key.Declare(key.Space{ID: 0xE0FF, Layer: "objects", Name: "test_historic"})
	volatileSpace = key.Declare(key.Space{ID: 0xE100, Layer: "objects", Name: "test_volatile", Volatile: true})
)

// randomWrite returns a random write: to a historic space, to a volatile one, or one that
// removes the history of a row.
func randomWrite(draw func(n int) int) storage.Write {
	n := uint64(draw(12))
	w := storage.Write{Value: bytes.Repeat([]byte{byte(draw(256))}, draw(40)), Delete: draw(2) == 0}
	switch draw(6) {
	case 0:
		w.Key = key.New(key.Registry).Uint64(n)
	case 1:
		w.Key, w.Volatile = key.New(key.Idempotency).Uint64(n), true
	case 2:
		w.Key = key.New(key.Audit).Uint64(n)
	case 3:
		w.Key = key.New(historicSpace).Uint64(n)
	case 4:
		w.Key, w.Volatile = key.New(volatileSpace).Uint64(n), true
	default:
		w.Key, w.Volatile = key.New(key.Audit).Uint64(n), true
	}
	if w.Delete {
		w.Value = nil
	}
	return w
}

// change applies some commits and returns the newest revision.
func change(t rapid.TB, e storage.Engine, draw func(n int) int, commits int) uint64 {
	t.Helper()
	for range commits {
		c := storage.Commit{Revision: e.Published() + 1}
		seen := map[string]bool{}
		for range 1 + draw(3) {
			if w := randomWrite(draw); !seen[string(w.Key)] {
				seen[string(w.Key)] = true
				c.Writes = append(c.Writes, w)
			}
		}
		if err := e.Apply(&storage.Batch{Commits: []storage.Commit{c}}); err != nil {
			t.Fatal(err)
		}
	}
	return e.Published()
}

// addUp makes backups of an engine that changes, and compares their merged content with the
// engine.
func addUp(t rapid.TB, e storage.Engine, draw func(n int) int) {
	t.Helper()
	var whole backup.Source
	var last *backup.Reader
	since := uint64(0)
	for range 1 + draw(4) {
		revision := change(t, e, draw, 1+draw(12))
		last = open(t, stream(t, e, backup.Header{Revision: revision, Since: since}))
		since = revision
		if whole == nil {
			whole = last
		} else {
			whole = backup.Merge(whole, last)
		}
		if draw(2) == 0 {
			if err := e.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
	summed := backup.NewSummingSource(whole)
	got, err := versions(summed)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(dump(t, e, since), got, cmpopts.EquateEmpty()); diff != "" {
		t.Fatalf("the increments add up to something else:\n%s", diff)
	}
	if diff := cmp.Diff(last.State, summed.State()); diff != "" {
		t.Fatalf("the sum of the state differs:\n%s", diff)
	}
}

// A full backup with any sequence of incremental ones has the same content as a single full
// backup, byte by byte.
func TestIncrementsAddUp(t *testing.T) {
	t.Run("in memory", rapid.MakeCheck(func(t *rapid.T) {
		addUp(t, memdb.New(), func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "drawn") })
	}))
	for seed := range uint64(8) {
		t.Run(fmt.Sprintf("on disk, seed %d", seed), func(t *testing.T) {
			e, err := badgerdb.Open(t.TempDir(), badgerdb.Options{MemTableSize: 1 << 20})
			if err != nil {
				t.Fatal(err)
			}
			addUp(t, e, rand.New(rand.NewPCG(seed, 0)).IntN)
			if err := e.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// Some rows disappear without a deletion. Merging only the written rows into an older backup
// would restore them.
func TestWhatIsGoneStaysGone(t *testing.T) {
	e := memdb.New()
	put := func(revision uint64, w ...storage.Write) {
		t.Helper()
		if err := e.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: revision, Writes: w}}}); err != nil {
			t.Fatal(err)
		}
	}
	entry := func(n uint64) []byte { return key.New(key.Audit).Uint64(n) }
	for n := range uint64(4) {
		put(n+1, storage.Write{Key: entry(n), Value: []byte("entry")})
	}
	base := stream(t, e, backup.Header{Revision: 4})
	put(5, storage.Write{Key: entry(0), Delete: true, Volatile: true}, storage.Write{Key: entry(1), Delete: true, Volatile: true})
	changes := stream(t, e, backup.Header{Revision: 5, Since: 4})
	got, err := versions(backup.Merge(open(t, base), open(t, changes)))
	if err != nil || len(got) != 2 || !bytes.Equal(got[0].Key, entry(2)) {
		t.Errorf("pruned entries come back: %d versions, %v", len(got), err)
	}
	naive, err := versions(open(t, base))
	if err != nil || len(naive) != 4 {
		t.Fatalf("without what the changes say of rows that are still there: %d versions, %v", len(naive), err)
	}
	// The changes do not apply to a base that lacks rows which they keep.
	if err := e.Replace(4, func(func(storage.Version) error) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if _, err := versions(backup.Merge(open(t, stream(t, e, backup.Header{Revision: 4})), open(t, changes))); err == nil {
		t.Error("changes were put on a base without the rows that they keep")
	}
}

// Streams with any changed byte, and truncated streams, are rejected.
func TestStreamsAreTakenWholeOnly(t *testing.T) {
	e := memdb.New()
	change(t, e, rand.New(rand.NewPCG(1, 0)).IntN, 20)
	good := stream(t, e, backup.Header{Revision: e.Published(), Since: 5}).Bytes()
	read := func(b []byte) error {
		r, err := backup.NewReader(bytes.NewReader(b))
		if err != nil {
			return err
		}
		return r.Drain()
	}
	if err := read(good); err != nil {
		t.Fatal(err)
	}
	for i := range good {
		bad := bytes.Clone(good)
		bad[i] ^= 1 << (i % 8)
		if err := read(bad); err == nil {
			t.Fatalf("a stream with byte %d of %d changed is taken", i, len(good))
		}
		if err := read(good[:i]); !errors.Is(err, backup.ErrFormat) {
			t.Fatalf("the first %d of %d bytes are taken: %v", i, len(good), err)
		}
	}
	if err := read(append(bytes.Clone(good), 0)); !errors.Is(err, backup.ErrFormat) {
		t.Errorf("a stream with something behind it is taken: %v", err)
	}
}
