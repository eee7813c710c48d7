package audit

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/state"
)

// RequestAt returns the ID of the request that made a revision; empty if the revision has no entry.
func RequestAt(v state.View, revision uint64) string {
	if n := SizeAt(v, revision); n > base(v).Size {
		if r := load(v, n); r.Revision == revision {
			return chain.Text(r.Entry, "request_id")
		}
	}
	return ""
}

// Created reports whether an operation created its target at a revision, rather than
// changed it: its audit entry then has no state before. An empty request matches any.
func Created(v state.View, revision uint64, operation, request string) bool {
	for n := SizeAt(v, revision); n > base(v).Size; n-- {
		r := load(v, n)
		if r.Revision != revision {
			break
		}
		if chain.Text(r.Entry, "operation") == operation && (request == "" || chain.Text(r.Entry, "request_id") == request) {
			return chain.Text(r.Entry, "before_digest") == ""
		}
	}
	return false
}
