package gateway

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/ratelimit"
)

// wrongSignatures is the rate beyond which the wrong signatures for one source get 429. The signature is checked first, so
// strangers cannot block the sender.
var wrongSignatures = ratelimit.Rate{Units: 60, Window: 5 * time.Minute}

func isInbound(catalog *op.Catalog, call *op.Call) bool {
	o, ok := catalog.Lookup(call.Op)
	return ok && o.Inbound != nil && len(call.Items) == 0
}

// runInbound runs the command for a message of another system. Senders share their addresses with other customers, so a
// request to a source counts against the source, and not against its network.
func (g *Gateway) runInbound(ctx context.Context, call *op.Call) (reply *op.Reply, err error) {
	if call.Unreadable != nil {
		err = call.Unreadable
	} else if reply, err = g.runCommand(ctx, call); err == nil {
		return reply, nil
	}
	if answered, ok := errors.AsType[*inbox.AnsweredError](err); ok {
		output, err := op.Marshal(answered.Receipt)
		return &op.Reply{Output: output, Revision: g.config.Engine.Published()}, err
	}
	f, ok := fault.Of(err)
	if !ok || f.Status() >= 500 && f.Code != fault.DependencyUnavailable {
		return nil, err
	}
	return nil, g.refuseInbound(ctx, call, f)
}

// refuseInbound counts a refused message, and returns the error for its sender.
func (g *Gateway) refuseInbound(ctx context.Context, call *op.Call, f *fault.Fault) (err error) {
	defer state.Guard(&err)
	s, err := g.states.open(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	input, _ := call.ParseInput() // an invalid input names no source
	id, _ := input.Get("id")
	source, _ := urn.Normalize(inbox.Prefix, id.Text)
	if !inbox.Accepts(op.NewView(s.viewFor(op.Caller{}, call.Trace), nil), source) {
		if call.Unreadable == nil && call.Budgets == nil {
			err = g.limiter.charge(s, &op.Caller{}, call)
		}
		return cmp.Or[error](err, f)
	}
	g.refusals.add(source, inbox.NewFailure(f.Explained(), s.time))
	if f.Code != fault.Unauthenticated {
		return f
	}
	if _, wait, ok := g.config.Meter.Spend(ratelimit.Of("wrong signatures", string(source)), wrongSignatures, 1, g.config.Clock()); !ok {
		return fault.New(fault.RateLimited, "the source has received too many wrong signatures, and accepts only valid ones: %s", f.Detail).
			With("retry_after", seconds(wait))
	}
	return f
}
