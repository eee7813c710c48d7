package mcp

import (
	"net/http"
	"slices"
	"strconv"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Values of the label outcome.
const (
	outcomeOK       = "ok"
	outcomeRejected = "rejected"
	outcomeFailed   = "failed"
)

func (s *Server) callTool(r *request, t *tool, arguments []byte) *sdk.CallToolResult {
	result, err := t.invoke(r, arguments)
	if err == nil {
		s.calls.WithLabelValues(t.name, outcomeOK).Inc()
		return result
	}
	f, outcome := r.fault(err), outcomeRejected
	if f.Status() >= http.StatusInternalServerError {
		outcome = outcomeFailed
	}
	s.calls.WithLabelValues(t.name, outcome).Inc()
	return toolResult(problem(f), true)
}

func (t *tool) invoke(r *request, arguments []byte) (*sdk.CallToolResult, error) {
	in, f := t.decode(arguments)
	if f != nil {
		return nil, f
	}
	if t.show != nil {
		return t.show(r, in)
	}
	var out object
	var err error
	if t.call != nil {
		out, err = t.call(r, in)
	} else {
		out, err = r.operate(t.op, in)
	}
	if err != nil {
		return nil, err
	}
	return toolResult(fit(out), false), nil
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
	out, err := r.operateLeniently(o, in)
	if f, ok := fault.Of(err); ok {
		for i, item := range f.Items {
			if item.Pointer != "" {
				f.Items[i].Pointer = "/" + inputArgument + item.Pointer
			}
		}
	}
	return out, err
}

// operateLeniently corrects the input before operate checks it.
func (r *request) operateLeniently(o *op.Operation, in invocation) (object, error) {
	input, f := lenientInput(o, in.input)
	if f != nil {
		return nil, f
	}
	in.input = input
	return r.operate(o, in)
}

// operate runs an operation with the restrictions and the results that it has in MCP.
func (r *request) operate(o *op.Operation, in invocation) (object, error) {
	switch o.Name {
	case rollback:
		return r.rollBack(o, in)
	case "object.list":
		return r.listObjects(o, in)
	case "object.versions", "object.get_version", "object.current_version", diff:
		return r.readHistory(o, in)
	case "file.update":
		if has(in.input, "retain_until") {
			return nil, refuse(fault.PermissionDenied, "retain_until", "a retention cannot be undone, so MCP cannot set one", "Ask your user to set it with the command line.")
		}
	}
	return r.page(o, in, nil)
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

// without returns a copy of an object that lacks a member.
func without(v canon.Value, name string) canon.Value {
	v.Members = slices.DeleteFunc(slices.Clone(v.Members), func(m canon.Member) bool { return m.Name == name })
	return v
}

// has reports whether an object has a member that is not blank.
func has(v canon.Value, name string) bool {
	member, given := v.Get(name)
	return given && !isBlank(member)
}

// textOf returns a string or number in an object; empty if it has none of this name.
func textOf(v canon.Value, name string) string {
	member, _ := v.Get(name)
	return member.Text
}
