package readahead

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
)

const (
	testKeys      = 1500
	testRevisions = 4
)

func testKey(n int) []byte {
	return []byte{[]byte{0x30, 0x31, 0xFF}[n*3/(testKeys+1)], byte(n >> 8), byte(n)}
}

// countingEngine counts the scans of its snapshots and their rows, and fails them once there are failAt rows.
type countingEngine struct {
	storage.Engine
	scans, rows, failAt int
}

type countingSnapshot struct {
	storage.Snapshot
	engine *countingEngine
}

type countingIterator struct {
	storage.Iterator
	engine *countingEngine
}

var errRead = errors.New("read failed")

func (e *countingEngine) Snapshot(revision uint64) (storage.Snapshot, error) {
	s, err := e.Engine.Snapshot(revision)
	return countingSnapshot{s, e}, err
}

func (s countingSnapshot) Scan(start, end []byte, reverse bool) storage.Iterator {
	s.engine.scans++
	return countingIterator{s.Snapshot.Scan(start, end, reverse), s.engine}
}

func (it countingIterator) Next() bool {
	it.engine.rows++
	return it.Err() == nil && it.Iterator.Next()
}

func (it countingIterator) Err() error {
	if it.engine.failAt > 0 && it.engine.rows >= it.engine.failAt {
		return errRead
	}
	return it.Iterator.Err()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newEngine returns an engine in which each revision writes and deletes random keys.
func newEngine(t *testing.T) storage.Engine {
	t.Helper()
	engine := must(badgerdb.Open(t.TempDir(), badgerdb.Options{MemTableSize: 8 << 20}))
	t.Cleanup(func() { _ = engine.Close() })

	random := rand.New(rand.NewPCG(1, 2))
	for revision := uint64(1); revision <= testRevisions; revision++ {
		commit := storage.Commit{Revision: revision}
		for _, n := range random.Perm(testKeys)[:testKeys/2] {
			value := fmt.Appendf(nil, "%d at %d", n, revision)
			write := storage.Write{Key: testKey(n), Value: value, Delete: random.IntN(5) == 0}
			commit.Writes = append(commit.Writes, write)
		}
		if err := engine.Apply(&storage.Batch{Commits: []storage.Commit{commit}}); err != nil {
			t.Fatal(err)
		}
	}
	return engine
}

func open(t *testing.T, engine storage.Engine, limit int) *Cache {
	t.Helper()
	c := must(Open(t.Context(), engine, limit))
	t.Cleanup(c.Close)
	return c
}

// readScan returns the first rows of a scan. It gets another key after each, which can evict the run of the scan.
func readScan(s storage.Snapshot, start, end []byte, reverse bool) (rows []string) {
	it := s.Scan(start, end, reverse)
	defer it.Close()
	for len(rows) < 30 && it.Next() {
		value, err := s.Get(testKey(len(rows) * 47))
		rows = append(rows, fmt.Sprintf("%x=%s %s %v", it.Key(), it.Value(), value, err))
	}
	return append(rows, fmt.Sprint(it.Err()))
}

func TestReadsEqualThoseOfTheEngine(t *testing.T) {
	t.Parallel()
	engine := newEngine(t)
	random := rand.New(rand.NewPCG(3, 4))

	for _, limit := range []int{1, 2000, 1 << 20} {
		c := open(t, engine, limit)
		for range 600 {
			revision := min(1+random.Uint64N(2*testRevisions), testRevisions)
			cached, stored := must(c.Snapshot(revision)), must(engine.Snapshot(revision))
			n := random.IntN(testKeys)

			got, gotErr := cached.Get(testKey(n))
			if want, err := stored.Get(testKey(n)); !bytes.Equal(got, want) || !errors.Is(gotErr, err) {
				t.Fatalf("key %d at revision %d is %q, %v; want %q, %v", n, revision, got, gotErr, want, err)
			}

			start := testKey(n)[:random.IntN(4)]
			end := [][]byte{nil, testKey(min(n+random.IntN(20), testKeys))}[random.IntN(2)]
			reverse := random.IntN(8) == 0
			gotRows, wantRows := readScan(cached, start, end, reverse), readScan(stored, start, end, reverse)
			if !slices.Equal(gotRows, wantRows) {
				t.Fatalf("[%x, %x) at revision %d has %q, want %q", start, end, revision, gotRows, wantRows)
			}

			if c.size > limit && len(c.runs) > 1 {
				t.Fatalf("the cache has %d bytes, want at most %d", c.size, limit)
			}
			cached.Close()
			stored.Close()
		}
	}
}

func TestWorkIsLinear(t *testing.T) {
	t.Parallel()
	stored := newEngine(t)
	shuffled := rand.New(rand.NewPCG(5, 6)).Perm(testKeys)

	for _, order := range [][]int{shuffled, slices.Sorted(slices.Values(shuffled))} {
		engine := &countingEngine{Engine: stored}
		s := must(open(t, engine, 2000).Snapshot(testRevisions))
		for _, n := range order {
			_, _ = s.Get(testKey(n))
		}

		if most := (minRows + 3) * testKeys; engine.rows > most {
			t.Errorf("%d gets loaded %d rows, want at most %d", testKeys, engine.rows, most)
		}
		if slices.IsSorted(order) && engine.scans > 30 {
			t.Errorf("%d gets in order took %d scans, want at most 30", testKeys, engine.scans)
		}
	}
}

func TestFailedLoadIsAnError(t *testing.T) {
	t.Parallel()
	s := must(open(t, &countingEngine{Engine: newEngine(t), failAt: 100}, 1<<20).Snapshot(testRevisions))

	it := s.Scan(nil, nil, false)
	defer it.Close()
	rows := 0
	for it.Next() {
		rows++
	}
	if !errors.Is(it.Err(), errRead) {
		t.Errorf("the scan ended after %d rows with %v, want %v", rows, it.Err(), errRead)
	}

	if _, err := s.Get(testKey(200)); !errors.Is(err, errRead) {
		t.Errorf("the get returned %v, want %v", err, errRead)
	}
}

func TestResultThatNeedsAnUncacheableOneIsNotStored(t *testing.T) {
	t.Parallel()
	s := must(open(t, newEngine(t), 1<<20).Snapshot(testRevisions)).(storage.ResultCache)

	s.TrackReads().StoreResult("lasting", 1)
	outer := s.TrackReads()
	outer.TrackReads().MarkUncacheable()
	outer.StoreResult("timed", 2)

	if got, _ := s.LoadResult("lasting"); got != 1 {
		t.Errorf("the cacheable result is %v, want 1", got)
	}
	if got, ok := s.LoadResult("timed"); ok {
		t.Errorf("the uncacheable result is %v, want none", got)
	}
}
