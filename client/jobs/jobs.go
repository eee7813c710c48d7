// Package jobs runs the jobs of a queue:
//
//	err := jobs.Work(ctx, c, "reports", func(ctx context.Context, j *job.Lease) (result any, err error) {
//		return render(ctx, j.Payload)
//	}, jobs.Concurrency(4))
//
// A job can run more than once, for example if its worker stops before it reports the result. Handlers must be idempotent.
package jobs

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/urn"
)

// Handler runs one attempt of a job. The result is stored as JSON. An error retries the job after its backoff; see Error.
//
// The context ends when the worker stops, or with the cause ErrCancelled or ErrLeaseLost. An error then returns the job to its
// queue without counting the attempt, unless it is permanent.
//
// After the job's timeout_seconds, the context ends with the cause ErrTimeout. The attempt then fails with the code timeout,
// whatever the handler returns. The handler has 30 seconds to return; afterwards another attempt can start.
type Handler func(ctx context.Context, j *job.Lease) (result any, err error)

// The causes with which the context of a handler ends.
var (
	ErrCancelled = errors.New("the job was cancelled")
	ErrLeaseLost = errors.New("the lease was lost; another worker may run the job")
	// ErrTimeout also matches ErrLeaseLost, since the result of the attempt is not stored.
	ErrTimeout error = timeoutError{}
)

type timeoutError struct{}

func (timeoutError) Error() string { return "the attempt ran longer than timeout_seconds" }

func (timeoutError) Unwrap() error { return ErrLeaseLost }

// Error is a failure with options. The text of Err is stored with the job, so it must not contain secrets.
type Error struct {
	Err error
	// Code names the kind of failure for programs and metrics, in up to 64 characters.
	Code string
	// Permanent makes the job dead although it has attempts left.
	Permanent bool
	// RetryAfter replaces the backoff unless it is 0.
	RetryAfter time.Duration
}

func (e *Error) Error() string {
	if e.Err == nil {
		return e.Code
	}
	return e.Err.Error()
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Permanent returns an error that makes the job dead.
func Permanent(err error) error { return &Error{Err: err, Permanent: true} }

// Option changes how Work runs.
type Option func(*worker)

// Names selects the jobs with one of the names. The others stay for other workers.
func Names(names ...string) Option { return func(w *worker) { w.reserve.Names = names } }

// Scope selects the jobs of a scope.
func Scope(id urn.ID) Option { return func(w *worker) { w.reserve.ScopeID = id } }

// Visibility sets how long a lease lasts unless it is extended, in seconds; 0 means as each job defines.
func Visibility(seconds int) Option {
	return func(w *worker) { w.reserve.VisibilitySeconds = seconds }
}

// Concurrency sets how many jobs run at a time; the default is 1.
func Concurrency(n int) Option { return func(w *worker) { w.concurrency = n } }

// Max makes Work return after n jobs, whatever their outcome; 0 means never.
func Max(n int) Option { return func(w *worker) { w.max = n } }

// GracePeriod lets running handlers continue for this time after the context of Work has ended; the default is 0.
func GracePeriod(d time.Duration) Option { return func(w *worker) { w.grace = d } }

// Interrupt ends the grace period early when the channel is closed, for example after a second signal.
func Interrupt(now <-chan struct{}) Option { return func(w *worker) { w.interrupt = now } }

// Logger sets the logger for failed calls; the default is slog.Default.
func Logger(log *slog.Logger) Option { return func(w *worker) { w.log = log } }

// OnFinish sets a function that receives each job after its outcome was stored. It is called concurrently.
func OnFinish(fn func(j job.Job)) Option { return func(w *worker) { w.onFinish = fn } }

// Work reserves the jobs of a queue and runs the handler for each. It extends their leases every third of the visibility
// timeout, and continues after outages of the cluster.
//
// When the context ends, Work reserves no more jobs, and ends the contexts of the running handlers after the GracePeriod. It waits
// for them, reports their outcomes and returns nil. It returns an error if the store rejects the worker, for example because its
// key was revoked.
func Work(ctx context.Context, r op.Runner, queue string, handler Handler, options ...Option) error {
	w := &worker{
		runner: r, handler: handler, reserve: job.ReserveInput{Queue: queue, StopSeconds: stopSeconds},
		concurrency: 1, log: slog.Default(), onFinish: func(job.Job) {},
	}
	for _, o := range options {
		o(w)
	}
	if w.concurrency < 1 || w.max < 0 {
		return errors.New("jobs: Concurrency must be at least 1, and Max must not be negative")
	}
	return w.run(ctx)
}
