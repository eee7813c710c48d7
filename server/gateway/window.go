package gateway

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

const (
	// windowSize is the size of the large commands of one tenant that a node checks and proposes at the same time. It keeps the
	// leader busy. Checking further ones early would only take memory, and cores that the first ones need.
	windowSize = 2 << 20
	// maxWindowed bounds them together with those that wait.
	maxWindowed = 256 << 20
)

// windows has a window for each tenant with large commands on this node.
type windows struct {
	mu       sync.Mutex // guards byTenant, and the bytes of its windows
	byTenant map[string]*window
}

type window struct {
	room *semaphore.Weighted
	// bytes is the size of the calls that have room or wait for it.
	bytes int64
}

// enterWindow waits until a command has room in the window of its tenant, and returns the function that frees the room. That can be
// called repeatedly. Small commands and revocations need no room. Neither do calls without a credential, since the senders of
// inbound messages for different tenants share their network.
func (r *stateReader) enterWindow(ctx context.Context, call *op.Call, caller *op.Caller) (leave func(), err error) {
	size := inputSize(call)
	if size < largeInput || caller.ID == "" || r.onlyRevokes(call) {
		return func() {}, nil
	}
	tenant, err := r.tenantOfCall(ctx, call, caller)
	if err != nil {
		return nil, err
	}
	return r.windows.enter(ctx, tenant, int64(min(size, windowSize/2))) // two always fit, so that their steps overlap
}

// enter refuses a call after half of its remaining time, since the log may need the rest.
func (w *windows) enter(ctx context.Context, tenant string, size int64) (leave func(), err error) {
	waiting := ctx
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		waiting, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	room, ok := w.join(tenant, size)
	if ok && room.Acquire(waiting, size) == nil {
		return sync.OnceFunc(func() {
			room.Release(size)
			w.quit(tenant, size)
		}), nil
	}
	w.quit(tenant, size)
	if ctx.Err() != nil {
		return nil, stopped(ctx.Err())
	}
	return nil, fault.New(fault.RateLimited, "too many of your large commands are waiting, and this one was not applied; send fewer at once").
		With("policy", "waiting_commands").With("retry_after", int64(1))
}

// join counts a call until quit, and reports whether it may wait.
func (w *windows) join(tenant string, size int64) (room *semaphore.Weighted, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	own := w.byTenant[tenant]
	if own == nil {
		own = &window{room: semaphore.NewWeighted(windowSize)}
		w.byTenant[tenant] = own
	}
	own.bytes += size
	return own.room, own.bytes <= maxWindowed
}

func (w *windows) quit(tenant string, size int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byTenant[tenant].bytes -= size
	if w.byTenant[tenant].bytes == 0 {
		delete(w.byTenant, tenant)
	}
}
