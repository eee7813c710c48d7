package rowcache_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/storage/storagetest"
)

func all(k []byte) bool { return len(k) > 0 && k[0] != 0 }

func TestEngine(t *testing.T) {
	storagetest.Run(t, func(testing.TB, string) storage.Engine { return rowcache.New(memdb.New(), 1<<20, all) })
}

// The engine works with a cache that is too small.
func TestEngineWithoutRoom(t *testing.T) {
	storagetest.Run(t, func(testing.TB, string) storage.Engine { return rowcache.New(memdb.New(), 64*300, all) })
}

// With concurrent writes and replacements, readers get the same keys, missing keys and
// prefixes from the cache as from the engine at their revision.
func TestReadersOfTheirRevision(t *testing.T) {
	const rounds, readers = 3000, 4
	inner := memdb.New()
	e := rowcache.New(inner, 1<<20, all)
	write := func(revision uint64, r *rand.Rand) storage.Commit {
		c := storage.Commit{Revision: revision}
		for n := range 1 + r.IntN(3) {
			k := append(randomPrefix(r), byte(4*n+r.IntN(4)))
			c.Writes = append(c.Writes, storage.Write{Key: k, Value: binary.BigEndian.AppendUint64(nil, revision), Delete: r.IntN(4) == 0})
		}
		return c
	}
	if err := e.Apply(&storage.Batch{Commits: []storage.Commit{write(1, rand.New(rand.NewPCG(1, 1)))}}); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	var served [readers]int
	var wg sync.WaitGroup
	for i := range readers {
		wg.Go(func() {
			r := rand.New(rand.NewPCG(2, uint64(i)))
			for quiet := 0; quiet < 2; { // the second round beside no writer finds what the first one kept
				select {
				case <-done:
					quiet++
				default:
				}
				n, err := compare(e, r)
				if err != nil {
					t.Error(err)
					return
				}
				served[i] += n
			}
		})
	}
	r := rand.New(rand.NewPCG(3, 3))
	for revision := uint64(2); revision < rounds; revision += 2 {
		var err error
		if r.IntN(100) == 0 {
			err = e.Replace(revision, func(add func(storage.Version) error) error {
				return add(storage.Version{Key: []byte{1, 1, 1}, Value: binary.BigEndian.AppendUint64(nil, revision), Revision: revision})
			})
		} else {
			err = e.Apply(&storage.Batch{Commits: []storage.Commit{write(revision, r), write(revision+1, r)}})
		}
		if err != nil {
			t.Error(err)
			break
		}
	}
	close(done)
	wg.Wait()
	if sum := served[0] + served[1] + served[2] + served[3]; sum == 0 {
		t.Error("no reader was ever served from memory")
	}
}

func TestEachWithFindsRowsAndScans(t *testing.T) {
	e := rowcache.New(memdb.New(), 1<<20, all)
	k, other := []byte{1, 1, 1, 1}, []byte{1, 1, 2, 1}
	if err := e.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: 1, Writes: []storage.Write{{Key: k}, {Key: other}}}}}); err != nil {
		t.Fatal(err)
	}
	s, err := e.Snapshot(1)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, read := range [][]byte{k, other} {
		if _, err := s.Get(read); err != nil {
			t.Fatal(err)
		}
		start, end := key.Prefix(read[:3])
		rows := s.Scan(start, end, false)
		if !rows.Next() || rows.Next() {
			t.Fatalf("the prefix of %x must have one row", read)
		}
		rows.Close()
	}
	var found []byte
	e.EachWith(k, func(key, _ []byte, _ any) { found = append(found, key...) })
	if !bytes.Equal(found, bytes.Repeat(k, 2)) {
		t.Errorf("found %x, want %x as a row and in a scan", found, k)
	}
}

// sized is a result with many bytes.
type sized int

func (n sized) CacheSize() int { return int(n) }

