// Package memory bounds the bytes that the calls of a node hold: request bodies, parsed content and replies.
//
// Each request has a Lease, which counts for the account of its tenant. An account grows only while it is smaller than
// the free part of its pool. One tenant thus gets half of the pool, two get a third each, and room remains for the
// next. Calls beyond that wait, so a tenant's load delays mostly its own calls. In return, a tenant that is alone
// cannot use all of the budget. With very many tenants, a pool can reach a quarter and one call above its capacity.
//
// The sizes are estimates by the callers. They never affect the result of a call.
package memory

import "github.com/weir-store/weir/core/op"

// visitorDivisor gives visitors a quarter of the budget.
const visitorDivisor = 4

// Tenant is the party for which a call counts.
type Tenant struct {
	Name string
	// Visitor reports that the call has no valid credential. Such tenants cost nothing to create, so they have a pool
	// of their own.
	Visitor bool
}

// Budget is the memory for the calls of one node. It is safe for concurrent use.
type Budget struct {
	tenants, visitors *pool
	tenantOf          func(call *op.Call) Tenant
}

// New returns a Budget of a number of bytes. tenantOf runs at most once for each call, and not for small ones.
func New(bytes int64, tenantOf func(call *op.Call) Tenant) *Budget {
	forVisitors := bytes / visitorDivisor

	return &Budget{tenants: newPool(bytes - forVisitors), visitors: newPool(forVisitors), tenantOf: tenantOf}
}

// Stats describes the use of a pool.
type Stats struct {
	// Capacity and Used are bytes.
	Capacity, Used int64
	// Waiting is the number of calls that wait for room.
	Waiting int
	// Refused counts the calls that got no room in time, and Dropped the clients that were disconnected for theirs.
	Refused, Dropped uint64
}

// Stats returns the use by callers with a credential, and by visitors.
func (b *Budget) Stats() (tenants, visitors Stats) { return b.tenants.stats(), b.visitors.stats() }
