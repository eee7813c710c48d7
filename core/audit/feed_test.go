package audit

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

func TestPruneWaitsForConsumers(t *testing.T) {
	l, _, in := old(t)
	const processed = 304
	op.NewConsumer(&l.layer, func(state.View) (uint64, bool) { return 0, false })
	op.NewConsumer(&l.layer, func(state.View) (uint64, bool) { return processed, true })
	if out, err := exec(l, Prune, in); err != nil || out.Base != processed || out.Stopped != stopConsumer {
		t.Fatalf("recent entries: %+v, %v", out, err)
	}
	if _, err := exec(l, Prune, in); !fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("again: %v", err)
	}
	if s := After(l.view(), Position{1, processed}, 1); len(s.Entries) != 1 {
		t.Errorf("the consumer reads %+v", s)
	}
	l.later = consumerDays * state.Day
	if out, err := exec(l, Prune, in); err != nil || out.Base != in.To {
		t.Fatalf("after a week: %+v, %v", out, err)
	}
	if s := After(l.view(), Position{1, processed}, 1); s.Gap != GapPruned || s.Next.Sequence != in.To {
		t.Errorf("the consumer reads %+v", s)
	}
}
