package membership

import (
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/core/fault"
)

// withoutMember is the member of a fault that contains the result of Removal.Without.
const withoutMember = "without"

// Removal finds out whether this node was removed from its cluster. A removed node may
// never receive the entry that removes it, so it learns of it from the members.
type Removal struct {
	group   *raftgroup.Group
	machine machine.Machine
	removed atomic.Bool
}

// NewRemoval returns the removal of a node.
func NewRemoval(group *raftgroup.Group, machine machine.Machine) *Removal {
	return &Removal{group: group, machine: machine}
}

// Removed reports whether a member reported that this node was removed.
func (r *Removal) Removed() bool { return r.removed.Load() }

// Outside reports whether this node is not a member: according to the members, or to the
// configuration that it knows.
func (r *Removal) Outside() bool {
	servers := r.group.Servers()
	return r.Removed() || len(servers) > 0 && !raftgroup.Contains(servers, r.group.Self)
}

// Fault returns the fault for calls to a node that was removed.
func (r *Removal) Fault() *fault.Fault {
	return fault.New(fault.Draining, "this node was removed from its cluster; stop it and wipe its data directory")
}

// Without returns the index of the committed configuration if a server is not in it, and 0
// if it is. The answer of a node that was removed itself does not count.
func (r *Removal) Without(id raft.ServerID) uint64 {
	p := r.machine.Position()
	c, err := apply.DecodeConfiguration(p.Configuration)
	if err != nil || !raftgroup.Contains(c.Servers, r.group.Self) || raftgroup.Contains(c.Servers, id) {
		return 0
	}
	return p.ConfigurationIndex
}

// Learn records what a member returned from Without about this node. Members are taken from
// the configuration that this node knows, so no other node can claim that it was removed.
func (r *Removal) Learn(index uint64) {
	// Raft does not report the index of its configuration, but it is not after the last entry. The applied configuration decides if
	// the log ends with entries that were never committed.
	servers, p := r.group.Servers(), r.machine.Position()
	applied, err := apply.DecodeConfiguration(p.Configuration)
	if removedSince(servers, r.group.Raft.LastIndex(), r.group.Self, index) ||
		err == nil && removedSince(applied.Servers, p.ConfigurationIndex, r.group.Self, index) {
		r.removed.Store(true)
	}
}

// learnFrom records the same where it came with a fault.
func (r *Removal) learnFrom(err error) {
	f, ok := fault.Of(err)
	if !ok {
		return
	}
	for _, m := range f.Members {
		if index, ok := m.Value.(uint64); ok && m.Name == withoutMember {
			r.Learn(index)
		}
	}
}

// removedSince reports whether a server that knows a configuration was removed, if the one
// at index without does not contain it. A member that has not yet heard of the server has an
// older configuration, and a server that is about to join finds itself in none.
func removedSince(known []raft.Server, at uint64, id raft.ServerID, without uint64) bool {
	return without > at && raftgroup.Contains(known, id)
}
