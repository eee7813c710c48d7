package gateway

import (
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

// availability rejects commands that the cluster does not accept at the moment.
type availability struct {
	log    Log
	states *stateReader
}

// checkMaintenance rejects a command during maintenance. The state machine checks it
// again.
func (a *availability) checkMaintenance(ctx context.Context, o *op.Operation, caller *op.Caller) error {
	return a.check(ctx, func(s *openState) *fault.Fault { return system.CheckMaintenance(s.view, o, caller, s.time) })
}

// checkLevel rejects a command, or a field of one, that needs a higher feature level
// than the cluster has. Levels only rise, so what passes stays available.
func (a *availability) checkLevel(ctx context.Context, name string, since uint64) error {
	if since <= 1 {
		return nil
	}
	return a.check(ctx, func(s *openState) *fault.Fault { return system.CheckLevel(s.view, name, since) })
}

// check returns what rejects a command. The published state of this node may be old: it
// may let a command pass, but only a confirmed state may reject one.
func (a *availability) check(ctx context.Context, rejects func(s *openState) *fault.Fault) error {
	inNewest := func() error {
		s, err := a.states.open(ctx)
		if err != nil {
			return err
		}
		defer s.close()
		return rejects(s).ErrorOrNil()
	}
	if inNewest() == nil {
		return nil
	}
	if err := a.log.Confirm(ctx); err != nil {
		return err
	}
	return inNewest()
}
