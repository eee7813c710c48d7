package sync

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/federation/protocol"
)

var compared = flag.Int("compared", 50_000, "number of objects in TestComparisonMovesLittle")

// holdings are the objects of one side, in descending order.
type holdings []wire.Held

func objectID(n int) string { return fmt.Sprintf("obj_%032x", n) }

// between returns the objects in an interval.
func (h holdings) between(above, upto string) holdings {
	first := sort.Search(len(h), func(i int) bool { return upto == "" || h[i].ObjectID <= upto })
	return h[first:max(first, sort.Search(len(h), func(i int) bool { return h[i].ObjectID <= above }))]
}

// answer is a receiver with intervals of a size.
func (h holdings) answer(in wire.CompareRequest, size int) (a wire.CompareAnswer) {
	rest := h.between(in.Above, in.Upto)
	if in.Items {
		return wire.CompareAnswer{Items: slices.Clone(rest[:min(len(rest), wire.IntervalSize)])}
	}
	for upto := in.Upto; len(a.Intervals) < 16; upto = a.Next {
		part := rest[:min(len(rest), size)]
		rest, a.Next = rest[len(part):], ""
		if len(rest) > 0 {
			a.Next = rest[0].ObjectID
		}
		a.Intervals = append(a.Intervals, wire.Interval{Above: a.Next, Upto: upto, Count: len(part), Digest: wire.HeldDigest(part)})
		if a.Next == "" {
			break
		}
	}
	return a
}

func (h holdings) scan(below, above string, limit int) exchange.Part {
	rest := h.between(above, below)
	if len(rest) > 0 && rest[0].ObjectID == below {
		rest = rest[1:]
	}
	if len(rest) < limit {
		return exchange.Part{Objects: slices.Clone(rest)}
	}
	return exchange.Part{Objects: slices.Clone(rest[:limit]), Last: rest[limit-1].ObjectID}
}

// randomSides returns two sides and the objects in which they differ.
func randomSides(r *rand.Rand, n int, differs func() bool) (own, held holdings, different []string) {
	for i := n; i > 0; i-- {
		o := wire.Held{ObjectID: objectID(i), Version: 2, Commitment: strings.Repeat("c", 64)}
		if !differs() {
			own, held = append(own, o), append(held, o)
			continue
		}
		different = append(different, o.ObjectID)
		switch r.IntN(3) {
		case 0:
			own = append(own, o)
		case 1:
			held = append(held, o)
		default:
			own, held = append(own, o), append(held, wire.Held{ObjectID: o.ObjectID, Version: 1, Commitment: o.Commitment})
		}
	}
	return own, held, different
}

// A comparison finds exactly the differences, also with failed requests, full batches, and new leaders that continue it.
func TestComparisonFindsTheDifferences(t *testing.T) {
	lost := errors.New("lost")
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 1))
		share, size, limit := []float64{0, 0.002, 0.3, 1}[r.IntN(4)], []int{7, 300, wire.IntervalSize}[r.IntN(3)], []int{5, 200, 1025}[r.IntN(3)]
		own, held, want := randomSides(r, r.IntN(3000), func() bool { return r.Float64() < share })
		if seed%10 == 0 {
			held, want = nil, nil
			for _, o := range own {
				want = append(want, o.ObjectID)
			}
		}
		ask := func(in wire.CompareRequest) (wire.CompareAnswer, error) {
			if r.IntN(5) == 0 {
				return wire.CompareAnswer{}, lost
			}
			return held.answer(in, size), nil
		}
		scan := func(below, above string) (exchange.Part, error) { return own.scan(below, above, limit), nil }
		var got []string
		stored, leaders := "", 0
		for c := newComparison(1, ""); ; {
			due := c.due()
			if due == nil {
				if err := c.advance(ask, scan); err != nil && !errors.Is(err, lost) {
					t.Fatalf("seed %d: %v", seed, err)
				}
				continue
			}
			n := min(len(due.Differences), 1+r.IntN(400))
			got = append(got, due.Differences[:n]...)
			c.committed(due, n)
			if n == len(due.Differences) {
				stored = due.Upto
				if due.Done {
					break
				}
			}
			if leaders < 3 && r.IntN(5) == 0 {
				c, leaders = newComparison(1, stored), leaders+1
			}
		}
		if leaders > 0 {
			slices.Sort(got)
			got = slices.Compact(got)
			slices.Reverse(got)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("seed %d: differences (-want +got):\n%s", seed, diff)
		}
	}
}

// An object that the partner must not have is found even if its interval has outgrown one answer.
func TestComparisonReadsAGrownInterval(t *testing.T) {
	var held holdings
	for i := 3000; i > 0; i-- {
		held = append(held, wire.Held{ObjectID: objectID(i), Version: 1})
	}
	own, c := held[:len(held)-1], newComparison(1, "")
	ask := func(in wire.CompareRequest) (wire.CompareAnswer, error) {
		if !in.Items {
			return held[2900:].answer(in, wire.IntervalSize), nil
		}
		return held.answer(in, 0), nil
	}
	for !c.done {
		if err := c.advance(ask, func(below, above string) (exchange.Part, error) { return own.scan(below, above, 1025), nil }); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(c.differences, []string{objectID(1)}) {
		t.Errorf("the differences are %v", c.differences)
	}
}

func TestComparisonRefusesIntervalsThatDoNotDescend(t *testing.T) {
	for name, intervals := range map[string][]wire.Interval{
		"the same bound":        {{Above: objectID(9)}},
		"ascending":             {{Above: objectID(2)}, {Above: objectID(3)}},
		"unbounded, then more":  {{}, {Above: objectID(3)}},
		"not an ID":             {{Above: "obj"}},
		"too many for a bucket": {{Count: wire.IntervalSize + 1}},
	} {
		ask := func(wire.CompareRequest) (wire.CompareAnswer, error) {
			return wire.CompareAnswer{Intervals: intervals}, nil
		}
		if err := newComparison(1, objectID(9)).advance(ask, nil); !errors.Is(err, protocol.ErrAnswer) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The requests and answers for 100 differences have less than 30 MiB.
func TestComparisonMovesLittle(t *testing.T) {
	i := 0
	own, held, want := randomSides(rand.New(rand.NewPCG(1, 1)), *compared, func() bool { i++; return i%(*compared/100) == 0 })
	moved, c := 0, newComparison(1, "")
	ask := func(in wire.CompareRequest) (wire.CompareAnswer, error) {
		answer := held.answer(in, wire.IntervalSize)
		encoded, err := json.Marshal([]any{in, answer})
		moved += len(encoded)
		return answer, err
	}
	for !c.done {
		if err := c.advance(ask, func(below, above string) (exchange.Part, error) { return own.scan(below, above, 1025), nil }); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d objects with %d differences: %.1f MiB", *compared, len(want), float64(moved)/(1<<20))
	if !slices.Equal(c.differences, want) || moved >= 30<<20 {
		t.Errorf("%d bytes for %d of %d differences", moved, len(c.differences), len(want))
	}
}
