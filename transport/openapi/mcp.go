package openapi

import (
	"maps"
	"net/http"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/sample"
	"github.com/weir-store/weir/transport/wire"
)

// mcp adds the route of the MCP server. The protocol describes its messages and tools itself.
func (b *builder) mcp() {
	const example = `{"jsonrpc":"2.0","id":1,"method":"tools/list"}`
	message := func(members object) object {
		members["jsonrpc"], members["id"] = "2.0", 1
		return media(wire.JSONType, object{"description": "a JSON-RPC message"}, members)
	}
	responses := b.problems(slices.Concat(b.faults, bodyCodes(), callerCodes()))
	responses["200"] = object{"description": "The response.", "content": message(object{"result": object{"tools": []object{}}})}
	responses["202"] = object{"description": "The notification was accepted.", "content": object{}}
	for _, status := range []string{"400", "404"} {
		content := message(object{"error": object{"code": -32601, "message": "method not found"}})
		maps.Copy(content, media(wire.ProblemType, object{"type": "object"}, object{"code": fault.MalformedRequest}))
		responses[status] = object{"description": "The message, its method or a header is invalid.", "content": content}
	}
	b.add(http.MethodPost, wire.MCPPath, object{
		"operationId": "mcp", "tags": []string{"service"}, "summary": "Exchange a message of the Model Context Protocol.",
		"security": credentials()[:1], "requestBody": object{"required": true, "content": message(object{"method": "tools/list"})}, "responses": responses,
		"x-rate-cost": 1, "x-access": op.ByAnyPrincipal, "x-permissions": []string{}, "x-idempotency": "none", "x-consistency": consistency(op.KindQuery),
		"x-codeSamples": []sample.Sample{{Language: "Shell", Label: "curl", Source: sample.Curl(http.MethodPost, wire.MCPPath, example, false)}},
	})
}
