package mcp

import (
	"bytes"
	"net/http"
	"slices"
	"strconv"
	"strings"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// Values of the label outcome.
const (
	outcomeOK       = "ok"
	outcomeRejected = "rejected"
	outcomeFailed   = "failed"
)

// invocation is a call of a tool with checked arguments.
type invocation struct {
	tool *tool
	// input has the arguments for the operation, and extra has the arguments for the tool.
	input, extra canon.Value
	key          string
}

func (s *Server) callTool(r *request, t *tool, arguments []byte) *sdk.CallToolResult {
	out, err := t.invoke(r, arguments)
	if err == nil {
		s.calls.WithLabelValues(t.name, outcomeOK).Inc()
		return toolResult(fit(out), false)
	}
	f, outcome := r.fault(err), outcomeRejected
	if f.Status() >= http.StatusInternalServerError {
		outcome = outcomeFailed
	}
	s.calls.WithLabelValues(t.name, outcome).Inc()
	return toolResult(problem(f), true)
}

func (t *tool) invoke(r *request, arguments []byte) (object, error) {
	in, f := t.decode(arguments)
	switch {
	case f != nil:
		return nil, f
	case t.call != nil:
		return t.call(r, in)
	}
	return r.page(t.op, in, nil)
}

// decode checks the names of all arguments, and the values of the tool's own. The gateway checks the others.
func (t *tool) decode(arguments []byte) (invocation, *fault.Fault) {
	in := invocation{tool: t, input: emptyObject, extra: emptyObject}
	if bytes.Equal(arguments, []byte("null")) {
		arguments = nil
	}
	all, f := op.ParseInput(arguments)
	if f != nil {
		return in, f
	}
	if all.Kind != canon.Object {
		return in, fault.New(fault.ValidationFailed, "the arguments must be a JSON object")
	}
	for _, m := range all.Members {
		i := slices.IndexFunc(t.arguments, func(f *op.Field) bool { return f.Name == m.Name })
		switch {
		case i < 0:
			return in, t.unknownArgument(m.Name)
		case m.Name != KeyArgument && !slices.Contains(t.extra, t.arguments[i]):
			in.input = in.input.With(m.Name, m.Value)
		case m.Value.Kind != canon.Null:
			if f := checkArgument(t.arguments[i], m.Value); f != nil {
				return in, f
			}
			in.extra = in.extra.With(m.Name, m.Value)
		}
	}
	for _, field := range t.extra {
		if _, given := in.extra.Get(field.Name); field.Required && !given {
			return in, fault.InvalidAs("/"+field.Name, "required", "is required")
		}
	}
	if key, given := in.extra.Get(KeyArgument); given {
		if in.key, f = wire.IdempotencyKey([]string{key.Text}, false); f != nil {
			return in, refuse(f.Code, KeyArgument, KeyArgument+" "+f.Items[0].Detail, "Use a new UUID, or omit it.")
		}
	}
	return in, nil
}

func (t *tool) unknownArgument(name string) *fault.Fault {
	names := make([]string, len(t.arguments))
	for i, f := range t.arguments {
		names[i] = f.Name
	}
	fix := "Omit it; " + t.name + " has no arguments."
	if len(names) > 0 {
		fix = "Use only these arguments: " + strings.Join(names, ", ") + "."
	}
	return refuse(fault.ValidationFailed, canon.Pointer(name), "unknown argument", fix)
}

func checkArgument(f *op.Field, v canon.Value) *fault.Fault {
	switch {
	case f.Form == op.FormJSON && v.Kind != canon.Object:
		return fault.Invalid("/"+f.Name, "must be a JSON object")
	case f.Form == op.FormString && v.Kind != canon.String:
		return fault.Invalid("/"+f.Name, "must be a string")
	case f.Form == op.FormInteger && (v.Kind != canon.Number || strings.Trim(v.Text, "0123456789") != ""):
		return fault.Invalid("/"+f.Name, "must be an integer that is not negative")
	}
	return nil
}

// callOperation runs the operation that the caller names.
func callOperation(r *request, in invocation) (object, error) {
	o, err := r.lookup(textOf(in.extra, operationArgument))
	if err != nil {
		return nil, err
	}
	if right := genericTool(o); right != in.tool.name {
		return nil, refuse(fault.ValidationFailed, operationArgument, in.tool.name+" cannot run "+o.Name, "Call "+right+" with the same arguments.")
	}
	if input, given := in.extra.Get(inputArgument); given {
		in.input = input
	}
	if _, given := in.input.Get("retain_until"); given && o.Name == "file.update" {
		return nil, refuse(fault.PermissionDenied, inputArgument+"/retain_until", "a retention cannot be undone, so MCP cannot set one", "Ask your user to set it with the command line.")
	}
	var out object
	switch o.Name {
	case rollback:
		out, err = r.rollBack(o, in)
	case "object.versions", "object.get_version", "object.current_version", diff:
		out, err = r.readHistory(o, in)
	default:
		out, err = r.page(o, in, nil)
	}
	if f, ok := fault.Of(err); ok {
		for i, item := range f.Items {
			if item.Pointer != "" {
				f.Items[i].Pointer = "/" + inputArgument + item.Pointer
			}
		}
	}
	return out, err
}

// genericTool returns the name of the tool that runs any operation of the kind of o.
func genericTool(o *op.Operation) string {
	if o.Kind == op.KindCommand {
		return "write_operation"
	}
	return "read_operation"
}

// listAudit omits the members that are only needed to verify the trail.
func listAudit(r *request, in invocation) (object, error) {
	return r.page(in.tool.op, in, func(entry object) {
		for _, name := range [...]string{"salt", "previous", "hash", "opening", "before_digest", "after_digest"} {
			delete(entry, name)
		}
	})
}

// healthCheck reports what the readiness probe shows.
func healthCheck(r *request, _ invocation) (object, error) {
	c := &r.server.config
	status, reasons := "ok", []string{}
	if c.Degraded != nil {
		if found := c.Degraded(); len(found) > 0 {
			status, reasons = "degraded", found
		}
	}
	if c.Ready != nil {
		if err := c.Ready(); err != nil {
			status, reasons = "unavailable", []string{string(fault.InternalOf(err).Code)}
		}
	}
	return object{"status": encode(status), "reasons": encode(reasons), "version": encode(c.Version)}, nil
}

var emptyObject = canon.Value{Kind: canon.Object}

func text(s string) canon.Value { return canon.Value{Kind: canon.String, Text: s} }

func number(n int) canon.Value { return canon.Value{Kind: canon.Number, Text: strconv.Itoa(n)} }

// textOf returns a string or number in an object; empty if it has none of this name.
func textOf(v canon.Value, name string) string {
	member, _ := v.Get(name)
	return member.Text
}
