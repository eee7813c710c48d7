package job

import (
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/urn"
)

// turns is a queue of schedules in which their owners alternate.
type turns struct {
	owners  []urn.ID
	byOwner map[urn.ID][]*scheduling.Progress
}

func (t *turns) has(owner urn.ID) bool { return len(t.byOwner[owner]) > 0 }

func (t *turns) push(p *scheduling.Progress) {
	if t.byOwner == nil {
		t.byOwner = map[urn.ID][]*scheduling.Progress{}
	}
	if !t.has(p.OwnerID) {
		t.owners = append(t.owners, p.OwnerID)
	}
	t.byOwner[p.OwnerID] = append(t.byOwner[p.OwnerID], p)
}

// pop must not be called if the queue is empty.
func (t *turns) pop() *scheduling.Progress {
	owner := t.owners[0]
	p := t.byOwner[owner][0]
	t.owners, t.byOwner[owner] = t.owners[1:], t.byOwner[owner][1:]
	if t.has(owner) {
		t.owners = append(t.owners, owner)
	}
	return p
}
