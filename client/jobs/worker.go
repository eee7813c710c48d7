package jobs

import (
	"context"
	"errors"
	"log/slog"
	"slices"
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
	// stopSeconds is how long a lease outlasts the timeout of its job, while the handler returns and its outcome is reported.
	stopSeconds = 30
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
	grace            time.Duration
	interrupt        <-chan struct{}
	log              *slog.Logger
	onFinish         func(job.Job)
}

func (w *worker) run(ctx context.Context) error {
	working, stop := w.outlast(ctx)
	defer stop()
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
		in.Max = min(cap(busy)-len(busy), maxReserved)
		if w.max > 0 {
			in.Max = min(in.Max, w.max-started)
		}
		leases, err := w.take(ctx, in)
		in.WaitSeconds = waitSeconds
		switch {
		case err == nil, ctx.Err() != nil:
		case in.StopSeconds != 0 && unsupported(err):
			in.StopSeconds, in.WaitSeconds = 0, 0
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
			a, within := newAttempt(w, &leases[i], in.StopSeconds), working
			if ctx.Err() != nil {
				within = ctx // the job has not started, so it is released at once
			}
			running.Go(func() {
				defer func() { <-busy }()
				a.run(within)
			})
		}
	}
	return nil
}

// outlast returns the context of the handlers, which ends with the grace period.
func (w *worker) outlast(ctx context.Context) (context.Context, context.CancelFunc) {
	if w.grace <= 0 {
		return context.WithCancel(ctx)
	}
	working, stop := sleep.Outlast(ctx, w.grace)
	context.AfterFunc(ctx, func() {
		sleep.Until(working, w.interrupt)
		stop()
	})
	return working, stop
}

func (w *worker) take(ctx context.Context, in job.ReserveInput) ([]job.Lease, error) {
	ctx, stop := sleep.Outlast(ctx, reserveGrace)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, callTimeout+seconds(in.WaitSeconds))
	defer cancel()
	out, err := job.Reserve.Call(ctx, w.runner, in)
	// The reply to a repeat lacks the payloads of jobs that have ended since the first call.
	return slices.DeleteFunc(out.Jobs, func(l job.Lease) bool { return len(l.Payload) == 0 }), err
}

// unsupported reports whether a call may have failed because the cluster does not know one of its members yet.
func unsupported(err error) bool {
	return fault.Is(err, fault.FeatureLevel) || fault.Is(err, fault.ValidationFailed) || fault.Is(err, fault.MalformedRequest)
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
