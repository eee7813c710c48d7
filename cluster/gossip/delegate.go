package gossip

import (
	"encoding/json"
	"errors"
	"net"

	"github.com/hashicorp/memberlist"
)

var errForeign = errors.New("gossip: node of another cluster")

var (
	_ memberlist.Delegate         = (*Gossip)(nil)
	_ memberlist.EventDelegate    = (*Gossip)(nil)
	_ memberlist.ConflictDelegate = (*Gossip)(nil)
	_ memberlist.MergeDelegate    = (*Gossip)(nil)
	_ memberlist.AliveDelegate    = (*Gossip)(nil)
)

// NodeMeta encodes what this node announces.
func (g *Gossip) NodeMeta(limit int) []byte {
	g.mu.Lock()
	defer g.mu.Unlock()
	meta := g.meta
	if local := g.transport.local(); !local.IsUnspecified() && !local.Equal(g.transport.ip) {
		meta.Local = local.String()
	}
	b, err := json.Marshal(meta)
	if err != nil || len(b) > limit {
		g.log.Error("the announcement of this node is too long", "bytes", len(b), "limit", limit, "error", err)
		return nil
	}
	return b
}

// NotifyMsg passes on a message of another node.
func (g *Gossip) NotifyMsg(message []byte) {
	if g.heard != nil {
		g.heard(message)
	}
}

// GetBroadcasts returns nothing: NodeMeta contains everything.
func (g *Gossip) GetBroadcasts(_, _ int) [][]byte { return nil }

// LocalState returns nothing: NodeMeta contains everything.
func (g *Gossip) LocalState(bool) []byte { return nil }

// MergeRemoteState does nothing.
func (g *Gossip) MergeRemoteState([]byte, bool) {}

// NotifyJoin records what a new node announces. The library changes a Node while others read
// it, so nothing of one is used after these calls.
func (g *Gossip) NotifyJoin(n *memberlist.Node) { g.hear(n) }

// NotifyUpdate records what a node announces now.
func (g *Gossip) NotifyUpdate(n *memberlist.Node) { g.hear(n) }

// NotifyLeave removes a node that left or is dead.
func (g *Gossip) NotifyLeave(n *memberlist.Node) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.peers, n.Name)
	delete(g.paths, n.Name)
	g.announce()
}

func (g *Gossip) hear(n *memberlist.Node) {
	var meta Meta
	if err := json.Unmarshal(n.Meta, &meta); err != nil || meta.Server != n.Name {
		return // not one of ours
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	g.peers[n.Name] = meta
	if n.Name == g.meta.Server {
		g.addr = n.Address()
	} else {
		g.paths[n.Name] = n.FullAddress()
		g.last[n.Name] = []string{meta.Address}
		if _, port, err := net.SplitHostPort(meta.Address); err == nil {
			g.last[n.Name] = append(g.last[n.Name], net.JoinHostPort(n.Addr.String(), port))
			if meta.Local != "" {
				g.last[n.Name] = append(g.last[n.Name], net.JoinHostPort(meta.Local, port))
			}
		}
	}

	g.announce()
}

// announce notifies the callers that wait for a change. The lock is held.
func (g *Gossip) announce() {
	close(g.changed)
	g.changed = make(chan struct{})
}

// NotifyConflict logs two addresses of one server id, once: a data directory was copied, or a
// node came back at another address before its old one expired.
func (g *Gossip) NotifyConflict(existing, other *memberlist.Node) {
	g.mu.Lock()
	known := g.conflicts[other.Name] == other.Address()
	g.conflicts[other.Name] = other.Address()
	g.mu.Unlock()
	if !known {
		g.log.Warn("server announced at a second address; it moved, or its data directory was copied", "server", existing.Name, "known", existing.Address(), "other", other.Address())
	}
}

// NotifyMerge rejects nodes whose gossip contains another cluster.
func (g *Gossip) NotifyMerge(peers []*memberlist.Node) error {
	for _, p := range peers {
		if err := g.NotifyAlive(p); err != nil {
			return err
		}
	}
	return nil
}

// NotifyAlive rejects a node of another cluster. A node that belongs to none accepts nodes of
// several, so that it can report the problem.
func (g *Gossip) NotifyAlive(peer *memberlist.Node) error {
	var meta Meta
	if err := json.Unmarshal(peer.Meta, &meta); err != nil {
		return errForeign
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.meta.Cluster != "" && meta.Cluster != "" && meta.Cluster != g.meta.Cluster {
		return errForeign
	}
	return nil
}
