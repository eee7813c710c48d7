package openapi

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/sample"
	"github.com/weir-store/weir/transport/wire"
)

// ofrep adds the routes of the OpenFeature Remote Evaluation Protocol, if they call the operation.
func (b *builder) ofrep(o *op.Operation) {
	if o.Name != wire.OFREPOperation {
		return
	}
	const scope, request = "scp_01890a5d0c1e7000a000000000000004", `{"context":{"targetingKey":"bob"}}`
	text := object{"type": "string"}
	having := func(properties object, required ...string) object {
		return object{"type": "object", "properties": properties, "required": append([]string{}, required...)}
	}
	flag, checkout := having(object{"key": text, "value": object{"type": "boolean"}, "reason": text}, "key", "value", "reason"), object{"key": "checkout", "value": true, "reason": "SPLIT"}
	failure := object{"allOf": []object{{"$ref": "#/components/schemas/Problem"}, having(object{"key": text, wire.OFREPCode: text, "errorDetails": text}, wire.OFREPCode)}}
	failed := func(description string, code fault.Code, errorCode string) object {
		example, _ := wire.Problem(fault.New(code, "%s", description).With(wire.OFREPCode, errorCode), "5f0c8a7e41d2b9c6") // it has only texts
		return object{"description": description, "content": media(wire.JSONType, failure, json.RawMessage(example))}
	}
	add := func(path, id, summary string, ok object, parameter object) object {
		responses := b.problems(slices.DeleteFunc(codes(o), func(c fault.Code) bool { return c == fault.StateCompacted || c == fault.NotAcceptable }))
		delete(responses, "422")
		responses["200"] = ok
		responses["400"] = failed("The request or its context is invalid, or the flag needs a targeting key.", fault.MalformedRequest, "INVALID_CONTEXT")
		responses["404"] = failed("The scope or the flag is unknown.", fault.NotFound, "FLAG_NOT_FOUND")
		body := having(object{"context": having(object{"targetingKey": object{"type": "string", "maxLength": wire.MaxTargetingKey}})})
		b.add(http.MethodPost, path, object{
			"operationId": id, "tags": []string{o.Noun}, "summary": summary, "security": security(o), "responses": responses,
			"description": "A route of the OpenFeature Remote Evaluation Protocol 0.3.0. It calls " + o.Name + ".\n\nAllowed: " + o.Rights + ".",
			"parameters":  []object{textParameter("path", "id", "ID of the scope", scope), parameter, actParameter(), underParameter(), orgParameter()},
			"requestBody": object{"content": media(wire.JSONType, body, json.RawMessage(request))},
			"x-rate-cost": o.Cost, "x-access": o.By, "x-permissions": []string{}, "x-idempotency": idempotency(o.Kind), "x-consistency": consistency(o.Kind),
			"x-codeSamples": []sample.Sample{{Language: "Shell", Label: "curl", Source: sample.Curl(http.MethodPost,
				strings.NewReplacer("{id}", scope, "{key}", "checkout").Replace(path), request, false)}},
		})
		return responses
	}
	add(wire.OFREPFlagPath, "ofrep.flag", "Evaluate one feature flag for an OpenFeature provider.",
		object{"description": "The flag.", "content": media(wire.JSONType, flag, checkout)}, textParameter("path", "key", "the name of the flag", "checkout"))
	etag := object{"ETag": object{"description": "changes with the response", "schema": text}}
	unevaluated := having(object{"key": text, wire.OFREPCode: text, "errorDetails": text}, "key", wire.OFREPCode)
	items := object{"oneOf": []object{flag, unevaluated}}
	all := media(wire.JSONType, having(object{"flags": object{"type": "array", "items": items}}, "flags"), object{"flags": []object{checkout}})
	responses := add(wire.OFREPFlagsPath, "ofrep.flags", "Evaluate all feature flags for an OpenFeature provider.",
		object{"description": "The flags.", "headers": etag, "content": all}, header("If-None-Match", "the ETag of an earlier response", text))
	responses["304"] = object{"description": "The flags are unchanged.", "headers": etag}
}
