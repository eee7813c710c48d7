package greedy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

// Judge implements workload.Workload. The result counts only the calls of the modest tenant, so enough of these must succeed.
func (w *Workload) Judge(ctx context.Context, end *workload.End) (workload.Result, error) {
	modest, greedy := w.modest.History.Operations(), w.greedy.History.Operations()
	result, err := workload.JudgeExact(w.Name(), end, modest, model.NeverRefused)
	if err != nil {
		return result, err
	}
	other, err := workload.JudgeExact(w.Name()+"-tenant", end, greedy)
	if err != nil {
		return result, err
	}
	result.Kept = append(result.Kept, other.Kept...)
	for _, wrong := range other.Wrong {
		result.Violate(wrong)
	}
	if end.Broken {
		return result, nil
	}
	if !slices.ContainsFunc(greedy, func(o model.Creation) bool { return o.Code == fault.LimitExceeded || o.Code == fault.NotFound }) {
		return result, errors.New("greedy: no costly batch has run; use a longer run or fewer faults")
	}
	// No batch can succeed, so none of them may leave a marker.
	creations := slices.DeleteFunc(slices.Concat(modest, greedy), func(o model.Creation) bool { return o.Input == marker })
	for _, typ := range []string{small, large, marker} {
		stored, err := w.count(ctx, typ)
		if err != nil {
			return result, err
		}
		for _, wrong := range model.StoredAsCreated(creations, typ, stored) {
			result.Violate(wrong)
		}
	}
	return result, nil
}

// count returns the number of stored objects of a type.
func (w *Workload) count(ctx context.Context, typ string) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	r := rand.New(rand.NewPCG(0, 0))
	for {
		counted, err := objects.Count.Call(ctx, w.cluster.OnRandomNode(r, w.ownerOf(typ).token), objects.CountInput{Type: typ, OwnedOnly: true})
		if err == nil {
			return counted.Count, nil
		}
		if !sleep.For(ctx, backoff) {
			return 0, fmt.Errorf("greedy: no node counts the objects of the type %s: %w", typ, err)
		}
	}
}
