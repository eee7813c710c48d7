package mcp

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/core/op"
)

// tool declares an MCP tool. With an operation, its description, arguments and hints derive from that.
type tool struct {
	name, operation string
	// summary replaces the summary of the operation, and doc follows it.
	summary, doc string
	// only selects members of the operation's input; empty means all. extra are the arguments of the tool itself.
	only  []string
	extra []*op.Field
	// docs replace the descriptions of some arguments.
	docs map[string]string
	// needs names the operation that a credential must include to use an argument.
	needs map[string]string
	// writes marks a tool that runs commands.
	writes bool
	// call replaces the plain call of the operation.
	call func(r *request, in invocation) (object, error)
	// show replaces call for a result that is not always JSON.
	show func(r *request, in invocation) (*sdk.CallToolResult, error)

	// op and arguments are set by bind.
	op        *op.Operation
	arguments *op.Shape
}

// Names of arguments.
const (
	// KeyArgument is the idempotency key of a tool that writes.
	KeyArgument       = "idempotency_key"
	operationArgument = "operation"
	inputArgument     = "input"
	offsetArgument    = "offset"
	countArgument     = "count"
)

// environmentDoc is shorter than the description in the operations, since each prompt contains the list of tools.
const environmentDoc = "only objects in or shared into this environment; default: in none"

func tools() []*tool {
	generic := []*op.Field{
		{Name: operationArgument, Shape: &op.Shape{Form: op.FormString}, Required: true, Doc: "a name from find_operations"},
		{Name: inputArgument, Shape: &op.Shape{Form: op.FormJSON}, Doc: "an object that matches its input_schema"},
	}
	offset := &op.Field{Name: offsetArgument, Shape: &op.Shape{Form: op.FormInteger, Unsigned: true}, Doc: "next_offset of the previous result"}
	textOffset := &op.Field{Name: offsetArgument, Shape: offset.Shape, Doc: "where to begin a long text: next_offset, or the offset of a match"}

	return []*tool{
		{
			name: "create_object", operation: "object.create", writes: true, only: []string{"type", "data", "reason", "environment_id", "scope_id", "level"},
			needs: map[string]string{"scope_id": "scope.project", "level": "scope.project"},
		},
		{
			name: "get_object", operation: "object.get", call: getObject, doc: "For a large one, it returns the size and the names in data; read these with pointer.",
			extra: []*op.Field{
				{Name: "pointer", Shape: &op.Shape{Form: op.FormString}, Doc: "a JSON Pointer to the part of data to return, such as /lines/0"},
				textOffset,
			},
			docs:  map[string]string{offsetArgument: "with pointer: " + textOffset.Doc},
			needs: map[string]string{"referrers": "object.list"},
		},
		{name: "update_object", operation: "object.patch", writes: true, doc: "The patch applies to data."},
		{
			name: "update_objects", operation: "object.patch", writes: true, call: updateObjects, only: []string{"reason"}, extra: []*op.Field{patchItems()},
			summary: "Patch up to 100 objects: all or none, with one request_id for undo.",
		},
		{name: "delete_object", operation: "object.delete", writes: true},
		{
			name: "list_objects", operation: "object.list",
			doc: "A page holds 16 kB; to get many objects, pass fields. " +
				"A hit has the best sentence in match, with pointer and offset for get_object.",
			docs: map[string]string{
				"search":  `a few keywords, not a question: all must match; also "a phrase", prefix* and -excluded`,
				"through": "IDs of targets; needed for a reference with inherit",
				"filter": "an SQL WHERE clause, such as data.author->data.name = 'Ann' AND data.due < time('2027-04-01'); " +
					"-> follows a reference",
				"order": "up to three of data.due, -data.due (reversed), lower(data.author->data.name), " +
					"-referrers(vote:data.idea); default: oldest or best hit first",
				"time_zone": "for time(), such as Europe/Berlin; default UTC",
				"strict":    "fail if the query has findings",
				"limit":     "1 to 200, default 50",

				"environment_id": environmentDoc,
			},
			only: []string{
				"type", "filter", "search", "search_in", "order", "owned_only", "include", "scope_id", "environment_id", "limit", "cursor", "offset",
				"fields", "expand", "expand_fields", "referrers", "through", "time_zone", "strict",
			},
			extra: []*op.Field{{Name: countArgument, Shape: &op.Shape{Form: op.FormString}, Enum: []string{"exact"}, Doc: "add the total of all pages"}},
		},
		{
			name: "list_types", operation: "object.count", call: listTypes, only: []string{"type", "environment_id"}, extra: []*op.Field{offset},
			summary: "Show which data exist: the types of objects, with their counts and contracts (JSON Schemas).",
			doc:     "If a contract is truncated, pass its type.",
			docs:    map[string]string{"environment_id": environmentDoc},
		},
		{
			name: "read_file", operation: download, show: readFile, only: []string{"id", "version"},
			summary: "Read a file that is attached to an object, as text or as an image, up to 3 MiB.",
			doc:     "Objects with files have files_version.",
			extra: []*op.Field{
				{Name: "key", Shape: &op.Shape{Form: op.FormString}, Doc: "the name of the file; without it, the only file is read, or all are listed"},
				{Name: "search", Shape: &op.Shape{Form: op.FormString}, Doc: "return the best sentences with these words"},
				textOffset,
			},
		},
		{name: "create_principal", operation: "principal.create", writes: true},
		{name: "create_scope", operation: "scope.create", writes: true, doc: "A scope is a group of principals with which objects are shared."},
		{name: "list_audit", operation: "audit.entries", call: listAudit, only: []string{
			"target_id", "actor_id", "action", "operation", "scope_id", "request_id", "outcome", "since", "until", "order", "limit", "cursor",
		}},
		{name: "health_check", call: healthCheck, doc: "Check whether the node that answers is ready for requests."},
		{
			name: "undo", operation: rollback, writes: true, call: undo,
			only:    []string{"request_id", "mode", "split", "dry_run", "reason", "cursor"},
			summary: "Roll back one of your writes by the request_id that it returned, or all your changes since a time.",
			doc:     "Changes that conflict with later ones stay, and are listed in reasons.",
			docs: map[string]string{
				"mode":  "use fields, which keeps later changes of other fields",
				"split": "with fields, allow to undo a part of a batch",
			},
			extra: []*op.Field{{
				Name: "since", Shape: &op.Shape{Form: op.FormString, Format: "time"},
				Doc: "roll back all your changes from this time on",
			}},
		},
		{name: "find_operations", call: findOperations, doc: "Find up to 10 operations for read_operation and write_operation, each with its input schema and an example.", extra: []*op.Field{
			{Name: "query", Shape: &op.Shape{Form: op.FormString}, Required: true, Doc: "some words, such as: versions of an object"},
		}},
		{name: "read_operation", call: callOperation, extra: generic, doc: "Run a query that has no tool of its own, such as object.versions or access.who."},
		{name: "write_operation", call: callOperation, extra: generic, writes: true, doc: "Run a command that has no tool of its own, such as object.create_many or object.restore."},
	}
}

