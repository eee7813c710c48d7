package jobs

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// The limits of queue.reserve.
	maxReserved = 50
	waitSeconds = 20
	// callTimeout limits a call, in addition to the time that it waits for jobs.
	callTimeout = 10 * time.Second
	// retryPause follows a call that failed temporarily.
	retryPause = time.Second
	// reserveGrace lets a reservation arrive that was under way when the worker stopped, so that its jobs are released.
	reserveGrace = 300 * time.Millisecond
)

// worker reserves jobs for its free slots.
type worker struct {
	runner           op.Runner
	handler          Handler
	reserve          job.ReserveInput
	concurrency, max int
	log              *slog.Logger
	onFinish         func(job.Job)
}

func (w *worker) run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	busy := make(chan struct{}, w.concurrency)
	in := w.reserve // the first call does not wait, and neither does one after a failure: both show problems sooner
	for started := 0; w.max == 0 || started < w.max; {
		select {
		case busy <- struct{}{}: // a slot is free, and only this loop takes slots
			<-busy
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return nil
		}
		if in.Max = min(cap(busy)-len(busy), maxReserved); w.max > 0 {
			in.Max = min(in.Max, w.max-started)
		}
		leases, err := w.take(ctx, in)
		switch in.WaitSeconds = waitSeconds; {
		case err == nil, ctx.Err() != nil:
		case !temporary(err):
			return err
		default:
			w.log.Warn("failed to reserve jobs; retrying", "queue", in.Queue, "error", err)
			in.WaitSeconds = 0
			sleep.For(ctx, retryPause)
		}
		for i := range leases {
			busy <- struct{}{}
			started++
			running.Go(func() {
				defer func() { <-busy }()
				newAttempt(w, &leases[i]).run(ctx)
			})
		}
	}
	return nil
}

func (w *worker) take(ctx context.Context, in job.ReserveInput) ([]job.Lease, error) {
	ctx, stop := sleep.Outlast(ctx, reserveGrace)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, callTimeout+seconds(in.WaitSeconds))
	defer cancel()
	out, err := job.Reserve.Call(ctx, w.runner, in)
	return out.Jobs, err
}

// temporary reports whether a call may succeed if it is repeated.
func temporary(err error) bool {
	f, ok := fault.Of(err)
	if !ok {
		return errors.Is(err, context.DeadlineExceeded)
	}
	info, _ := fault.Lookup(f.Code)
	return info.Retryable || f.Status() >= 500
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }
