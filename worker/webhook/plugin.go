package webhook

import (
	"context"
	"strings"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
)

// Plugins runs after-hooks.
type Plugins interface {
	// RunAfter returns the log of a run, and why it failed; empty if it has succeeded.
	RunAfter(ctx context.Context, p *integrations.Row, event *events.Event, input []byte) (log []byte, failure string)
}

// AfterInput is the first line on the standard input of an after-hook.
type AfterInput struct {
	Hook   string  `json:"hook"`
	Config op.JSON `json:"config"`
	Event  any     `json:"event"`
}

// run runs the after-hook of a plugin in place of a request. No failure of a run is an error of the task, which all tenants share.
func (s *sender) run(ctx context.Context, a *attempt, d *decision) error {
	if err := s.release(ctx, a, d); err != nil {
		return err
	}
	record, start := &webhook.Attempt{Attempt: a.number, StartedAt: timeOf(s.store.Now()), Run: true}, time.Now()
	log, failure := s.plugins.RunAfter(ctx, a.endpoint.Plugin, d.cause, d.body)
	record.DurationMS, record.Error = time.Since(start).Milliseconds(), failure
	a.outcome = webhook.Outcome{Result: webhook.Delivered, Attempt: record}
	if failure != "" {
		a.outcome.Result = webhook.Failed
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if len(log) == 0 {
		return nil
	}
	sealed, err := d.sealer.Seal(strings.ToValidUTF8(string(log), "?"))
	record.Answer = string(sealed)
	return err
}

// operation returns the query under whose name the reads for an endpoint are recorded.
func (e *endpoint) operation() *op.Operation {
	if e.Plugin != nil {
		return webhook.Runs.Operation
	}
	return webhook.Deliveries.Operation
}

// concurrency returns the number of attempts that can run at once. The process of a plugin has one run at a time.
func (e *endpoint) concurrency() int {
	if e.Plugin != nil {
		return 1
	}
	return maxPerEndpoint
}
