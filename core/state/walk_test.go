package state_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// countingReader counts the point reads and the scans of a reader.
type countingReader struct {
	storage.Reader
	gets, scans int
}

func (r *countingReader) Get(k []byte) ([]byte, error) {
	r.gets++
	return r.Reader.Get(k)
}

func (r *countingReader) Scan(start, end []byte, reverse bool) storage.Iterator {
	r.scans++
	return r.Reader.Scan(start, end, reverse)
}

func TestWalkAnswersLikeItsViewAndScansOnlyDenseKeys(t *testing.T) {
	t.Parallel()
	const size, reads = 4000, 100
	name := func(n int) string { return fmt.Sprintf("%05d", n) }
	exists := func(n int) bool { return n < size && n%7 != 0 }
	s := newStore(t)
	s.batch(func(b *state.Batch) {
		tx := b.Begin(1000, nil)
		for n := range size {
			if exists(n) {
				fruits.Insert(tx, &fruit{Name: name(n)})
			}
		}
		tx.Keep()
	})
	random := rand.New(rand.NewPCG(1, 2))
	for label, c := range map[string]struct {
		position          func(i int) int
		revisions         uint64
		maxGets, maxScans int
	}{
		"dense":           {position: func(i int) int { return i }, maxScans: 1},
		"small gaps":      {position: func(i int) int { return 5 * i }, maxScans: 1},
		"repeated":        {position: func(i int) int { return i / 2 }, maxScans: 1},
		"past the end":    {position: func(i int) int { return size - reads/2 + i }, maxScans: 1},
		"runs":            {position: func(i int) int { return i/25*1000 + i%25 }, maxScans: 4},
		"sparse":          {position: func(i int) int { return 40 * i }, maxGets: reads, maxScans: 5},
		"long histories":  {position: func(i int) int { return i }, revisions: 100, maxGets: reads, maxScans: 5},
		"any order":       {position: func(int) int { return random.IntN(size) }, maxGets: reads, maxScans: 5},
		"back and forth":  {position: func(i int) int { return i + 3*(i%2) }, maxGets: reads / 2, maxScans: 1},
		"sparse at first": {position: func(i int) int { return 100*min(i, 10) + i }, maxGets: 20, maxScans: 3},
	} {
		r := &countingReader{Reader: s.reader()}
		w := state.NewWalk(state.NewView(r, nil))
		w.Follow(key.Principal, func([]byte) uint64 { return c.revisions })
		for i := range reads {
			n := c.position(i)
			if f, ok := fruits.Get(w, named(name(n))); ok != exists(n) || ok && f.Name != name(n) {
				t.Fatalf("%s: the row %d is %+v", label, n, f)
			}
		}
		w.Close()
		if r.gets > c.maxGets || r.scans > c.maxScans || c.revisions > 0 && r.gets < reads/2 {
			t.Errorf("%s: %d point reads and %d scans", label, r.gets, r.scans)
		}
	}
}
