package client

import (
	"bytes"
	"net/http"
	"regexp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// dependsOnVersion reports whether a command depends on a version that was read before.
func dependsOnVersion(call *op.Call) bool {
	matches := call.IfMatch != 0 && call.IfMatch != op.MustNotExist
	if len(call.Tags) > 0 { // a suffix names the last restore itself
		matches = slices.ContainsFunc(call.Tags, op.Tag.IsBare)
	}

	return matches || hasVersion(call.Input) ||
		slices.ContainsFunc(call.Items, func(i op.Item) bool { return hasVersion(i.Input) })
}

// hasVersion reports whether an input names a version.
func hasVersion(input op.JSON) bool {
	if !bytes.Contains(input, []byte("version")) {
		return false
	}
	value, f := canon.ParseLarge(input)
	return f != nil || namesVersion(value) // an unnecessary header costs one refusal, a missing one may cost data
}

var versionName = regexp.MustCompile(`(^|_)versions?$`)

// namesVersion has the rule of DESIGN.md, which the generated clients share.
func namesVersion(input canon.Value) bool {
	return slices.ContainsFunc(input.Members, func(m canon.Member) bool {
		if versionName.MatchString(m.Name) {
			return isVersion(m.Value)
		}
		return m.Name == "objects" && slices.ContainsFunc(m.Value.Elems, namesVersion)
	})
}

// toolNamesVersion is namesVersion for a message of MCP. The input of an operation is in the arguments of the tool, or
// in their member input or items. Models also send each of these as the text of its JSON.
func toolNamesVersion(v canon.Value) bool {
	if v.Kind == canon.String {
		v, _ = canon.ParseLarge([]byte(v.Text)) // any other text has no members
	}

	if namesVersion(v) || slices.ContainsFunc(v.Elems, toolNamesVersion) {
		return true
	}

	return slices.ContainsFunc(v.Members, func(m canon.Member) bool {
		return slices.Contains([]string{"params", "arguments", "input", "items"}, m.Name) && toolNamesVersion(m.Value)
	})
}

// isVersion reports whether a value is a positive number, the text of one, or a list with one.
func isVersion(value canon.Value) bool {
	number, err := strconv.ParseFloat(value.Text, 64)
	return err == nil && number > 0 || slices.ContainsFunc(value.Elems, isVersion)
}

// incarnation returns the incarnation in which the client has read its versions, or nil. A client without one takes the latest
// of the clients with which it shares connections.
func (c *Client) incarnation() *string {
	c.ownIncarnation.CompareAndSwap(nil, c.latestIncarnation.Load())
	return c.ownIncarnation.Load()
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
		c.ownIncarnation.Store(&current)
		c.latestIncarnation.Store(&current)
		c.save(current)
		return
	}
	c.ownIncarnation.CompareAndSwap(nil, &current)
	if c.latestIncarnation.CompareAndSwap(nil, &current) {
		c.save(current)
	}
}

// save passes an incarnation to the function of KeepIncarnation.
func (c *Client) save(incarnation string) {
	if number, err := strconv.ParseUint(incarnation, 10, 64); err == nil && c.saveIncarnation != nil {
		c.saveIncarnation(number)
	}
}
