// Package applytime sums the measured time of commands by tenant, and logs slow ones.
package applytime

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
)

const (
	// window is the time that the sums cover.
	window = 5 * time.Minute
	// maxActors is the number of actors that one period distinguishes.
	maxActors = 1024
)

// Meter sums the time of commands by their actor. It is safe for concurrent use.
type Meter struct {
	mu sync.Mutex // guards the following fields
	// current began at start, and previous one window before that.
	current, previous period
	start             time.Time

	tenants tenantCache
}

// period has the sums of one window.
type period struct {
	actors map[urn.ID]*sum
	// dropped has the actors that did not fit.
	dropped sum
}

type sum struct {
	commands float64
	took     time.Duration
}

// plus adds a part of another sum.
func (s sum) plus(other sum, weight float64) sum {
	return sum{commands: s.commands + weight*other.commands, took: s.took + time.Duration(weight*float64(other.took))}
}

// New returns a Meter without commands.
func New() *Meter { return &Meter{current: newPeriod(), start: time.Now()} }

func newPeriod() period { return period{actors: map[urn.ID]*sum{}} }

// Cause returns the principal for which a command counts: its actor, or the one that has caused a step of a task.
func Cause(c *entry.Command) urn.ID { return cmp.Or(c.CausedBy, c.Actor) }

// Add counts a command. It does not keep the string of the actor.
func (m *Meter) Add(actor urn.ID, took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advance()
	s := m.current.actors[actor]
	if s == nil {
		m.current.makeRoom()
		s = &sum{}
		m.current.actors[urn.ID(strings.Clone(string(actor)))] = s
	}
	s.commands++
	s.took += took
}

// advance begins a new period if one is due, and returns the age of the current one.
func (m *Meter) advance() time.Duration {
	age := time.Since(m.start)
	if age < window {
		return age
	}
	m.current, m.previous = newPeriod(), m.current
	if age >= 2*window {
		m.previous = period{}
	}
	m.start = m.start.Add(age.Truncate(window))
	return age % window
}

// makeRoom drops the half of the actors with the least time if the period is full, so that many small ones cannot hide a large one.
func (p *period) makeRoom() {
	if len(p.actors) < maxActors {
		return
	}
	actors := slices.SortedFunc(maps.Keys(p.actors), func(a, b urn.ID) int { return cmp.Compare(p.actors[a].took, p.actors[b].took) })
	for _, actor := range actors[:maxActors/2] {
		if actor != op.System && actor != "" {
			p.dropped = p.dropped.plus(*p.actors[actor], 1)
			delete(p.actors, actor)
		}
	}
}

// estimate returns the sums of the last window, and the start of the current period. It assumes that the commands of the
// previous period were spread evenly.
func (m *Meter) estimate() (actors map[urn.ID]sum, dropped sum, start time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	weight := 1 - float64(m.advance())/float64(window)
	actors = make(map[urn.ID]sum, len(m.current.actors))
	for actor, s := range m.current.actors {
		actors[actor] = *s
	}
	for actor, s := range m.previous.actors {
		actors[actor] = actors[actor].plus(*s, weight)
	}
	return actors, m.current.dropped.plus(m.previous.dropped, weight), m.start
}
