package editor

import (
	"context"

	"github.com/weir-store/weir/core/op"
)

// sameView is a runner whose commands depend on the tag of its last query. The version in an input does not show that
// another draft, other redaction rules or a restore have given the number to other data.
type sameView struct {
	runner op.Runner
	read   op.Tag
}

// Run implements op.Runner.
func (s *sameView) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	isQuery := call.Operation.Kind == op.KindQuery
	if !isQuery && !s.read.IsBare() {
		call.Expect(s.read)
	}

	reply, err := s.runner.Run(ctx, call)
	if err == nil && isQuery {
		s.read = reply.Tag()
	}

	return reply, err
}

// version returns the version for the input of a command; 0 if the command gets the tag instead.
func (s *sameView) version() uint64 {
	if !s.read.IsBare() {
		return 0
	}

	return s.read.Version
}