// The cached results have at most half the size of the cache, and none of them is large.
func TestResultsAreBounded(t *testing.T) {
	const size = 1 << 20
	e := rowcache.New(memdb.New(), size, all)
	if err := e.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: 1, Writes: []storage.Write{{Key: []byte{1, 1}, Value: []byte{1}}}}}}); err != nil {
		t.Fatal(err)
	}
	s, err := e.Snapshot(1)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	store := func(key int, made sized) {
		s.(storage.ResultCache).TrackReads().StoreResult(key, made)
		s.(storage.ResultCache).TrackReads().StoreResult(key, made) // as two readers at the same time
	}
	store(-1, 1<<20)
	if _, ok := s.(storage.ResultCache).LoadResult(-1); ok {
		t.Error("a result as large as the cache was kept")
	}
	for i := range 2000 {
		store(i, 1000)
	}
	kept := 0
	rowcache.Results(s, func(_, made any) { kept += made.(sized).CacheSize() })
	if kept > size/2 || kept < size/8 {
		t.Errorf("a cache of %d bytes keeps results of %d bytes", size, kept)
	}
}

// A result that contains another one, which read the start of a long scan, is cached until a key with
// that prefix is written.
func TestNestedResultOfLongScan(t *testing.T) {
	e := rowcache.New(memdb.New(), 1<<20, all)
	put := func(k ...byte) {
		t.Helper()
		if err := e.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: e.Published() + 1, Writes: []storage.Write{{Key: k, Value: k}}}}}); err != nil {
			t.Fatal(err)
		}
	}
	cached := func(question string) bool {
		t.Helper()
		s, err := e.Snapshot(e.Published())
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if _, ok := s.(storage.ResultCache).LoadResult(question); ok {
			return true
		}
		outer := s.(storage.ResultCache).TrackReads()
		if _, ok := outer.LoadResult("part"); !ok {
			inner := outer.TrackReads()
			it := inner.Scan([]byte{1, 1}, []byte{1, 2}, false)
			it.Next()
			it.Close()
			inner.StoreResult("part", 0)
		}
		outer.StoreResult(question, 0)
		return false
	}
	for i := range byte(100) {
		put(1, 1, i)
	}
	if first := cached("computes"); first || cached("computes") || cached("loads") {
		t.Error("a result was cached before its prefix was watched")
	}
	put(1, 2, 0)
	if !cached("computes") || !cached("loads") {
		t.Error("a result is not cached after a write to another prefix")
	}
	put(1, 1, 200)
	if cached("computes") || cached("loads") {
		t.Error("a result is cached after a write to its prefix")
	}
}

// randomPrefix returns a prefix in a space whose ID has one byte, or two.
func randomPrefix(r *rand.Rand) []byte {
	space := []byte{1}
	if r.IntN(2) == 0 {
		space = []byte{0xE0, 1}
	}
	return append(space, byte(r.IntN(2)))
}

// compare reads at the newest revision, from the cache and directly from the engine. It
// returns the number of cache hits.
func compare(e *rowcache.Engine, r *rand.Rand) (kept int, err error) {
	s, err := e.Snapshot(e.Published())
	if err != nil {
		return 0, err
	}
	defer s.Close()
	plain, ok := s.(interface{ Uncached() storage.Snapshot })
	if !ok {
		return 0, fmt.Errorf("%T hides its engine", s)
	}
	for range 20 {
		prefix := randomPrefix(r)
		k := append(bytes.Clone(prefix), byte(r.IntN(12)))
		want, wantErr := plain.Uncached().Get(k)
		got, memo, gotErr := s.(storage.RowCache).GetWithMemo(k)
		if !bytes.Equal(got, want) || !errors.Is(gotErr, wantErr) {
			return 0, fmt.Errorf("key %x at %d: %x %w, want %x %w", k, s.Revision(), got, gotErr, want, wantErr)
		}
		if memo != nil {
			if made, ok := memo.Load().(string); ok && made != string(got) {
				return 0, fmt.Errorf("key %x at %d: what was made of %x is beside %x", k, s.Revision(), made, got)
			} else if ok {
				kept++
			}
			memo.Store(string(got))
		}
		start, end := key.Prefix(prefix)
		reverse := r.IntN(3) == 0
		if got, want := walk(s.Scan(start, end, reverse)), walk(plain.Uncached().Scan(start, end, reverse)); got != want {
			return 0, fmt.Errorf("prefix %x at %d: %s, want %s", prefix, s.Revision(), got, want)
		}
	}
	return kept, nil
}

func walk(it storage.Iterator) (all string) {
	defer it.Close()
	for it.Next() {
		all += fmt.Sprintf("%x=%x ", it.Key(), it.Value())
	}
	return fmt.Sprint(all, it.Err())
}
