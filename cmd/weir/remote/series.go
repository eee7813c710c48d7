package remote

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/transport/wire"
)

// ForLongSeries returns a runner that renews its session, waits for rate limits, and applies the timeout to each call.
func (t *Target) ForLongSeries(runner op.Runner, endpoint Endpoint) op.Runner {
	return throttled{t.Renewing(t.Patient(runner), endpoint)}
}

// throttled waits for a rate limit as long as it takes. The client retries other failures, such as a change of the
// leader, until the timeout.
type throttled struct{ op.Runner }

// Run implements op.Runner.
func (t throttled) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	for {
		reply, err := t.Runner.Run(ctx, call)
		f, ok := fault.Of(err)
		if !ok || f.Code != fault.RateLimited {
			return reply, err
		}
		seconds, _ := wire.RetryAfter(f) // 0 if it is absent
		if !sleep.For(ctx, time.Duration(max(seconds, 1))*time.Second) {
			return nil, ctx.Err()
		}
	}
}

// Unrestricted returns a runner for a long series of calls without the organization and the branch of an endpoint.
// With all_data, a caller can name an organization that does not exist for its other calls.
func (t *Target) Unrestricted(endpoint Endpoint) (op.Runner, error) {
	endpoint.Org = ""
	endpoint.Branch = ""

	runner, err := t.Dial(endpoint)
	if err != nil {
		return nil, err
	}

	return t.ForLongSeries(runner, endpoint), nil
}