// Writes reports whether a tool runs commands, and so accepts KeyArgument.
func Writes(name string) bool {
	return slices.ContainsFunc(tools(), func(t *tool) bool { return t.name == name && t.writes })
}

// bind finds the operation and the arguments of the tool.
func (t *tool) bind(catalog *op.Catalog) error {
	var fields []*op.Field
	if t.operation != "" {
		o, known := catalog.Lookup(t.operation)
		if !known || !callable(o) && o.Name != download || t.writes != (o.Kind == op.KindCommand) {
			return fmt.Errorf("mcp: the tool %s cannot call %s", t.name, t.operation)
		}
		t.op = o
		fields = slices.DeleteFunc(slices.Clone(o.Input.Fields), func(f *op.Field) bool {
			return f.Prepared || f.Name == op.AllData || (t.only != nil && !slices.Contains(t.only, f.Name))
		})
	}
	fields = append(fields, t.extra...)
	if t.writes {
		fields = append(fields, &op.Field{
			Name: KeyArgument, Shape: &op.Shape{Form: op.FormString}, Doc: "a new UUID; a retry with it takes effect once",
		})
	}
	t.arguments = &op.Shape{Form: op.FormObject, Fields: fields}
	return nil
}

// describe returns the entry of tools/list, without some arguments. Commands count as destructive unless they only create.
func (t *tool) describe(omitted ...string) *sdk.Tool {
	description, creates := t.doc, false
	if t.op != nil {
		description, creates = strings.TrimSpace(cmp.Or(t.summary, t.op.Summary)+" "+t.doc), t.op.Status == http.StatusCreated
	}
	arguments := objectSchema(t.arguments.Fields)
	// With a minimum, a client that validates would reject an empty string. The maximums would only lengthen the model's prompt.
	for name, s := range arguments.Properties {
		s.MinLength, s.MaxLength = 0, 0
		s.Description = cmp.Or(t.docs[name], s.Description)
	}
	for _, name := range omitted {
		delete(arguments.Properties, name)
	}
	return &sdk.Tool{
		Name: t.name, Description: description, InputSchema: encode(arguments),
		Annotations: &sdk.ToolAnnotations{ReadOnlyHint: !t.writes, IdempotentHint: !t.writes, DestructiveHint: new(t.writes && !creates), OpenWorldHint: new(false)},
	}
}

// usable reports whether tools/list shows the tool. It shows an operation for holders of a cluster permission only to them,
// although others may have an exception.
func (t *tool) usable(r *request) bool {
	listed := func(o *op.Operation) bool {
		return r.permits(&r.caller, o) && (o.By != op.ByPermission || r.caller.HoldsAny(o.Permissions...))
	}
	if t.op != nil {
		return listed(t.op)
	}
	return !t.isGeneric() || slices.ContainsFunc(r.server.config.Catalog.Operations(), func(o *op.Operation) bool {
		return t.writes == (o.Kind == op.KindCommand) && callable(o) && listed(o)
	})
}

// unusableArguments returns the arguments that need an operation that the caller cannot use.
func (t *tool) unusableArguments(r *request) (names []string) {
	for name, operation := range t.needs {
		if o, known := r.server.config.Catalog.Lookup(operation); !known || !r.permits(&r.caller, o) {
			names = append(names, name)
		}
	}
	return names
}

// isGeneric reports whether the caller names the operation.
func (t *tool) isGeneric() bool {
	return t.op == nil && len(t.extra) > 0 && t.extra[0].Name == operationArgument
}
