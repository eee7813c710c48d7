// Package membership decides which nodes are members of a cluster: it grants certificates
// to new nodes, admits their connections, adds, promotes, moves and removes servers, and
// transfers the leadership.
package membership

import (
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/trust"
)

// Admission decides which nodes may connect to this one.
type Admission struct {
	group *raftgroup.Group
	// bars reports whether a certificate is known not to belong to the member of its
	// name, granted whether the grant of a certificate is still valid. Either may be nil.
	bars    func(token, node, server string) bool
	granted func(token, node string) bool

	mu sync.Mutex
	// vouched are the nodes that members named as members.
	vouched map[string]bool
}

// NewAdmission returns the admission of a node. The functions come from Config.Door.
func NewAdmission(group *raftgroup.Group, bars func(token, node, server string) bool, granted func(token, node string) bool) *Admission {
	return &Admission{group: group, bars: bars, granted: granted, vouched: map[string]bool{}}
}

// Any admits every node with a certificate of this cluster.
func Any(trust.Name) error { return nil }

// AdmitRaft admits a node to Raft's protocol if it is in the configuration. An empty node
// has no configuration yet: any node with the cluster key may bring one.
func (a *Admission) AdmitRaft(peer trust.Name) error {
	if !a.group.Started() {
		return fmt.Errorf("%w: Raft does not run here yet", mux.ErrRefused)
	}
	if len(a.group.Servers()) == 0 {
		return nil
	}
	if _, member := a.group.Find(peer.Node); member {
		return a.CheckBarred(peer)
	}
	// A member that joined while this node was away may be the leader.
	_, leader := a.group.Leader()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.vouched[peer.Node] && (leader == "" || raftgroup.NodeOf(leader) == peer.Node) {
		return nil
	}
	return fmt.Errorf("%w: node %q is not a member", mux.ErrRefused, peer.Node)
}

// AdmitCall admits the calls of nodes that have the cluster key, and of nodes that were
// granted a certificate as long as they are members or may become one. The handlers check
// nothing but the name, so a name belongs to one member.
func (a *Admission) AdmitCall(peer trust.Name) error {
	if err := a.CheckBarred(peer); err != nil {
		return err
	}
	if peer.Grant == "" || a.AdmitRaft(peer) == nil || a.granted != nil && a.granted(peer.Grant, peer.Node) {
		return nil
	}
	return fmt.Errorf("%w: the grant of node %q was revoked", mux.ErrRefused, peer.Node)
}

// CheckBarred rejects a certificate that is known not to belong to the member of its name:
// it was granted for another join token than the member's, or that token was revoked. A
// certificate that was made from the cluster key is never rejected here: a node with the
// key can make any.
func (a *Admission) CheckBarred(peer trust.Name) error {
	if peer.Grant == "" || a.bars == nil {
		return nil
	}
	s, _ := a.group.Find(peer.Node)
	if a.bars(peer.Grant, peer.Node, string(s.ID)) {
		return fmt.Errorf("%w: the grant of node %q was revoked, or another node is the member of that name", mux.ErrRefused, peer.Node)
	}
	return nil
}

// Vouch records the members that another node named: an old state may not contain the
// current leader. The other node was found by gossip, which proves nothing. So a node with
// a granted certificate is believed only if it is a member in this node's own
// configuration; a node with the cluster key could pose as any member anyway.
func (a *Admission) Vouch(by trust.Name, members []raft.ServerID, own []raft.Server) {
	if by.Grant != "" && !slices.ContainsFunc(own, func(s raft.Server) bool { return raftgroup.NodeOf(s.ID) == by.Node }) {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, id := range members {
		a.vouched[raftgroup.NodeOf(id)] = true
	}
}
