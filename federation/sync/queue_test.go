package sync

import (
	"math/rand/v2"
	"testing"

	"github.com/weir-store/weir/core/urn"
)

// The stored position never passes a change that is not in a batch, whatever happens while a batch is committed.
func TestQueueLosesNoChange(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 2))
		q, objects := newQueue(0), 1+r.IntN(700)
		var sequence, stored uint64
		// unsent has the oldest change of each object after its last batch.
		unsent := map[urn.ID]uint64{}
		change := func(most int) {
			for range r.IntN(most) {
				id := urn.ID(objectID(r.IntN(objects)))
				sequence++
				q.add(id, sequence, 1, seed%2 == 0 && r.IntN(10) == 0)
				q.advance(sequence)
				if unsent[id] == 0 {
					unsent[id] = sequence
				}
			}
		}
		for round := 0; round < 30 || len(unsent) > 0; round++ {
			most := 400
			if round >= 30 {
				most = 1
			}
			change(most)
			next := q.peek(stored)
			if round >= 30 && len(next.changes) == 0 {
				t.Fatalf("seed %d: %d changes are not in the queue", seed, len(unsent))
			}
			change(most)
			if r.IntN(5) == 0 {
				continue // the command failed
			}
			n, position := min(len(next.changes), 1+r.IntN(400)), next.through
			if n < len(next.changes) {
				position = next.changes[n].Sequence - 1
			}
			for _, c := range next.changes[:n] {
				delete(unsent, c.ObjectID)
			}
			stored = max(stored, position)
			change(most)
			if r.IntN(5) > 0 { // otherwise the outcome is unknown
				q.drop(next.changes[:n])
			}
			for id, first := range unsent {
				if first <= stored {
					t.Fatalf("seed %d: the position %d has passed the change %d of %s", seed, stored, first, id)
				}
			}
		}
	}
}

func TestQueueLeavesALongBacklogToAComparison(t *testing.T) {
	q := newQueue(5)
	q.add("old", 5, 1, false)
	for i := range maxBacklog + 2 {
		q.add(urn.ID(objectID(i)), uint64(6+i), 7, false)
	}
	q.advance(maxBacklog + 7)
	if next, p := q.peek(5), q.progress(); next.skipped != maxBacklog+6 || len(next.changes) != 1 || p.Waiting != maxBacklog+2 || p.Since != 7 {
		t.Errorf("before the comparison: %+v, %+v", next, p)
	}
	if next, p := q.peek(maxBacklog+7), q.progress(); len(next.changes) != 0 || p.Waiting != 0 {
		t.Errorf("during the comparison: %+v, %+v", next, p)
	}
}
