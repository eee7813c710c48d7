package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/readindex"
	"github.com/weir-store/weir/cluster/stall"
	"github.com/weir-store/weir/core/fault"
)

const (
	// callTimeout bounds a call without a deadline of its own.
	callTimeout = 10 * time.Second
	// retryPause is how long a call waits before it looks for a leader again.
	retryPause = 20 * time.Millisecond
)

// router carries calls to the leader.
type router struct {
	group   *raftgroup.Group
	client  *forward.Client
	removal *membership.Removal
	traffic *traffic
	stalls  *stall.Watcher
	// seek is how long a call looks for a leader.
	seek time.Duration
	ctx  context.Context // ends with the node
}

// withTimeout gives a context a deadline if it has none.
func withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, callTimeout)
}

// call makes a call on the leader: here is called if this node leads, otherwise the call is
// forwarded once. It looks for the leader again as long as nothing happened.
func (r *router) call(ctx context.Context, method string, payload []byte, here func(context.Context) ([]byte, error)) ([]byte, error) {
	ctx, cancel := withTimeout(ctx)
	defer cancel()

	var seeking time.Time // since the first failure, which can come late
	for {
		if r.stalls.Lags() {
			return nil, fault.New(fault.NoLeader, "the disk of this node hangs; nothing happened, use another node")
		}

		reply, err := r.try(ctx, method, payload, here)
		if !fault.Is(err, fault.NoLeader) {
			return reply, err
		}

		if seeking.IsZero() {
			seeking = time.Now()
		}
		if time.Since(seeking) > r.seek {
			return reply, err
		}

		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return nil, err
		case <-r.ctx.Done():
			return nil, fault.New(fault.Draining, "the node stops")
		}
	}
}

func (r *router) try(ctx context.Context, method string, payload []byte, here func(context.Context) ([]byte, error)) ([]byte, error) {
	_, id := r.group.Leader()
	switch {
	case r.ctx.Err() != nil:
		return nil, fault.New(fault.Draining, "the node stops")
	case id == r.group.Self:
		return here(ctx)
	case id == "" && r.removal.Removed():
		return nil, r.removal.Fault()
	case id == "":
		return nil, fault.New(fault.NoLeader, "there is no leader at the moment; nothing happened")
	}
	if method == methodPropose || method == methodLeader {
		r.traffic.forwarded.Add(1)
	}
	reply, err := r.client.Call(ctx, string(id), method, payload)
	switch {
	case errors.Is(err, forward.ErrUnreached):
		return nil, fault.New(fault.NoLeader, "the leader cannot be reached; nothing happened").Wrap(err)
	case fault.Is(err, fault.PermissionDenied): // a decision about the command would be a reply
		return nil, fault.New(fault.Draining, "this node was removed from its cluster").Wrap(err)
	case errors.Is(err, forward.ErrLost):
		return nil, fault.New(fault.OutcomeUnknown, "the leader did not answer").Wrap(err)
	default:
		return reply, err
	}
}

// readIndex asks the leader up to which index this node must have applied the log before it
// answers the reads that wait now. The function here is called if this node leads.
func (r *router) readIndex(ctx context.Context, here func(context.Context) (uint64, error)) (uint64, error) {
	var follower []byte
	if r.group.Started() {
		follower = readindex.Follower{Server: r.group.Self, Term: r.group.Term()}.Encode()
	}
	b, err := r.call(ctx, methodIndex, follower, func(ctx context.Context) ([]byte, error) {
		index, err := here(ctx)
		return binary.BigEndian.AppendUint64(nil, index), err
	})
	switch {
	case fault.Is(err, fault.OutcomeUnknown):
		// An unconfirmed read changed nothing, whatever became of the call.
		return 0, fault.New(fault.NoLeader, "the read could not be confirmed").Wrap(err)
	case err != nil:
		return 0, err
	case len(b) != 8:
		return 0, fault.New(fault.Internal, "the answer of the leader is not an index")
	}
	return binary.BigEndian.Uint64(b), nil
}
