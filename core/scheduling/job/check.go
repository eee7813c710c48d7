package job

import (
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Checker compares the rows of this layer with each other.
type Checker struct {
	store *store
	index *index.Checker
}

// NewChecker returns a checker of the newest state.
func NewChecker(v state.View) *Checker {
	s := newStore(v)
	return &Checker{s, index.NewChecker(s.index, func(id urn.ID) *index.Item {
		if j := s.job(id); j != nil {
			return j.item(v)
		}
		return nil
	})}
}

// Check returns the inconsistencies of a row.
func (c *Checker) Check(stored any) []string {
	switch r := stored.(type) {
	case *row:
		found := c.index.Check(r.item(c.store.view))
		if holder := c.store.duplicate(r); r.UniqueKey != "" && !r.ended() && (holder == nil || holder.ID != r.ID) {
			found = append(found, string(r.ID)+": it does not hold its unique key")
		}
		return found
	case *uniqueRow:
		if j := c.store.job(r.JobID); j == nil || j.ended() || *j.unique() != *r {
			return []string{string(r.JobID) + ": it holds a unique key although it has ended or has another"}
		}
	}
	return c.index.Check(stored)
}
