package replica

import (
	"strings"
	"sync"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
)

// maxCauses bounds the causes of commands that were packed but never applied, because the node lost the leadership.
const maxCauses = 4096

// causes keeps entry.Command.CausedBy, which is not part of the log, from the proposal of a command until it is applied.
type causes struct {
	mu sync.Mutex // guards byEntropy
	// byEntropy identifies commands by their random bytes.
	byEntropy map[string]urn.ID
}

// keep records the cause of a stamped command.
func (k *causes) keep(c *entry.Command) {
	if c.CausedBy == "" {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.byEntropy == nil || len(k.byEntropy) >= maxCauses {
		k.byEntropy = map[string]urn.ID{}
	}
	k.byEntropy[string(c.Entropy)] = urn.ID(strings.Clone(string(c.CausedBy)))
}

// restore sets the cause of an applied command, if this node has proposed it.
func (k *causes) restore(c *entry.Command) {
	if c.Actor != op.System {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	c.CausedBy = k.byEntropy[string(c.Entropy)]
	delete(k.byEntropy, string(c.Entropy))
}
