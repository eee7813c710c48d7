package client

import (
	"context"
	"encoding/json"
	"log/slog"

	"github.com/weir-store/weir/core/op"
)

// WithFindingsHandler returns a client that passes the findings of a call without an output, such as objects.Delete, to
// a function before the call returns. The call has succeeded. Without a handler, slog's default logger gets them.
func (c *Client) WithFindingsHandler(handle func(context.Context, []op.GuardFinding)) *Client {
	d := *c
	d.handleFindings = handle

	return &d
}

// reportFindings passes on the findings that the result of a typed call cannot contain.
func (c *Client) reportFindings(ctx context.Context, call *op.Call, reply *op.Reply) {
	if call.Operation == nil || call.Items != nil {
		return
	}

	var examined op.Examined
	_, isEmpty := call.Operation.Result.(op.Nothing)
	if !isEmpty || json.Unmarshal(reply.Output, &examined) != nil || examined.Findings == nil {
		return
	}

	if c.handleFindings != nil {
		c.handleFindings(ctx, *examined.Findings)
		return
	}

	for _, f := range *examined.Findings {
		slog.WarnContext(ctx, "weir: call has a finding", "code", f.Code, "detail", f.Detail, "fix", f.Fix)
	}
}
