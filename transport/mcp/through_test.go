package mcp_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestListThroughTargets(t *testing.T) {
	t.Parallel()

	n := start(t)
	do := func(operation, input string, args ...any) object {
		return testkit.Call(t, n.As(n.Root), op.Call{Op: operation}, input, args...)
	}

	do("principal.permit", `{"id":"root","permission":"data.read"}`)
	do("contract.set", `{"type":"comment","schema":{},"references":[{"path":"data.on","type":"note","inherit":true}]}`)
	first := n.note(n.Root, object{})["id"].(string)
	second := n.note(n.Root, object{})["id"].(string)
	do("object.create", `{"type":"comment","data":{"on":%q}}`, first)

	page := n.call(n.Root, "list_objects", object{"through": []string{first, second}})
	testkit.EqualText(t, n.listed(page), `{"on":"`+first+`"}`)
}
