package gateway

import (
	"context"
	"errors"
	"log/slog"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// discloser opens the sealed results of commands that read a secret; see op.Disclosure.
type discloser struct {
	environment *environment
	traces      *traceWriter
	logger      *slog.Logger
}

// open replaces the output of a committed command by the opened one. The audit trail already has
// the read, so a failure adds an entry that no value was returned.
func (d *discloser) open(ctx context.Context, call *op.Call, caller op.Caller, o *op.Operation, reply *op.Reply) (err error) {
	reply.Output, err = op.Disclose(o, &env{d.environment, ctx, call, &caller, o, reply.Revision}, reply.Output)
	var unopened *op.UnopenedError
	if !errors.As(err, &unopened) {
		return err
	}
	r := unopened.Record
	r.Operation, r.Denied = o.Name, true
	r.Metadata = append(r.Metadata, fault.Member{Name: "reason", Value: "value_unavailable"}, fault.Member{Name: "revision", Value: reply.Revision})
	if ctx.Err() != nil {
		d.traces.Add(caller, call, r)
		return ctx.Err()
	}
	d.logger.ErrorContext(ctx, "failed to open a secret", "operation", o.Name, "target", r.TargetID, "error", unopened.Err)
	if err := d.traces.Commit(ctx, caller, call, o, []op.Record{r}); err != nil {
		d.traces.Add(caller, call, r) // which is sent until the log accepts it
	}
	return fault.New(fault.DependencyUnavailable, "this node can't decrypt the secret because a key is unavailable; try another node, or check weir keyring status").
		With("retry_after", int64(1))
}
