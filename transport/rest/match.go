package rest

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// runMatching runs a call. The log compares one version only, so a call whose If-Match lists
// several versions is repeated with the current one if that is listed. Each repetition has a
// later version, so the loop ends.
func runMatching(ctx context.Context, runner op.Runner, call *op.Call) (*op.Reply, error) {
	reply, err := runner.Run(ctx, call)
	for call.Body == nil && call.Readmit(err) { // the gateway repeats a call with a body itself
		reply, err = runner.Run(ctx, call)
	}
	if f, ok := fault.Of(err); ok && call.IfMatch == wire.Unmatched {
		f.Members = slices.DeleteFunc(f.Members, func(m fault.Member) bool { return m.Name == "expected" })
	}
	return reply, err
}
