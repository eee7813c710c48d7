package job

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/urn"
)

// The limits of a command, which reads the payload of each schedule, and decides access for each owner and scope.
const (
	maxOccurrences = 2 * scheduling.MaxFirings
	maxPayloads    = 2 << 20
	maxDecisions   = 100
)

// command collects the firings for one call of schedule.fire.
type command struct {
	firings               []scheduling.Firing
	owners                []urn.ID
	decisions             map[[2]urn.ID]bool
	occurrences, payloads int
}

func (c *command) add(s *scheduling.Row, f scheduling.Firing) {
	c.firings, c.owners = append(c.firings, f), append(c.owners, s.OwnerID)
	c.occurrences += len(f.Due)
	c.payloads += len(s.Job.Sealed)
	if s.ScopeID != "" {
		c.decisions[[2]urn.ID{s.OwnerID, s.ScopeID}] = true
	}
}

func (c *command) full() bool {
	return len(c.firings) == scheduling.MaxFirings || c.occurrences >= maxOccurrences || c.payloads >= maxPayloads || len(c.decisions) == maxDecisions
}

// cause returns the owner of all schedules; empty if there are several.
func (c *command) cause() urn.ID {
	return op.SoleCause(c.owners, func(owner urn.ID) urn.ID { return owner })
}
