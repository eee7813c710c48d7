package cluster

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"time"

	"github.com/weir-store/weir/cluster/bootstrap"
	"github.com/weir-store/weir/cluster/catchup"
	"github.com/weir-store/weir/cluster/failover"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/readindex"
	"github.com/weir-store/weir/cluster/stall"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/span"
)

// The calls between nodes, besides those that the components name themselves.
const (
	methodPropose = "propose"
	methodIndex   = "index"
	methodStatus  = "status"
	methodReport  = "pulse"
	methodScrub   = "scrub"
	methodManage  = "manage"
	methodAsk     = "ask"
	methodLeader  = "leader"
)

// Propose has a command applied and returns its reply, from any node. An error is a fault of
// one of three classes: nothing happened (503, 504 handler-timeout, 507), the command was
// rejected for good (4xx), or the outcome is unknown (504 outcome-unknown).
func (n *Node) Propose(ctx context.Context, command []byte) (reply Reply, err error) {
	begin := time.Now()
	ctx, step := span.Begin(ctx, "propose")
	defer func() { span.End(step, err) }()
	encoded, err := n.router.call(ctx, methodPropose, command, func(ctx context.Context) (_ []byte, err error) {
		reply, err = n.propose.Propose(ctx, command)
		return nil, err
	})
	if reply == nil {
		reply = Encoded(encoded)
	}
	n.traffic.proposed(err)
	if n.config.Took != nil {
		n.config.Took(Propose, time.Since(begin))
	}
	return reply, err
}

// Confirm returns when the published state of this node contains every command that was
// acknowledged by any node before the call. An error is a fault.
func (n *Node) Confirm(ctx context.Context) (err error) {
	ctx, step := span.Begin(ctx, "confirm")
	defer func() { span.End(step, err) }()
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	index, err := n.readers.Get(ctx)
	if err != nil {
		return err
	}
	if err := n.consistency.CheckRead(); err != nil {
		return err
	}
	return behind(n.watermark.WaitIndex(ctx, index))
}

// WaitRevision returns when this node has published a revision.
func (n *Node) WaitRevision(ctx context.Context, revision uint64) error {
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	return behind(n.watermark.WaitRevision(ctx, revision))
}

// behind returns the fault for a wait that ended too early.
func behind(err error) error {
	if err != nil {
		return fault.New(fault.IndexNotReached, "this node has not caught up in time").Wrap(err)
	}
	return nil
}

// Ask returns the result of Config.Answer on another member. A member without it returns the fault feature-level.
func (n *Node) Ask(ctx context.Context, m Member, question []byte) ([]byte, error) {
	return n.client.Call(ctx, m.Server, methodAsk, question)
}

// CallLeader returns the result of Config.OnLeader, which must be set, on the leader. It looks for the leader again while that
// returns the fault no-leader. A leader without the function returns the fault feature-level; other errors are as for Propose.
func (n *Node) CallLeader(ctx context.Context, request []byte) (reply []byte, err error) {
	ctx, step := span.Begin(ctx, "forward")
	defer func() { span.End(step, err) }()
	return n.router.call(ctx, methodLeader, request, func(ctx context.Context) ([]byte, error) { return n.config.OnLeader(ctx, request) })
}

// Servers returns the server IDs of this node and of all members.
func (n *Node) Servers() (self string, members []string) {
	for _, s := range n.group.Servers() {
		members = append(members, string(s.ID))
	}
	return string(n.group.Self), members
}

// FetchKeyring returns the encoded keyring of another member.
func (n *Node) FetchKeyring(ctx context.Context, server string) ([]byte, error) {
	return n.client.Call(ctx, server, bootstrap.MethodKeyring, nil)
}

// handlers returns the handlers of calls from other nodes.
func (n *Node) handlers() map[string]forward.Handler {
	handlers := map[string]forward.Handler{
		methodStatus: func(context.Context, string, []byte) ([]byte, error) { // also before Raft runs
			s := n.Status()
			if n.config.Tell != nil {
				s.Told = n.config.Tell()
			}
			return json.Marshal(s)
		},
		methodReport:             started(n.group, n.monitor.answer),
		bootstrap.MethodJoin:     started(n.group, n.members.HandleJoin),
		catchup.MethodHold:       started(n.group, n.holder.HandleHold),
		bootstrap.MethodKeyring:  forMembers(n.group, n.bootstrap.HandleKeyring),
		failover.Method:          forMembers(n.group, n.failover.Handler()),
		failover.MethodCandidate: forMembers(n.group, n.campaign.Handle),
		stall.Method:             forMembers(n.group, n.stalls.HandleProbe),
		methodManage:             forMembers(n.group, n.members.HandleOrder),
		methodPropose: forMembers(n.group, func(ctx context.Context, _ string, command []byte) ([]byte, error) {
			reply, err := n.propose.Propose(ctx, command)
			if err != nil {
				return nil, err
			}
			return reply.Encode()
		}),
		methodIndex: forMembers(n.group, func(ctx context.Context, node string, payload []byte) ([]byte, error) {
			f := readindex.ParseFollower(payload)
			if raftgroup.NodeOf(f.Server) != node {
				f = readindex.Follower{}
			}
			index, err := n.index.IndexFor(ctx, f)
			return binary.BigEndian.AppendUint64(nil, index), err
		}),
		methodScrub: forMembers(n.group, forward.JSON(func(_ context.Context, r scrubRequest) (ScrubStatus, error) {
			return n.scrubHere(r.Start), nil
		})),
	}
	if answer := n.config.Answer; answer != nil {
		handlers[methodAsk] = forMembers(n.group, func(ctx context.Context, _ string, question []byte) ([]byte, error) { return answer(ctx, question) })
	}
	if serve := n.config.OnLeader; serve != nil {
		handlers[methodLeader] = forMembers(n.group, func(ctx context.Context, _ string, request []byte) ([]byte, error) { return serve(ctx, request) })
	}
	for method, handler := range n.consistency.Handlers() {
		handlers[method] = forMembers(n.group, handler)
	}
	return handlers
}

// started rejects calls until Raft runs.
func started(group *raftgroup.Group, handler forward.Handler) forward.Handler {
	return func(ctx context.Context, node string, payload []byte) ([]byte, error) {
		if !group.Started() {
			return nil, fault.New(fault.NoLeader, "this node is not part of the cluster yet; nothing happened")
		}
		return handler(ctx, node, payload)
	}
}

// forMembers rejects calls until Raft runs, and calls of nodes that are not members.
func forMembers(group *raftgroup.Group, handler forward.Handler) forward.Handler {
	return started(group, func(ctx context.Context, node string, payload []byte) ([]byte, error) {
		if _, member := group.Find(node); !member {
			return nil, fault.New(fault.PermissionDenied, "the calling node is not a member of this cluster")
		}
		return handler(ctx, node, payload)
	})
}
