package search

import (
	"context"
	"runtime"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// scanTenants is the number of tenants that can run all their large scans at the same time.
const scanTenants = 4

// scanLimit bounds the large scans, since each takes much memory. A scan keeps its place while it waits for a core, so one
// tenant must not be able to take all places.
type scanLimit struct {
	perTenant int
	all       chan struct{}

	mu      sync.Mutex // guards tenants and their calls
	tenants map[string]*tenantScans
}

// tenantScans exists while a tenant has large scans that run or wait.
type tenantScans struct {
	running chan struct{}
	calls   int
}

func newScanLimit() *scanLimit {
	cores := runtime.GOMAXPROCS(0)
	return &scanLimit{perTenant: cores, all: make(chan struct{}, scanTenants*cores), tenants: map[string]*tenantScans{}}
}

// take waits for a place, and returns the function that frees it.
func (l *scanLimit) take(ctx context.Context, turn op.Turn) (release func(), err error) {
	tenant := turn.Tenant()
	own := l.join(tenant)
	if err := acquire(ctx, own.running, turn); err != nil {
		l.leave(tenant)
		return nil, err
	}
	releaseOwn := func() {
		<-own.running
		l.leave(tenant)
	}
	if err := acquire(ctx, l.all, turn); err != nil {
		releaseOwn()
		return nil, err
	}
	return func() {
		<-l.all
		releaseOwn()
	}, nil
}

// acquire takes one place of a semaphore. It pauses the turn if it has to wait.
func acquire(ctx context.Context, places chan<- struct{}, turn op.Turn) error {
	select {
	case places <- struct{}{}:
		return nil
	default:
		turn.Pause()
	}
	select {
	case places <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fault.New(fault.HandlerTimeout, "too many large queries are running on this node; try again").Wrap(ctx.Err())
	}
}

func (l *scanLimit) join(tenant string) *tenantScans {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tenants[tenant] == nil {
		l.tenants[tenant] = &tenantScans{running: make(chan struct{}, l.perTenant)}
	}
	l.tenants[tenant].calls++
	return l.tenants[tenant]
}

func (l *scanLimit) leave(tenant string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tenants[tenant].calls--
	if l.tenants[tenant].calls == 0 {
		delete(l.tenants, tenant)
	}
}
