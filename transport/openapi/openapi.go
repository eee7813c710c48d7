// Package openapi generates the OpenAPI 3.1 document of the operation catalog: all routes with
// their parameters, examples, responses and faults.
package openapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/sample"
	"github.com/weir-store/weir/transport/wire"
)

// object is a JSON object. encoding/json sorts its members, so nodes of one version return the
// same bytes.
type object = map[string]any

// Document returns the document of a catalog. version is the program's version.
func Document(sets []*op.Set, version string) ([]byte, error) {
	b := builder{schemas: object{}, owners: map[string]string{}, paths: object{}, answers: object{}, examples: object{}}
	var tags []object
	for _, set := range sets {
		if b.set(set) {
			tags = append(tags, object{"name": set.Noun, "description": set.Doc})
		}
	}
	b.batch()
	b.mcp()
	b.service()
	b.schemas["Problem"] = problemSchema()
	document := object{
		"openapi": "3.1.0",
		"info": object{
			"title": "Weir", "version": version,
			"description": "A replicated store of application data with provable isolation, revocation, history and audit.",
			"license":     object{"name": "Apache-2.0", "identifier": "Apache-2.0"},
		},
		"servers":  servers("/"),
		"security": credentials(),
		"tags": append(tags,
			object{"name": "batch", "description": "Several operations in one transaction."},
			object{"name": "service", "description": "Health probes, metrics and documentation."}),
		"paths": b.paths,
		"components": object{
			"schemas":   b.schemas,
			"responses": b.answers,
			"examples":  b.examples,
			"securitySchemes": object{
				"bearer": object{
					"type": "http", "scheme": "bearer", "description": "The token of an API key, weir_<key id>_<secret>, or of a session. The header X-API-Key also accepts it.",
				},
				"session": object{
					"type": "apiKey", "in": "cookie", "name": wire.CookieAccess, "description": "The session of a browser that logged in with ?session=cookie.",
				},
			},
			"headers": headers(),
		},
	}
	out, err := json.MarshalIndent(document, "", " ")
	if err != nil {
		return nil, fmt.Errorf("openapi: %w", err)
	}
	return append(out, '\n'), nil
}

func servers(url string) []object {
	return []object{{"url": url, "description": "this node; all nodes accept all requests"}}
}

