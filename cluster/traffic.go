package cluster

import (
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/core/fault"
)

// Traffic contains what a node has counted.
type Traffic struct {
	// Leaders is the number of times that the leader changed, as this node observed it.
	Leaders uint64 `json:"leaders"`
	// Forwarded is the number of attempts to send a command to the leader, Unknown the number of
	// commands with an unknown outcome.
	Forwarded uint64 `json:"forwarded"`
	Unknown   uint64 `json:"unknown"`
}

// traffic contains the counters.
type traffic struct{ leaders, forwarded, unknown atomic.Uint64 }

func (t *traffic) counted() Traffic {
	return Traffic{t.leaders.Load(), t.forwarded.Load(), t.unknown.Load()}
}

// observe counts changes of the leader. Raft calls it synchronously and sends the observation
// nowhere.
func (t *traffic) observe(o *raft.Observation) bool {
	if seen, ok := o.Data.(raft.LeaderObservation); ok && seen.LeaderID != "" {
		t.leaders.Add(1)
	}
	return false
}

func (t *traffic) proposed(err error) {
	if fault.Is(err, fault.OutcomeUnknown) {
		t.unknown.Add(1)
	}
}
