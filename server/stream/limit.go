package stream

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Limit bounds the streams of one kind on a node.
type Limit struct {
	// Noun names the streams in the fault for a caller that has too many.
	Noun string
	// Group names the principals of a tenant in that fault, unless they are the usual ones.
	Group                           string
	PerPrincipal, PerTenant, OfNode int
}

// MaxFeeds is the number of feeds that a node keeps open by default.
const MaxFeeds = 1000

// feedLimit returns the limit of a node that keeps some feeds open. The shares of its callers grow with that number.
func feedLimit(ofNode int) *Limit {
	return &Limit{Noun: "open streams", PerPrincipal: max(ofNode/50, 20), PerTenant: max(ofNode/10, 100), OfNode: ofNode}
}

// holder is a principal, a tenant, or without either the node.
type holder struct {
	limit             *Limit
	principal, tenant urn.ID
}

// streamCounts counts the open streams.
type streamCounts map[holder]int

func (st *Stream) holders() [3]holder {
	return [...]holder{{limit: st.limit, principal: st.Principal}, {limit: st.limit, tenant: st.Tenant}, {limit: st.limit}}
}

// check returns a fault if a further stream would exceed a limit.
func (c streamCounts) check(st *Stream) (f *fault.Fault) {
	switch l, h := st.limit, st.holders(); {
	case l == nil:
		return nil
	case st.Caller.ID == op.Visitor && (c[h[0]] >= l.PerPrincipal || c[h[1]] >= l.PerTenant):
		f = fault.New(fault.RateLimited, "calls without a credential can have %d %s on a node for each network, and %d for each scope; try again, or send a credential",
			l.PerPrincipal, l.Noun, l.PerTenant)
	case c[h[0]] >= l.PerPrincipal:
		f = fault.New(fault.RateLimited, "a principal can have %d %s on a node; close one", l.PerPrincipal, l.Noun)
	case c[h[1]] >= l.PerTenant:
		group := cmp.Or(l.Group, "the service accounts of a self-registered user")
		f = fault.New(fault.RateLimited, "%s can have %d %s on a node; close one", group, l.PerTenant, l.Noun)
	case c[h[2]] >= l.OfNode:
		f = fault.New(fault.RateLimited, "this node has %d %s; use another node", l.OfNode, l.Noun)
	default:
		return nil
	}
	return f.With("retry_after", int64(1))
}

func (c streamCounts) change(st *Stream, by int) {
	for _, h := range st.holders() {
		c[h] += by
		if c[h] == 0 {
			delete(c, h)
		}
	}
}
