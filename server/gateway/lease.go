package gateway

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/fault"
)

// leaseTime is how long a read round confirms the leadership, from its start. It is far below the election timeout, so no
// other leader can acknowledge a command in that time. A transfer of the leadership is faster, but stops the tasks first.
const leaseTime = 100 * time.Millisecond

// lease confirms that this node leads, with one read round for all calls within leaseTime.
type lease struct {
	log Log
	// leadingTerm is Config.LeadingTerm.
	leadingTerm func() uint64

	lock  chan struct{} // guards the fields below; callers can give up waiting for it
	term  uint64
	began time.Time
}

func newLease(log Log, leadingTerm func() uint64) *lease {
	if leadingTerm == nil {
		leadingTerm = func() uint64 { return 1 }
	}
	return &lease{log: log, leadingTerm: leadingTerm, lock: make(chan struct{}, 1)}
}

// confirm returns nil if a read round has confirmed the leadership within leaseTime. A round that began after the call counts
// even if it took longer, so that distant nodes make progress.
func (l *lease) confirm(ctx context.Context) error {
	called := time.Now()
	select {
	case l.lock <- struct{}{}:
		defer func() { <-l.lock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if term, now := l.leadingTerm(), time.Now(); term != l.term || now.Sub(l.began) >= leaseTime && l.began.Before(called) {
		if err := l.log.Confirm(ctx); err != nil {
			return err
		}
		l.term, l.began = term, now
	}
	// Read rounds also succeed on followers.
	if l.term == 0 || l.term != l.leadingTerm() {
		return fault.New(fault.NoLeader, "this node is not the leader")
	}
	return ctx.Err()
}
