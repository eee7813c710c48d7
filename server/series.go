package server

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/series"
)

// clusterSeries answers cluster.series from the recorders of all members.
type clusterSeries struct {
	backend  *backend
	recorder *series.Recorder
}

func newClusterSeries(b *backend) *clusterSeries {
	now := func() time.Time { return b.cluster.Now() } // b.cluster is set later
	return &clusterSeries{backend: b, recorder: series.NewRecorder(now, func() uint64 { return b.cluster.Status().Index })}
}

// seriesQuestion and seriesAnswer are a call between members. Older releases ignore the unknown
// member of the question, and return a fault or an answer without Series.
type (
	seriesQuestion struct {
		Series *series.Window `json:"series"`
	}
	seriesAnswer struct {
		Series *series.Report `json:"series"`
	}
)

// show asks all members for their samples and merges them.
func (s *clusterSeries) show(ctx context.Context, in any) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	window, status := series.NewWindow(in.(system.SeriesInput).Since, s.backend.cluster.Now()), s.backend.cluster.Status()
	reports := map[string]*series.Report{status.Node: s.own(window)}
	var mu sync.Mutex // guards reports
	var requests sync.WaitGroup
	for _, m := range status.Members {
		if m.Node == status.Node {
			continue
		}
		requests.Go(func() {
			report := s.ask(ctx, m, window)
			mu.Lock()
			defer mu.Unlock()
			reports[m.Node] = report
		})
	}
	requests.Wait()
	return series.Merge(window, reports), nil
}

func (s *clusterSeries) own(w series.Window) *series.Report {
	return &series.Report{Samples: s.recorder.Samples(w), Elections: s.backend.elections()}
}

// ask returns the report of another member; nil if it does not answer with one.
func (s *clusterSeries) ask(ctx context.Context, m cluster.Member, w series.Window) *series.Report {
	question, _ := json.Marshal(seriesQuestion{Series: &w}) // never fails for this type
	var a seriesAnswer
	if encoded, err := s.backend.cluster.Ask(ctx, m, question); err != nil || json.Unmarshal(encoded, &a) != nil {
		return nil
	}
	return a.Series
}

// peerHandler answers the question of another member.
type peerHandler = func(ctx context.Context, question []byte) ([]byte, error)

// answerPeer returns a handler that answers questions for the series, and passes others to next.
func (s *clusterSeries) answerPeer(next peerHandler) peerHandler {
	return func(ctx context.Context, question []byte) ([]byte, error) {
		var q seriesQuestion
		if json.Unmarshal(question, &q) != nil || q.Series == nil {
			return next(ctx, question)
		}
		if err := s.backend.check(); err != nil {
			return nil, err
		}
		return json.Marshal(seriesAnswer{Series: s.own(*q.Series)})
	}
}

// callTimer runs the calls of clients and records their durations. The HTTP metrics are not used
// for this: their buckets start at 5 ms, and they measure a stream until its end.
type callTimer struct {
	runner   op.Runner
	catalog  *op.Catalog
	recorder *series.Recorder
}

func newCallTimer(runner op.Runner, catalog *op.Catalog, recorder *series.Recorder) *callTimer {
	return &callTimer{runner: runner, catalog: catalog, recorder: recorder}
}

// Run implements op.Runner. It omits local operations: probes and monitoring call them, and many
// of them wait for unreachable members.
func (t *callTimer) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	begin := time.Now()
	reply, err := t.runner.Run(ctx, call)
	switch o, known := t.catalog.Lookup(call.Op); {
	case len(call.Items) > 0 || known && o.Kind == op.KindCommand:
		t.recorder.ObserveWrite(time.Since(begin) - call.Waited)
	case known && o.Kind != op.KindLocal:
		t.recorder.ObserveRead(time.Since(begin))
	}
	return reply, err
}
