// Package live decides which open event streams a change concerns, so that the others need not wake. It also serves the
// streams with the parameter lists, which report when the answer of a list may have changed.
package live

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
)

// Follower is the state of one open event stream. It is not safe for concurrent use.
type Follower interface {
	// Read is op.FeedHandler.Read. It continues after the entries that Skip has passed.
	Read(v *op.View, after op.Cursor) (op.Part, error)
	// Summary returns the summary after a part. ok is false if the next entries cannot be skipped.
	Summary() (_ Summary, ok bool)
	// Skip passes the entries of a batch, unless one of them may concern the stream. The batch must not begin after
	// its position. Skip makes no access decision, so the caller of the stream must not learn its result.
	Skip(b *Batch) (skipped bool)
	// SkipTo passes the entries that its summary has passed.
	SkipTo(p audit.Position)
}

// Follow returns the follower for the input of a feed; nil unless that is an event stream.
func Follow(input any) Follower {
	in, ok := input.(events.StreamInput)
	switch {
	case !ok:
		return nil
	case in.Lists != "":
		return &watch{input: in.Lists}
	}

	return &subscriber{in: in}
}

// RunsQueries reports whether Read can run queries for the input of a feed.
func RunsQueries(input any) bool {
	in, ok := input.(events.StreamInput)

	return ok && in.Lists != ""
}
