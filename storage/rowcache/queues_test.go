package rowcache_test

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
)

// numbered is a cache of 32 MiB, whose keys are numbers.
type numbered struct {
	*rowcache.Engine
	t *testing.T
}

func newNumbered(t *testing.T) numbered {
	t.Helper()
	c := numbered{rowcache.New(memdb.New(), 32<<20, all), t}
	c.write(0, 1)

	return c
}

func keyOf(n uint32) []byte { return binary.BigEndian.AppendUint32([]byte{1}, n) }

// write sets the rows from first to before end.
func (c numbered) write(first, end uint32) {
	c.t.Helper()
	commit := storage.Commit{Revision: c.Published() + 1}
	for n := first; n < end; n++ {
		commit.Writes = append(commit.Writes, storage.Write{Key: keyOf(n), Value: []byte{1}})
	}

	if err := c.Apply(&storage.Batch{Commits: []storage.Commit{commit}}); err != nil {
		c.t.Fatal(err)
	}
}

// read reads each key from first to before end twice. It returns the numbers of misses of the cache, and of rows.
func (c numbered) read(first, end uint32) (misses uint64, found int) {
	c.t.Helper()
	s, err := c.Snapshot(c.Published())
	if err != nil {
		c.t.Fatal(err)
	}
	defer s.Close()

	before, _ := c.Counts()
	for n := first; n < end; n++ {
		_, _ = s.Get(keyOf(n)) // the second read has the same result
		if _, err := s.Get(keyOf(n)); err == nil {
			found++
		} else if !errors.Is(err, storage.ErrNotFound) {
			c.t.Fatal(err)
		}
	}

	after, _ := c.Counts()

	return after.Misses - before.Misses, found
}

func TestPassLeavesTheRowsOfOthersInTheCache(t *testing.T) {
	c := newNumbered(t)
	const used, passed = 60_000, 200_000 // of 12 MiB and 40 MiB
	for range 6 {
		c.read(0, used)
	}

	c.read(used, used+passed)
	if misses, _ := c.read(0, used); misses > used*5/6 {
		t.Errorf("after a pass over other rows, %d of %d rows in use are read again, want at most the recent ones",
			misses, used)
	}
}

func TestPassFillsLittleOfTheCache(t *testing.T) {
	c := newNumbered(t)
	const passed, fitInto8MiB = 200_000, 40_000
	if misses, _ := c.read(0, passed); misses != passed {
		t.Errorf("two reads of each of %d rows have %d misses, want one each", passed, misses)
	}

	if misses, _ := c.read(passed-2*fitInto8MiB, passed-fitInto8MiB-5000); misses < 30_000 {
		t.Errorf("only %d of 35,000 rows before the last 8 MiB of a pass have left the cache, want nearly all", misses)
	}
}

func TestRowsInUseAreReadAboutOnce(t *testing.T) {
	c := newNumbered(t)
	const used = 120_000 // of 24 MiB

	var all uint64
	random := rand.New(rand.NewPCG(1, 2))
	for range 5 * used {
		n := random.Uint32N(used)
		misses, _ := c.read(n, n+1)
		all += misses
	}

	if all > used*11/10 {
		t.Errorf("random reads of %d rows that fit into the cache have %d misses, want about one each", used, all)
	}
}

func TestWriteDropsRowsFromBothQueues(t *testing.T) {
	c := newNumbered(t)
	const used, written = 60_000, 2000
	for range 3 {
		c.read(0, used)
	}

	c.write(0, written)
	if _, found := c.read(0, written); found != written {
		t.Errorf("a reader finds %d new rows, want %d", found, written)
	}
}
