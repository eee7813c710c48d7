package gateway

import (
	"context"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/stream"
)

// runLongPoll commits a validated command with op.Waiting once it would take items.
func (g *Gateway) runLongPoll(ctx context.Context, call *op.Call, caller op.Caller, c *command) (*op.Reply, error) {
	first, err := g.waitingCommand(call, c)
	if err != nil {
		return nil, err
	}
	tenant, err := g.pollTenant(ctx, &caller)
	if err != nil {
		return nil, err
	}
	return g.LongPolls.Run(ctx, call, tenant, first, func() (stream.Command, error) {
		c, err := g.validator.command(ctx, call, caller, false)
		if err != nil {
			return stream.Command{}, err
		}
		return g.waitingCommand(call, c)
	})
}

// waitingCommand returns a validated command with the stages that follow its wait.
func (g *Gateway) waitingCommand(call *op.Call, c *command) (stream.Command, error) {
	in, f := op.Load(c.ops[0], c.logged[0])
	if f != nil {
		return stream.Command{}, f
	}
	commit := func(ctx context.Context) (*op.Reply, error) {
		w := write{gateway: g, call: call, caller: c.caller, command: c}
		err := runStages(ctx, w.authorize, w.propose, w.buildReply)
		return w.reply, err
	}
	return stream.Command{Operation: c.ops[0], Input: in, Entry: &c.entry, Commit: commit}, nil
}

// pollTenant returns the principal for which a waiting call counts.
func (g *Gateway) pollTenant(ctx context.Context, caller *op.Caller) (urn.ID, error) {
	if caller.Kind == identity.KindUser {
		return limitedAs(caller), nil
	}
	s, err := g.states.open(ctx)
	if err != nil {
		return "", err
	}
	defer s.close()
	return tenantOf(s, caller)
}
