package testkit

import (
	"context"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
)

// DelayBatches replaces the gateway of a store. meanwhile runs before each batch with chosen IDs enters the log. It can
// make other calls, and change the command.
func (s *Solo) DelayBatches(meanwhile func(c *entry.Command)) {
	s.Configure(func(c *gateway.Config) { c.Log = delayingLog{s, meanwhile} })
}

type delayingLog struct {
	*Solo
	meanwhile func(c *entry.Command)
}

// Propose implements gateway.Log.
func (l delayingLog) Propose(ctx context.Context, command []byte) (machine.Reply, error) {
	if c, err := entry.DecodeCommand(command); err == nil && c.HasChosenIDs() {
		l.meanwhile(c)
		command, _ = entry.EncodeCommand(c) // it returns no error
	}

	return l.Solo.Propose(ctx, command)
}
