package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/series"
)

type emptyRunner struct{}

func (emptyRunner) Run(context.Context, *op.Call) (*op.Reply, error) { return &op.Reply{}, nil }

func TestSeriesCountsCallsByKind(t *testing.T) {
	catalog := core.NewCatalog()
	for _, c := range []struct {
		call          op.Call
		reads, writes float64
	}{
		{op.Call{Op: "object.get"}, 0.2, 0},
		{op.Call{Op: "cluster.backup"}, 0.2, 0},
		{op.Call{Op: "object.create"}, 0, 0.2},
		{op.Call{Items: make([]op.Item, 3)}, 0, 0.2},
		{op.Call{Op: "cluster.checks"}, 0, 0},
		{op.Call{Op: "unknown"}, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			recorder := series.NewRecorder(time.Now, func() uint64 { return 0 })
			go recorder.Run(t.Context())
			if _, err := newCallTimer(emptyRunner{}, catalog, recorder).Run(t.Context(), &c.call); err != nil {
				t.Fatal(err)
			}
			<-time.After(6 * time.Second)
			got := recorder.Samples(series.NewWindow(0, time.Now()))
			if len(got) != 1 || got[0].Reads.PerSecond != c.reads || got[0].Writes.PerSecond != c.writes {
				t.Errorf("%q: got %v, want %v reads and %v writes per second", c.call.Op, got, c.reads, c.writes)
			}
		})
	}
}

func TestSeriesPassesOtherQuestionsOn(t *testing.T) {
	answer := newClusterSeries(newBackend()).answerPeer(func(_ context.Context, q []byte) ([]byte, error) { return q, nil })
	for _, q := range []string{`{}`, `{"check":{}}`, `not JSON`} {
		if got, err := answer(t.Context(), []byte(q)); err != nil || string(got) != q {
			t.Errorf("%s: got %s, %v", q, got, err)
		}
	}
	if _, err := answer(t.Context(), []byte(`{"series":{}}`)); !fault.Is(err, fault.NoLeader) {
		t.Errorf("a node that is starting returns %v", err)
	}
}
