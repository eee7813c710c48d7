package work

import (
	"context"
	"errors"
	"log/slog"
	"testing"

	"github.com/weir-store/weir/client/jobs"
	"github.com/weir-store/weir/core/scheduling/job"
)

// onWrite calls a function for each write.
type onWrite func()

func (f onWrite) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}

func TestExclusiveProgramIsKilledOnlyWithoutLease(t *testing.T) {
	t.Parallel()
	for cause, want := range map[error]string{jobs.ErrLeaseLost: "signal-9", jobs.ErrTimeout: "signal-15", jobs.ErrCancelled: "signal-15"} {
		t.Run(cause.Error(), func(t *testing.T) {
			t.Parallel()
			ctx, interrupt := context.WithCancelCause(t.Context())
			defer interrupt(nil)
			p := program{
				arguments: []string{"/bin/sh", "-c", "echo started >&2; while :; do :; done"},
				notes:     onWrite(func() { interrupt(cause) }), exclusive: true, log: slog.New(slog.DiscardHandler),
			}
			_, err := p.run(ctx, &job.Lease{})
			if e, ok := errors.AsType[*jobs.Error](err); !ok || e.Code != want {
				t.Fatalf("got %#v, want the code %s", err, want)
			}
		})
	}
}
