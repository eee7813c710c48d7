package client

import (
	"bytes"
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// dependsOnVersion reports whether a command depends on a version that was read before.
func dependsOnVersion(call *op.Call) bool {
	return call.IfMatch != 0 && call.IfMatch != op.MustNotExist || hasVersion(call.Input) ||
		slices.ContainsFunc(call.Items, func(i op.Item) bool { return hasVersion(i.Input) })
}

// hasVersion reports whether an input, or an item of one of its lists, contains a version number. The members of an object in it, such
// as data, belong to the application.
func hasVersion(input op.JSON) bool {
	if !bytes.Contains(input, []byte("version")) {
		return false
	}
	value, f := canon.ParseLarge(input)
	return f != nil || namesVersion(value) // an unnecessary header costs one refusal, a missing one may cost data
}

func namesVersion(object canon.Value) bool {
	isNumber := func(v canon.Value) bool { return v.Kind == canon.Number }
	return slices.ContainsFunc(object.Members, func(m canon.Member) bool {
		switch {
		case m.Name == "version":
			return isNumber(m.Value) && m.Value.Text != "0"
		case m.Name == "versions":
			return slices.ContainsFunc(m.Value.Elems, isNumber)
		case strings.HasSuffix(m.Name, "_version"):
			return isNumber(m.Value)
		}
		return slices.ContainsFunc(m.Value.Elems, namesVersion)
	})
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
