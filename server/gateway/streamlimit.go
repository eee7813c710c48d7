package gateway

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// streamLimit bounds the streams of one kind on a node.
type streamLimit struct {
	noun                            string
	perPrincipal, perTenant, ofNode int
}

const maxFeeds = 1000

// An upload or a download holds up to 7 MiB.
var (
	feeds     = &streamLimit{"open streams", 20, 100, maxFeeds}
	uploads   = &streamLimit{"running uploads", 16, 64, 512}
	downloads = &streamLimit{"running downloads of files above 1 MiB", 64, 128, 1024}
)

// streamHolder is a principal, a tenant, or without either the node.
type streamHolder struct {
	limit             *streamLimit
	principal, tenant urn.ID
}

// streamCounts counts the open streams.
type streamCounts map[streamHolder]int

func (st *stream) holders() [3]streamHolder {
	return [...]streamHolder{{limit: st.limit, principal: limitedAs(&st.caller)}, {limit: st.limit, tenant: st.tenant}, {limit: st.limit}}
}

// check returns a fault if a further stream would exceed a limit.
func (c streamCounts) check(st *stream) (f *fault.Fault) {
	switch l, h := st.limit, st.holders(); {
	case l == nil:
		return nil
	case c[h[0]] >= l.perPrincipal:
		f = fault.New(fault.RateLimited, "a principal can have %d %s on a node; close one", l.perPrincipal, l.noun)
	case c[h[1]] >= l.perTenant:
		f = fault.New(fault.RateLimited, "the service accounts of a self-registered user can have %d %s on a node; close one", l.perTenant, l.noun)
	case c[h[2]] >= l.ofNode:
		f = fault.New(fault.RateLimited, "this node has %d %s; use another node", l.ofNode, l.noun)
	default:
		return nil
	}
	return f.With("retry_after", int64(1))
}

func (c streamCounts) change(st *stream, by int) {
	for _, h := range st.holders() {
		if c[h] += by; c[h] == 0 {
			delete(c, h)
		}
	}
}
