package cluster

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
)

// MayRemove returns the server of a node, and an error if it cannot be removed because the
// remaining voters that are alive would be no majority.
func (n *Node) MayRemove(ctx context.Context, node string) (server string, err error) {
	r, err := n.order(ctx, membership.Order{Act: membership.ActRemove, Node: node, Dry: true})
	return string(r.Server), err
}

// Remove removes a server from the cluster, from any node, under the conditions of
// MayRemove. A server that is not a member is not found. A removed data directory must be
// wiped.
func (n *Node) Remove(ctx context.Context, server string) error {
	id := raft.ServerID(server)
	_, err := n.order(ctx, membership.Order{Act: membership.ActRemove, Node: raftgroup.NodeOf(id), Server: id})
	return err
}

// MayHandOver returns the current term, and an error if its leader cannot transfer the
// leadership to a node; an empty name stands for any.
func (n *Node) MayHandOver(ctx context.Context, node string) (term uint64, err error) {
	r, err := n.order(ctx, membership.Order{Act: membership.ActTransfer, Node: node, Dry: true})
	return r.Term, err
}

// HandOver transfers the leadership of a term, from any node, to a voter that has caught up:
// the named one, or any. It does nothing once that term has ended; 0 stands for the current
// one. It returns the leader.
func (n *Node) HandOver(ctx context.Context, node string, term uint64) (leader string, err error) {
	r, err := n.order(ctx, membership.Order{Act: membership.ActTransfer, Node: node, Term: term})
	return r.Leader, err
}

func (n *Node) order(ctx context.Context, o membership.Order) (r membership.Result, err error) {
	payload, err := json.Marshal(o)
	if err != nil {
		return r, fmt.Errorf("cluster: encode an order: %w", err)
	}
	b, err := n.router.call(ctx, methodManage, payload, func(ctx context.Context) ([]byte, error) { return n.members.Execute(ctx, o) })
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	return r, err
}

// JoinToken adds to the id and the secret of a join token how a node finds and recognizes
// this cluster.
func (n *Node) JoinToken(id, secret string) (membership.Token, error) {
	return n.grants.JoinToken(id, secret)
}

// Rekey replaces the cluster keys.
func (n *Node) Rekey(keys trust.Keys) error { return n.grants.Rekey(keys) }

// CommonLevel returns the newest feature level that every member knows, as each reports it.
// The fault names the first member that does not answer.
func (n *Node) CommonLevel(ctx context.Context) (uint64, error) {
	common := n.config.Level
	for _, m := range n.Status().Members {
		if m.Server == string(n.group.Self) {
			continue
		}
		s, err := n.StatusOf(ctx, m)
		if err != nil {
			return 0, fault.New(fault.PreconditionFailed, "the feature level of %s is not known, because it does not answer", m.Node).Wrap(err)
		}
		common = min(common, max(s.Level, 1)) // binaries from before feature levels report none
	}
	return common, nil
}

// Tell sends a short message to the other live nodes. It may get lost.
func (n *Node) Tell(message []byte) {
	if n.gossip != nil {
		n.gossip.Tell(message)
	}
}
