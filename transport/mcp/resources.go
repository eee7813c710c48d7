package mcp

import (
	"context"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/transport/wire"
)

// resource is the beginning of a list, or the health of the node if it has no operation.
type resource struct {
	sdk.Resource
	operation string
	input     canon.Value
	// members lists the members that the resource shows of each item.
	members []string
}

// resourceItems is the length of a resource. maxPages limits the search for them, since pages can be short.
const (
	resourceItems = 50
	maxPages      = 10
)

func resources() []*resource {
	describe := func(uri, name, description string) sdk.Resource {
		return sdk.Resource{URI: uri, Name: name, Description: description, MIMEType: wire.JSONType}
	}
	return []*resource{
		{
			describe("weir://principals", "principals", "The first 50 principals that you can see."),
			"principal.list", emptyObject,
			[]string{"id", "kind", "display_name", "lifecycle", "created_at", "org_id"},
		},
		{Resource: describe("weir://health", "health", "Whether the node that answers is ready for requests.")},
		{
			describe("weir://audit/recent", "recent_audit", "The 50 newest audit entries that you can see, newest first."),
			"audit.entries", emptyObject.With("order", text("-sequence")),
			[]string{"sequence", "timestamp", "action", "operation", "outcome", "actor_id", "target_id", "request_id"},
		},
	}
}

func (res *resource) usable(r *request) bool {
	o, err := r.lookup(res.operation)
	return res.operation == "" || err == nil && r.available(o)
}

func (res *resource) read(ctx context.Context, _ *sdk.ReadResourceRequest) (*sdk.ReadResourceResult, error) {
	r := requestOf(ctx)
	out, err := res.content(r)
	if err != nil {
		return nil, rpcError(r.fault(err))
	}
	return &sdk.ReadResourceResult{Contents: []*sdk.ResourceContents{{Text: string(fit(out))}}}, nil
}

func (res *resource) content(r *request) (object, error) {
	if res.operation == "" {
		return healthCheck(r, invocation{})
	}
	items, input := []object{}, res.input
	for range maxPages {
		out, err := r.query(res.operation, input.With("limit", number(resourceItems-len(items))))
		if err != nil {
			return nil, err
		}
		items = append(items, decoded[[]object](out["items"])...)
		cursor := decoded[string](out["next_cursor"])
		if cursor == "" || len(items) >= resourceItems {
			break
		}
		input = input.With("cursor", text(cursor))
	}
	for i, item := range items {
		items[i] = item.only(res.members...)
	}
	return object{"items": encode(items)}, nil
}