// WithPrefix returns the document with the path prefix of a proxy in its server URL.
func WithPrefix(document []byte, prefix string) ([]byte, error) {
	if prefix == "" {
		return document, nil
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(document, &members); err != nil {
		return nil, fmt.Errorf("openapi: %w", err)
	}
	var err error
	if members["servers"], err = json.Marshal(servers(prefix)); err != nil {
		return nil, fmt.Errorf("openapi: %w", err)
	}
	return json.Marshal(members)
}

// builder collects the components that operations share.
type builder struct {
	schemas object
	// owners contains the encoded schemas by name, to detect two types with one name.
	owners map[string]string
	paths  object
	// answers are the problem responses of operations, by their codes.
	answers  object
	examples object
	// faults are those that commands declare. A batch can end with each of them.
	faults []fault.Code
}

// set adds the routes of a set and reports whether it has any.
func (b *builder) set(set *op.Set) bool {
	found := false
	for _, o := range set.Operations() {
		if o.Kind == op.KindCommand && !o.Internal {
			b.faults = append(b.faults, o.Faults...)
		}
		for i, route := range wire.Routes(o) {
			id := o.Name
			if i > 0 {
				id = fmt.Sprintf("%s.alias%d", o.Name, i)
			}
			b.add(route.Method, route.Path, b.operation(route, id))
			found = true
		}
		b.browser(o)
		b.ofrep(o)
	}
	return found
}

func (b *builder) add(method, path string, operation object) {
	if strings.HasSuffix(path, "...}") {
		path = b.sharePath(strings.ReplaceAll(path, "...}", "}"), operation)
	}
	item, ok := b.paths[path].(object)
	if !ok {
		item = object{}
		b.paths[path] = item
	}
	item[strings.ToLower(method)] = operation
}

// sharePath returns the known path that differs from a path only in the name of its last parameter, and gives the parameter of the
// operation that name, because OpenAPI allows only one such path. The extension x-member keeps the name of the input member.
func (b *builder) sharePath(path string, operation object) string {
	last := strings.LastIndexByte(path, '{') + 1
	for known := range b.paths {
		if name, ok := strings.CutPrefix(known, path[:last]); ok && known != path && !strings.Contains(name, "/") {
			parameters, _ := operation["parameters"].([]object)
			p := parameters[strings.Count(path, "{")-1]
			p["name"], p["x-member"] = strings.TrimSuffix(name, "}"), p["name"]
			return known
		}
	}
	return path
}

func (b *builder) operation(route *wire.Route, id string) object {
	o := route.Operation
	text := strings.TrimSpace(o.Doc + "\n\nAllowed: " + o.Rights + ".")
	responses := b.responses(o)
	if route.Silent {
		delete(responses, strconv.Itoa(o.Status))
		responses["204"] = object{"description": "Done.", "headers": answerHeaders(o, false)}
	}
	d := object{
		"operationId": id, "tags": []string{o.Noun}, "summary": o.Summary, "description": text,
		"parameters": b.parameters(route), "responses": responses, "security": security(o),
		"x-operation": o.Name, "x-kind": o.Kind.String(), "x-rate-class": o.Class, "x-rate-cost": o.Cost, "x-access": o.By, "x-permissions": permissions(o),
		"x-idempotency": idempotency(o.Kind), "x-consistency": consistencyOf(o), "x-codeSamples": sample.Of(route),
	}
	describeForm(d, o)
	if o.Feed != nil {
		d["x-item"] = b.schema(o.Feed.Item, nil, o.Noun, false)
	}
	if body := b.body(route); body != nil {
		d["requestBody"] = body
	}
	if o.Deprecated.Since != 0 {
		d["deprecated"] = true
	}
	return d
}

// security returns the authentication methods of an operation.
func security(o *op.Operation) []object {
	switch {
	case o.Signed:
		return []object{{}}
	case o.Open && o.Kind == op.KindCommand, o.Public:
		return append([]object{{}}, credentials()...) // authentication is optional
	case o.Open:
		return []object{}
	}
	return credentials()
}

// credentials returns the authentication methods.
func credentials() []object {
	return []object{{"bearer": []string{}}, {"session": []string{}}}
}

// permissions returns the cluster permissions that allow the operation. The description lists
// other ways.
func permissions(o *op.Operation) []string {
	names := []string{}
	for _, p := range o.Permissions {
		names = append(names, string(p))
	}
	return names
}

// idempotency returns why a call can be repeated: "key" if it requires an idempotency key,
// "safe" if it changes nothing.
func idempotency(k op.Kind) string {
	if k == op.KindCommand {
		return "key"
	}
	return "safe"
}

// consistencyOf returns the consistency of an operation's output.
func consistencyOf(o *op.Operation) string {
	if o.Composite {
		return consistency(op.KindQuery)
	}
	return consistency(o.Kind)
}

// consistency returns the consistency of the outputs of a kind of operations.
func consistency(k op.Kind) string {
	if k == op.KindLocal {
		return "node" // the state of the node that receives the request
	}
	return wire.Linearizable
}

// body returns the request body of a route; nil if it has none.
func (b *builder) body(route *wire.Route) object {
	if o := route.Operation; o.Intake != nil {
		if wire.HasPackage(o) {
			return object{"required": true, "content": object{"application/x-tar": object{"schema": bytesSchema(), "example": "the bytes of check-total.tar"}}}
		}
		mediaType := "*/*"
		if o.Tus {
			mediaType = wire.TusType
		}
		return object{"required": false, "content": object{mediaType: object{"schema": bytesSchema(), "example": "hello\n"}}}
	}
	if len(route.Body) == 0 {
		return nil
	}
	if op.IsText(route.Operation) {
		schema := object{"type": "string", "description": "the signed message", "x-member": wire.SignedBody}
		return object{"required": true, "content": object{"text/plain": object{"schema": schema, "example": values(route.Operation.Example)[wire.SignedBody]}}}
	}
	if route.Operation.Signed {
		schema := object{"type": "object", "description": "the signed message", "x-member": "message"}
		return object{"required": true, "content": object{wire.JSONType: object{"schema": schema, "example": object{"action": "opened"}}}}
	}
	if f := route.Whole; f != nil {
		schema := b.schema(f.Shape, f, route.Operation.Noun, true)
		schema["description"], schema["x-member"] = f.Doc, f.Name
		content := object{"schema": schema, "example": values(route.Operation.Example)[f.Name]}
		return object{"required": true, "content": object{wire.PatchType: content, wire.JSONType: content}}
	}
	schema := b.members(route.Body, route.Operation.Noun, true)
	required := false
	for _, f := range route.Body {
		required = required || (f.Required && !f.Query)
	}
	content := object{"schema": schema, "example": chosen(route.Operation.Example, route.Body)}
	types := object{wire.JSONType: content}
	if route.Operation.Form {
		types[wire.FormType] = content
	}
	return object{"required": required, "content": types}
}

func (b *builder) responses(o *op.Operation) object {
	all := b.problems(codes(o))
	switch result := o.Result.(type) {
	case op.Nothing:
		all["204"] = object{"description": "Done.", "headers": answerHeaders(o, false)}
	case op.Raw:
		all["200"] = object{"description": o.Summary, "headers": answerHeaders(o, false), "content": raw(result)}
		if o.Download {
			describeDownload(all, o)
		}
		if o.Feed != nil {
			all["204"] = object{"description": "The stream is finished; only for Accept: text/event-stream."}
		}
	default:
		status := "200"
		switch o.Status {
		case 0:
		case http.StatusNoContent:
			all["204"] = object{"description": "Done; there is nothing else to report.", "headers": answerHeaders(o, false)}
		default:
			status = strconv.Itoa(o.Status)
		}
		all[status] = object{"description": o.Summary, "headers": answerHeaders(o, status == "201"), "content": object{
			wire.JSONType: object{"schema": b.schema(o.Output, nil, o.Noun, false), "example": o.Result},
		}}
	}
	if o.Tus {
		b.describeTus(all, o)
	}
	if o.OAuth && o.Open {
		all["400"] = oauthError()
		delete(all, "422")
	}
	if o.Signed && !op.IsText(o) {
		repeated := maps.Clone(all[strconv.Itoa(o.Status)].(object))
		repeated["description"] = "The message was received before, or it is a challenge or a form of Slack."
		all["200"] = repeated
	}
	if op.MayExist(o) {
		found := maps.Clone(all["201"].(object))
		found["description"] = "The record existed before, and nothing was created."
		all["200"] = found
	}
	if op.Creates(o) {
		made := maps.Clone(all["200"].(object))
		made["description"] = "Created, because it did not exist."
		all["201"] = made
	}
	if o.ETagged && o.Method == http.MethodGet {
		all["304"] = object{"description": "The version that If-None-Match names is the current one."}
	}
	return all
}

// raw returns the content of a response that is not built from the output's members.
func raw(example op.Raw) object {
	content := object{"schema": object{"type": "string"}}
	switch {
	case example.ContentType == wire.JSONType:
		content = object{"schema": object{"type": "object"}, "example": json.RawMessage(example.Body)}
	case len(example.Body) > 0:
		content["example"] = string(example.Body)
	}
	return object{example.ContentType: content}
}

// batchExample is an example body of a batch.
const batchExample = `{"operations":[{"op":"object.create","input":{"type":"note","data":{"title":"draft"}}}]}`

func batchSamples() []sample.Sample {
	return []sample.Sample{
		{Language: "Shell", Label: "curl", Source: sample.Curl(wire.BatchMethod, wire.BatchPath, batchExample, false)},
		{Language: "Go", Label: "Go", Source: "reply, err := store.Run(ctx, &op.Call{Items: []op.Item{{Op: \"object.create\", Input: op.JSON(`{\"type\":\"note\",\"data\":{}}`)}}})"},
		{Language: "Shell", Label: "weir", Source: "weir batch --file changes.json"},
	}
}

// batch adds the batch route.
func (b *builder) batch() {
	item := object{
		"type": "object", "additionalProperties": false, "required": []string{"op"},
		"properties": object{
			"op":    object{"type": "string", "description": "the name of a command, such as object.create"},
			"input": object{"type": "object", "description": `the command's input; {"$result": [k, "id"]} refers to the id in the result of operation k`},
			"ids": object{
				"type": "object", "additionalProperties": object{"type": "integer", "minimum": 0},
				"description": "places in the content that get the IDs of new objects: for each JSON Pointer into input, " +
					"such as /data/invoice_id, the index of an earlier object.create",
			},
		},
	}
	list := func(of object) object {
		return object{"type": "array", "items": of, "minItems": 1, "maxItems": wire.MaxBatch}
	}
	b.add(wire.BatchMethod, wire.BatchPath, object{
		"operationId": "batch", "tags": []string{"batch"}, "summary": "Run several commands in one transaction.",
		"description": "If an operation fails, the response contains its index, and no operation is applied. The batch counts against rate limits like its operations.",
		"parameters":  []object{actParameter(), underParameter(), orgParameter(), keyParameter(false)}, "security": credentials(),
		"x-rate-cost": 1, "x-access": op.ByAnyPrincipal, "x-permissions": []string{}, "x-idempotency": idempotency(op.KindCommand), "x-consistency": consistency(op.KindCommand),
		"x-codeSamples": batchSamples(),
		"requestBody": object{"required": true, "content": object{wire.JSONType: object{
			"schema": object{
				"type": "object", "additionalProperties": false, "required": []string{"operations"},
				"properties": object{"operations": list(item)},
			},
			"example": json.RawMessage(batchExample),
		}}},
		"responses": func() object {
			all := b.problems(append(slices.Concat(b.faults, commandCodes(), bodyCodes(), callerCodes()), fault.VersionConflict, fault.FeatureLevel, fault.Maintenance))
			all["200"] = object{"description": "All operations were applied.", "headers": revisionHeader(), "content": object{wire.JSONType: object{
				"schema":  object{"type": "object", "required": []string{"results"}, "properties": object{"results": object{"type": "array", "items": object{}}}},
				"example": object{"results": []object{{"id": "obj_01890a5d0c1e7000a000000000000003"}}},
			}}}
			return all
		}(),
	})
}
