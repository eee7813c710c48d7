package mcp_test

import (
	"strings"
	"testing"
)

func TestAllDataIsRefusedWithAnyCredential(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, permission := range []string{"data.read", "data.write"} {
		n.Call(n.Admin(), "principal.permit", object{"id": "root", "permission": permission})
	}

	id := n.note(n.Token("ann"), object{"a": 1})["id"]
	own := n.note(n.Root, object{})["request_id"]
	get := object{"id": id, "all_data": true}
	patch := object{"id": id, "patch": object{}, "all_data": true}
	list := object{"type": "note", "all_data": true}
	generic := func(operation string, input object) object { return object{"operation": operation, "input": input} }

	for _, call := range []struct {
		tool      string
		arguments object
	}{
		{"get_object", get},
		{"list_objects", list},
		{"update_object", patch},
		{"update_objects", object{"items": []object{patch}}},
		{"read_operation", generic("object.get", get)},
		{"read_operation", generic("object.get", object{"id": id, "all_data": "true"})},
		{"read_operation", generic("object.list", list)},
		{"read_operation", generic("object.export", list)},
		{"write_operation", generic("object.patch", patch)},
		{"write_operation", generic("rollback.create", object{"request_id": own, "all_data": true})},
	} {
		out, isError := n.try(n.Root, call.tool, call.arguments)
		if !isError || !strings.Contains(marshal(t, out), "all_data") {
			t.Errorf("%s %v: got %v, want a refusal of all_data", call.tool, call.arguments, out)
		}
	}

	if tools := n.send(n.Root, "tools/list", "", "").Body.String(); strings.Contains(tools, "all_data") {
		t.Errorf("tools/list offers all_data: %.500s", tools)
	}
}
