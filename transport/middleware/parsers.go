package middleware

import (
	"context"
	"runtime"

	"github.com/weir-store/weir/core/fault"
)

// largeBody is the size from which parsing a body can take a millisecond.
const largeBody = 64 << 10

// Parsers bounds the large bodies that are parsed at the same time. Their tenants are not known yet, so they cannot take turns, and
// many of them at once would keep short requests waiting for a core.
type Parsers chan struct{}

// NewParsers returns Parsers for all cores but one.
func NewParsers() Parsers { return make(Parsers, max(runtime.GOMAXPROCS(0)-1, 1)) }

// Run calls parse and returns its fault. For a large body, it first waits for a free parser.
func (p Parsers) Run(ctx context.Context, body []byte, parse func() *fault.Fault) *fault.Fault {
	if len(body) < largeBody {
		return parse()
	}
	select {
	case p <- struct{}{}:
	case <-ctx.Done():
		return fault.New(fault.HandlerTimeout, "the node is busy with other large requests; nothing was changed, try again").Wrap(ctx.Err())
	}
	defer func() { <-p }()
	return parse()
}
