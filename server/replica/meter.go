package replica

import (
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/fsm/entry"
)

// maxWriteShare is four times the usual time of a unit of work.
const maxWriteShare = 40 * time.Nanosecond

// meter implements fsm.Observer. It measures the commands of the entry that is being applied.
type meter struct {
	rows atomic.Uint64
	// running is nil between commands.
	running atomic.Pointer[entry.Command]
	// begins has the time at which each command began, followed by the time at which the write began.
	begins []time.Time
}

// Begin implements fsm.Observer.
func (m *meter) Begin(c *entry.Command) {
	m.begins = append(m.begins, time.Now())
	m.running.Store(c)
	m.Row() // also a command without rows is progress
}

// Row implements fsm.Observer.
func (m *meter) Row() { m.rows.Add(1) }

// start begins the measurement of an entry.
func (m *meter) start() { m.begins = m.begins[:0] }

func (m *meter) progress() machine.Progress {
	p := machine.Progress{Rows: m.rows.Load()}
	if c := m.running.Load(); c != nil {
		p.Operation = c.Operation()
	}
	return p
}

// finish returns the replies of an entry that was just written. The commands share the time of the write by their work.
// A stall of the engine is the result of earlier entries, so no command gets more than maxWriteShare for a unit.
func (m *meter) finish(outcomes []entry.Outcome) []reply {
	write := time.Since(m.begins[len(outcomes)])
	work := int64(1)
	for i := range outcomes {
		work += outcomes[i].Work
	}
	replies := make([]reply, len(outcomes))
	for i := range outcomes {
		share := time.Duration(float64(write) * float64(outcomes[i].Work) / float64(work))
		share = min(share, time.Duration(outcomes[i].Work)*maxWriteShare)
		replies[i] = reply{Outcome: &outcomes[i], took: m.begins[i+1].Sub(m.begins[i]) + share}
	}
	return replies
}

// reply implements machine.Measured.
type reply struct {
	*entry.Outcome
	took time.Duration
}

// Took implements machine.Measured.
func (r *reply) Took() time.Duration { return r.took }

// Again implements machine.Measured.
func (r *reply) Again() bool { return r.Postponed }
