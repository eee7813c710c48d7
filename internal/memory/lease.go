package memory

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

const (
	// Uncounted is the size up to which a lease does not reach its budget, so that most calls take no lock. An open
	// connection needs about as much.
	Uncounted = 32 << 10
	// maxWait is how long a call waits for room, unless that is more than half of its remaining time.
	maxWait = 15 * time.Second
)

// Policy is the member policy of the fault for a call that got no room.
const Policy = "memory"

// Lease is the memory of one request. Only one goroutine may use it at a time. The zero Lease and a nil one count
// nothing.
type Lease struct {
	// Multiplexed reports that other requests share the connection. An unread body would block their bodies, so
	// TakeBody does not wait.
	Multiplexed bool
	// Repeatable reports that the call has had no effect, and can start again. Use then fails instead of exceeding
	// the budget.
	Repeatable bool

	budget *Budget
	// call identifies the tenant. It is nil once that is known, because it refers to the input.
	call     *op.Call
	tenant   *Tenant
	transfer bool
	// used is the size of the memory in use. reserved is at least as large, and falls only by Set.
	used, reserved int64
	claim          *claim
}

// Of returns the lease of a call; nil if it has none.
func Of(call *op.Call) *Lease {
	l, _ := call.Lease.(*Lease)
	return l
}

// Open makes the lease count against a budget, which may be nil. It must then be closed.
func (l *Lease) Open(b *Budget) { l.budget = b }

// Attach gives the lease to a call, for whose tenant it then counts. A lease without a call counts for the visitors.
func (l *Lease) Attach(call *op.Call) {
	call.Lease = nil
	if l == nil || l.budget == nil {
		return
	}

	call.Lease = l
	if l.tenant == nil {
		l.call = call
	}
}

// Sibling returns a new lease of the same budget, for a call that runs concurrently. It must be closed.
func (l *Lease) Sibling() *Lease {
	if l == nil {
		return &Lease{}
	}

	return &Lease{budget: l.budget}
}

// Close returns all room. The lease can be used again afterwards.
func (l *Lease) Close() {
	if l.claim != nil {
		l.claim.close()
	}

	l.claim, l.used, l.reserved = nil, 0, 0
}

// counts reports whether the lease reaches its budget at a size, and opens its claim if it does.
func (l *Lease) counts(size int64) bool {
	if l.claim != nil {
		return true
	}

	if l.budget == nil || size <= Uncounted {
		return false
	}

	if l.call != nil {
		l.tenant, l.call = new(l.budget.tenantOf(l.call)), nil
	}

	p, name := l.budget.visitors, accountName{transfers: l.transfer}
	if l.tenant != nil {
		name.tenant = l.tenant.Name
		if !l.tenant.Visitor {
			p = l.budget.tenants
		}
	}

	l.claim = p.open(name)

	return true
}

// Used returns the bytes in use.
func (l *Lease) Used() int64 {
	if l == nil {
		return 0
	}

	return l.used
}

// Set sets the bytes in use, and returns all further room. It never waits, so it is for memory that exists already.
func (l *Lease) Set(size int64) {
	if l == nil {
		return
	}

	if size <= Uncounted {
		l.Close()
	} else if l.counts(size) {
		l.claim.set(size)
	}

	l.used, l.reserved = size, size
}

// Reserve waits until the lease has room for n further bytes. The fault is rate-limited if that takes too long.
func (l *Lease) Reserve(ctx context.Context, n int64) error {
	if l == nil || l.tryReserve(n, false) {
		return nil
	}

	granted := l.claim.enqueue(l.used + n)
	if granted == nil {
		return l.refuse()
	}

	wait := maxWait
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/2)
	}

	timer := time.NewTimer(wait)
	defer timer.Stop()

	select {
	case <-granted:
		l.reserved = l.used + n
		return nil
	case <-timer.C:
	case <-ctx.Done():
	}

	return l.refuse()
}

func (l *Lease) tryReserve(n int64, urgent bool) bool {
	size := l.used + n
	if size > l.reserved && l.counts(size) && !l.claim.tryGrow(size, urgent) {
		return false
	}

	l.reserved = max(l.reserved, size)

	return true
}

func (l *Lease) refuse() error {
	l.claim.giveUp()
	return noRoom()
}

func noRoom() *fault.Fault {
	return fault.New(fault.RateLimited, "this node has no memory left for your large calls, and has changed nothing; "+
		"send fewer at the same time, and read their responses").With("policy", Policy).With("retry_after", int64(1))
}

// Take is Reserve for bytes that the caller uses next.
func (l *Lease) Take(ctx context.Context, n int64) error {
	if l == nil {
		return nil
	}

	if err := l.Reserve(ctx, n); err != nil {
		return err
	}

	l.used += n

	return nil
}

// TakeBody is Take for bytes that the client is still sending.
func (l *Lease) TakeBody(ctx context.Context, n int64) error {
	if l != nil && l.Multiplexed && !l.tryReserve(n, true) {
		return l.refuse()
	}

	return l.Take(ctx, n)
}

// TakeSpare takes bytes that the call can do without, and reports whether there was plenty of room.
func (l *Lease) TakeSpare(n int64) bool {
	if l == nil {
		return true
	}

	size := l.used + n
	if l.counts(size) && !l.claim.trySpare(size) {
		return false
	}

	l.used, l.reserved = size, max(l.reserved, size)

	return true
}

// ShortageError is the cause of the fault that Use returns.
type ShortageError struct {
	// Size is the size that the lease would have reached.
	Size int64
}

// Error implements error.
func (*ShortageError) Error() string { return "memory: the lease cannot grow now" }

// Use adds bytes that a running computation has come to need. It never waits, because the computation may hold other
// resources. If the lease is Repeatable and has no room, Use returns a fault that wraps a *ShortageError.
func (l *Lease) Use(n int64) error {
	switch {
	case l == nil:
		return nil
	case l.tryReserve(n, false):
		l.used += n
	case l.Repeatable:
		return noRoom().Wrap(&ShortageError{Size: l.used + n})
	default:
		l.Set(l.used + n)
	}

	return nil
}

// Reuse marks bytes as unused. The lease keeps their room.
func (l *Lease) Reuse(n int64) {
	if l != nil {
		l.used = max(l.used-n, 0)
	}
}

// BeginTransfer moves the lease to the account for the uploads and downloads of its tenant.
func (l *Lease) BeginTransfer() {
	if l == nil || l.transfer {
		return
	}

	used := l.used
	l.Close()
	l.transfer = true
	l.Set(used)
}

// Respond is Set for a call that holds only its response from now on. A transfer keeps the room for its buffers.
func (l *Lease) Respond(size int64) {
	if !l.transfer || size > l.reserved {
		l.Set(size)
	}
}

// AwaitClient notes that the call waits for one read or write of its client, until ClientDone. The size of the lease
// must not change meanwhile. The budget calls disconnect in a new goroutine if it needs the room for other calls.
func (l *Lease) AwaitClient(disconnect func()) {
	if l != nil && l.claim != nil {
		l.claim.awaitClient(disconnect)
	}
}

// ClientDone ends AwaitClient.
func (l *Lease) ClientDone() {
	if l != nil && l.claim != nil {
		l.claim.clientDone()
	}
}
