package op

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Deadline declares what happens to the records of one kind when their time has come. See package deadline.
type Deadline struct {
	// Kind is a unique name. It is stored, so it must not change.
	Kind string
	// Index yields the pending deadlines, earliest first, for a layer that has its own index by time. Other layers call
	// deadline.Set.
	Index func(v state.View, yield func(at state.Time, id string) bool)
	// Handle runs when the log is applied. It must read the record again, and do nothing if it is not due any more.
	Handle func(tx *Tx, id string) error
	// Cause is set if each call of Handle is a whole step of one principal's work, and returns that principal. Such a deadline gets a
	// command of its own; see CausedBy.
	Cause func(v state.View, id string) urn.ID
	// Propose runs on the leader and proposes a command of the layer for at most 100 records. That command must move or remove
	// their deadlines. Propose is used if Handle is nil, and below the feature level of deadline.run.
	Propose func(ctx context.Context, system Runner, ids []string) error
	// Plan replaces Propose for a command whose input depends on the state or on services of the node. It gets a confirmed
	// state, and returns the function that proposes the command.
	Plan func(v *View, ids []string) (propose func(ctx context.Context, system Runner) error, err error)
}

// NewDeadline declares a kind of deadline and adds it to set.
func NewDeadline(set *Set, d Deadline) Deadline {
	set.deadlines = append(set.deadlines, d)
	return d
}

func (c *Catalog) addDeadlines(s *Set) {
	for _, d := range s.deadlines {
		if _, declared := c.Deadline(d.Kind); declared {
			panic("op: the deadline " + d.Kind + " is declared twice")
		}
		c.deadlines = append(c.deadlines, d)
	}
}

// Deadlines returns all kinds of deadlines.
func (c *Catalog) Deadlines() []Deadline { return slices.Clone(c.deadlines) }

// Deadline returns the declaration of a kind.
func (c *Catalog) Deadline(kind string) (Deadline, bool) {
	for _, d := range c.deadlines {
		if d.Kind == kind {
			return d, true
		}
	}
	return Deadline{}, false
}
