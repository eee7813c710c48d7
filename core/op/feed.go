package op

import (
	"context"
	"reflect"
)

// FeedType is the media type of a feed: server-sent events.
const FeedType = "text/event-stream"

// Feed is an operation that streams items as the state changes.
type Feed[In, Out any] struct{ *Operation }

// NewFeed declares a stream of items (Reply.Feed). Its input must have the query parameter cursor. The gateway calls read
// on a confirmed state whenever a revision was published, with the position after the previous part. The position is
// empty at the start of a stream without a cursor.
func NewFeed[In, Out any](set *Set, s Spec[In, Raw], read func(v *View, in In, after Cursor) (Part, error)) Feed[In, Out] {
	s.Result = Raw{ContentType: FeedType}
	o := declare(set, KindStream, &s)
	o.Paged, o.Feed = false, &FeedHandler{
		Item: shapeOf(reflect.TypeFor[Out]()),
		Read: func(v *View, in any, after Cursor) (Part, error) { return read(viewFor(o, v, in), in.(In), after) },
	}
	return Feed[In, Out]{o}
}

// FeedHandler is the handler of a feed without its type parameters.
type FeedHandler struct {
	Item *Shape
	Read func(v *View, in any, after Cursor) (Part, error)
}

// Part is the result of one read of a feed.
type Part struct {
	// Messages have at most MaxPartBytes of data.
	Messages []Message
	// Start is the position before the part, and Next the one after it.
	Start, Next Cursor
	// Scanned counts the rows that were read, with or without a message.
	Scanned int
	// More reports that the same state has a further part, and Last that no state will have one.
	More, Last bool
}

// MaxPartBytes bounds the memory of one feed.
const MaxPartBytes = 256 << 10

// The kinds of messages in a feed.
const (
	MessageItem = ""
	// MessagePosition has only a new cursor.
	MessagePosition = "position"
	// MessageGap reports items that are no longer available.
	MessageGap = "gap"
)

// Message is one message of a feed.
type Message struct {
	Kind string
	// Cursor resumes the feed after this message.
	Cursor Cursor
	Data   JSON
}

// Gap is the data of a MessageGap.
type Gap struct {
	Reason string `json:"reason" doc:"pruned or restored"`
	From   uint64 `json:"from" doc:"the sequence in the audit trail at which the stream continues"`
}

// FeedReader is an open feed. It is not safe for concurrent use.
type FeedReader interface {
	// Next waits for messages. It returns none as a heartbeat, and io.EOF if the feed is complete. Every error is final.
	Next(ctx context.Context) ([]Message, error)
	Close() error
}
