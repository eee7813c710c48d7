package mcp

import (
	"bytes"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

const rollback = "rollback.create"

// undo rolls back one request of the caller, or its changes since a time, as far as that is possible.
func undo(r *request, in invocation) (object, error) {
	if since, given := in.extra.Get("since"); given {
		in.input = in.input.With("since", since)
	}
	if !has(in.input, "request_id") {
		if !has(in.input, "since") {
			return nil, refuse(fault.ValidationFailed, "request_id", "request_id or since is required", "Pass the request_id that the write returned, or a time as since.")
		}
		in.input = in.input.With("actor_id", text(string(r.caller.Actor())))
	}
	in.input = in.input.With("partial", canon.Value{Kind: canon.Bool, Bool: true})
	out, err := r.rollBack(in.tool.op, in)
	r.checkAdvice(in, out, err)
	delete(out, "ranges")
	delete(out, "rollback_trace_ids")
	return out, err
}

// rollBack runs a rollback if it covers only the caller's changes. The store ensures this for agents, but other
// credentials may have the right to roll back more.
func (r *request) rollBack(o *op.Operation, in invocation) (object, error) {
	if r.caller.Agent == nil && op.Available(o, &r.caller) {
		if err := r.checkOwn(in.input); err != nil {
			return nil, err
		}
	}
	return r.run(o, in.input, in.key)
}

// checkOwn rejects the input of a rollback that could undo changes of others. It leaves invalid inputs to the gateway.
func (r *request) checkOwn(input canon.Value) error {
	const fix = "Call undo with the request_id of one of your writes, or with since."
	foreign := func(field string) error {
		return refuse(fault.PermissionDenied, field, "only your own changes can be rolled back by MCP", fix)
	}

	self := string(r.caller.Actor())
	cascade, _ := input.Get("cascade")
	names := func(field string) bool { return strings.TrimSpace(textOf(input, field)) != "" }
	switch {
	case has(input, "target"):
		return foreign("target")
	case cascade.Bool:
		return foreign("cascade")
	case textOf(input, "mode") == "overwrite":
		return foreign("mode")
	case has(input, "actor_id") && textOf(input, "actor_id") != self:
		return foreign("actor_id")
	case has(input, "scope_id") && !slices.ContainsFunc([]string{"request_id", "actor_id", "entry_id"}, names):
		return foreign("scope_id") // alone, it selects the changes of all principals
	case has(input, "entry_id"): // the mode fields adds the rest of its command, which has the same caller
		entry, err := r.query("audit.get_by_id", emptyObject.With("id", text(textOf(input, "entry_id"))))
		if err == nil && !bytes.Equal(entry["actor_id"], encode(self)) {
			return foreign("entry_id")
		}
		return err
	case has(input, "request_id"):
		// Clients can choose request IDs, so one ID may have entries of several actors.
		id, _ := input.Get("request_id")
		filter := emptyObject.With("request_id", id)
		all, err := r.query("audit.count", filter)
		if err != nil {
			return err
		}
		own, err := r.query("audit.count", filter.With("actor_id", text(self)))
		switch {
		case err != nil:
			return err
		case string(own["count"]) == "0":
			return refuse(fault.NotFound, "request_id", "none of your requests has this ID", fix)
		case !bytes.Equal(all["count"], own["count"]) || string(all["complete"]) != "true":
			return foreign("request_id")
		}
	}
	return nil
}
