package client

import (
	"net/http"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// dependsOnVersion reports whether a command depends on a version that was read before.
func dependsOnVersion(call *op.Call) bool {
	return call.IfMatch != 0 && call.IfMatch != op.MustNotExist || hasVersion(call.Input) ||
		slices.ContainsFunc(call.Items, func(i op.Item) bool { return hasVersion(i.Input) })
}

// hasVersion reports whether an input contains a version number.
func hasVersion(input op.JSON) bool {
	for _, name := range []string{"version", "entry_version"} {
		if raw := canon.Peek(input, name); len(raw) > 0 && raw[0] >= '1' && raw[0] <= '9' {
			return true
		}
	}
	return false
}

// storeIncarnation stores the incarnation of the cluster. After a restore from a backup the server rejects the
// next call that depends on a version, because the version may belong to lost content. The client
// uses the new incarnation from that response on.
func (c *Client) storeIncarnation(q *request, answer http.Header) {
	current := answer.Get(wire.HeaderIncarnation)
	if current == "" {
		return
	}
	if sent := q.header.Get(wire.HeaderIncarnation); sent != "" && sent != current {
		c.incarnation.Store(&current)
		return
	}
	c.incarnation.CompareAndSwap(nil, &current)
}
