package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// The limits of job.fail.
	maxErrorCode = 64
	maxErrorText = 4 << 10
	maxDelay     = 366 * 24 * time.Hour
	// reportGrace limits the report of an outcome once the worker stops.
	reportGrace = 5 * time.Second
)

// attempt runs one job under its lease.
type attempt struct {
	worker *worker
	job    *job.Lease
	lease  job.LeaseInput
	// visibility is the duration of a lease. It is computed from times of the cluster, so the clock of this machine may differ.
	visibility time.Duration
	// longest is the time after which the lease cannot be extended.
	longest time.Duration
}

func newAttempt(w *worker, j *job.Lease, stopSeconds int) *attempt {
	return &attempt{
		worker: w, job: j, lease: job.LeaseInput{ID: j.ID, LeaseToken: j.LeaseToken},
		visibility: time.Duration(j.LeaseUntil-j.StartedAt) * time.Microsecond, longest: seconds(j.TimeoutSeconds + stopSeconds),
	}
}

// run calls the handler and reports the outcome. ctx ends when the worker interrupts its handlers.
func (a *attempt) run(ctx context.Context) {
	leased, lose := context.WithCancelCause(context.WithoutCancel(ctx))
	handling, interrupt := context.WithCancelCause(ctx)
	defer interrupt(nil)
	handling, cancelTimeout := context.WithTimeoutCause(handling, seconds(a.job.TimeoutSeconds), ErrTimeout)
	defer cancelTimeout()
	var keeper sync.WaitGroup
	defer keeper.Wait()
	defer lose(nil)
	keeper.Go(func() {
		if err := a.keep(leased, interrupt); err != nil {
			lose(err)
			interrupt(ErrLeaseLost)
		}
	})

	result, err := a.handle(handling)
	reporting, cancel := sleep.Outlast(ctx, reportGrace)
	defer cancel()
	report := a.reporter(result, err, context.Cause(handling))
	for leased.Err() == nil {
		finished, err := withTimeout(reporting, callTimeout, report)
		if err == nil {
			a.worker.onFinish(finished)
			return
		}
		if !temporary(err) || !sleep.For(reporting, retryPause) {
			lose(err)
		}
	}
	a.worker.log.Warn("failed to finish a job; it may run again", "job", a.lease.ID, "error", context.Cause(leased))
}

// handle calls the handler, unless the worker has stopped already.
func (a *attempt) handle(ctx context.Context) (result any, err error) {
	defer func() {
		if p := recover(); p != nil {
			a.worker.log.Error("job handler panicked", "job", a.lease.ID, "panic", p, "stack", string(debug.Stack()))
			err = &Error{Code: "panic", Err: fmt.Errorf("panic: %v", p)}
		}
	}()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return a.worker.handler(ctx, a.job)
}

// keep extends the lease until the context ends. It returns an error once the lease has ended or is about to expire.
func (a *attempt) keep(ctx context.Context, interrupt context.CancelCauseFunc) error {
	ctx, cancel := context.WithTimeout(ctx, a.longest)
	defer cancel()
	for expiry := time.Now().Add(a.visibility); sleep.For(ctx, min(a.visibility/3, time.Until(expiry)/3)); {
		sent := time.Now()
		extended, err := withTimeout(ctx, min(callTimeout, time.Until(expiry)*2/3), func(ctx context.Context) (job.Job, error) {
			return job.Extend.Call(ctx, a.worker.runner, job.ExtendInput{LeaseInput: a.lease})
		})
		if err == nil {
			expiry = sent.Add(a.visibility)
		} else if ctx.Err() == nil && (!temporary(err) || time.Until(expiry) < a.visibility/20) {
			return fmt.Errorf("extend the lease: %w", err)
		}
		if extended.CancelRequested {
			interrupt(ErrCancelled)
		}
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return ErrTimeout
	}
	return nil
}

type call func(context.Context) (job.Job, error)

func withTimeout(ctx context.Context, d time.Duration, c call) (job.Job, error) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return c(ctx)
}

// reporter returns the call that reports the outcome of the handler. cause is why its context had ended, or nil.
func (a *attempt) reporter(result any, err, cause error) call {
	if errors.Is(cause, ErrTimeout) {
		err, cause = &Error{Code: job.CodeTimeout, Err: cmp.Or(err, ErrTimeout)}, nil
	}
	if err == nil {
		return func(ctx context.Context) (job.Job, error) { return a.ack(ctx, result) }
	}
	options, ok := errors.AsType[*Error](err)
	if !ok {
		options = &Error{}
	}
	if cause != nil && !options.Permanent {
		return func(ctx context.Context) (job.Job, error) {
			return job.Release.Call(ctx, a.worker.runner, job.ReleaseInput{LeaseInput: a.lease})
		}
	}
	in := job.FailInput{
		LeaseInput: a.lease, Retryable: new(!options.Permanent),
		Error: job.Failure{Code: cut(options.Code, maxErrorCode), Text: cut(err.Error(), maxErrorText)},
	}
	if options.RetryAfter > 0 {
		in.DelaySeconds = new(int((min(options.RetryAfter, maxDelay) + time.Second - 1) / time.Second))
	}
	return func(ctx context.Context) (job.Job, error) { return job.Fail.Call(ctx, a.worker.runner, in) }
}

// ack completes the job. A result that cannot be stored is omitted, because a retry would repeat work that is done.
func (a *attempt) ack(ctx context.Context, result any) (finished job.Job, err error) {
	if result != nil {
		var encoded op.JSON
		if encoded, err = op.Marshal(result); err == nil {
			finished, err = job.Ack.Call(ctx, a.worker.runner, job.AckInput{LeaseInput: a.lease, Result: op.Value(encoded)})
			if err == nil || temporary(err) || fault.Is(err, fault.LeaseLost) {
				return finished, err
			}
		}
		a.worker.log.Warn("failed to store the result of a job; omitting it", "job", a.lease.ID, "error", err)
	}
	return job.Ack.Call(ctx, a.worker.runner, job.AckInput{LeaseInput: a.lease})
}

// cut returns valid UTF-8 of at most n bytes.
func cut(text string, n int) string {
	text = strings.ToValidUTF8(text, "?")
	return strings.ToValidUTF8(text[:min(len(text), n)], "")
}
