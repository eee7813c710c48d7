package testkit

import (
	"context"
	"slices"
	"sync"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
)

// WatchCauses replaces the gateway of a store. It returns a function that lists the op.CausedBy of each later command of an operation.
func (s *Solo) WatchCauses(operation string) func() []urn.ID {
	l := &causeLog{Solo: s, operation: operation}
	s.Configure(func(c *gateway.Config) { c.Log = l })
	return func() []urn.ID {
		l.mu.Lock()
		defer l.mu.Unlock()
		return slices.Clone(l.causes)
	}
}

type causeLog struct {
	*Solo
	operation string
	mu        sync.Mutex // guards causes
	causes    []urn.ID
}

// Propose implements gateway.Log.
func (l *causeLog) Propose(ctx context.Context, command []byte) (machine.Reply, error) {
	if c, err := entry.DecodeCommand(command); err == nil && c.Operation() == l.operation {
		l.mu.Lock()
		l.causes = append(l.causes, c.CausedBy)
		l.mu.Unlock()
	}
	return l.Solo.Propose(ctx, command)
}
