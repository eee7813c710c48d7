package btree

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

var table = NewTable(key.JobIndex)

func TestTreeMatchesSortedSlice(t *testing.T) {
	orders := map[string]func(r *rand.Rand, step int) int{
		"random":     func(r *rand.Rand, _ int) int { return r.IntN(4000) },
		"ascending":  func(_ *rand.Rand, step int) int { return step },
		"descending": func(_ *rand.Rand, step int) int { return 1<<16 - 1 - step },
	}
	for name, order := range orders {
		t.Run(name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(1, 2))
			tx := state.NewBatch(nil, state.Head{}, nil).Begin(1, nil)
			forest := table.Open(tx)
			var model [][]byte
			for step := 0; step < 5000 || len(model) > 0; step++ {
				tree, k := forest.Tree([]byte("t")), binary.BigEndian.AppendUint16(nil, uint16(order(r, step)))
				i, found := slices.BinarySearchFunc(model, k, bytes.Compare)
				if got := tree.Seek(k); i < len(model) && !bytes.Equal(got, model[i]) || i == len(model) && got != nil {
					t.Fatalf("step %d: Seek(%x) = %x", step, k, got)
				}
				switch {
				case step < 5000 && r.IntN(5) > 0:
					tree.Add(k)
					if !found {
						model = slices.Insert(model, i, k)
					}
				case len(model) > 0:
					i = r.IntN(len(model)) * r.IntN(2) // the first key, as in a queue, or any
					tree.Remove(model[i])
					tree.Remove(model[i])
					if tree.Has(model[i]) {
						t.Fatalf("step %d: %x was not removed", step, model[i])
					}
					model = slices.Delete(model, i, i+1)
				}
				if r.IntN(20) == 0 {
					forest.Flush(tx)
					forest = table.Open(tx)
				}
			}
			forest.Flush(tx)
			for p := range table.pages.Scan(tx, state.After("", key.JobIndex)) {
				t.Errorf("the empty tree has the page %+v", p)
				break
			}
		})
	}
}
