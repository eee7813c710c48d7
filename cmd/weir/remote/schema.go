package remote

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/nodeschema"
	"github.com/weir-store/weir/cmd/weir/output"
)

// Schema returns the OpenAPI document of the node, which it requests only once. It is large, so commands need it only
// for a field that this program does not know. If the request fails, Schema prints a warning and returns nil.
func (t *Target) Schema(c *cobra.Command) *nodeschema.Document {
	if t.askedForSchema {
		return t.schema
	}

	t.askedForSchema = true
	var err error
	if t.schema, err = t.fetchSchema(c.Context()); err != nil {
		c.PrintErrln("warning: failed to ask the node for its fields:", output.Clean(err.Error()))
	}
	return t.schema
}

// fetchSchema does not read the token, which can come from a pipe that has it only once.
func (t *Target) fetchSchema(ctx context.Context) (*nodeschema.Document, error) {
	e, err := t.address()
	if err != nil {
		return nil, err
	}

	runner, err := t.Dial(Endpoint{Servers: e.Servers, CAFile: t.recall(e).CAFile})
	if err != nil {
		return nil, err
	}

	node, ok := runner.(interface {
		OpenAPI(ctx context.Context) ([]byte, error)
	})
	if !ok { // a store in this process has the fields of this program
		return &nodeschema.Document{}, nil
	}

	ctx, cancel := t.Context(ctx)
	defer cancel()
	raw, err := node.OpenAPI(ctx)
	if err != nil {
		return nil, err
	}
	return nodeschema.Parse(raw)
}
