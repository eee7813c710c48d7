package client

import (
	"context"
	"errors"
	"io"
	"iter"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
)

// Limits of the pause before a feed is opened again. It doubles while that fails.
const (
	minResumePause = 100 * time.Millisecond
	maxResumePause = 5 * time.Second
)

// Message is an item of a feed, or a gap.
type Message[T any] struct {
	Item T
	// Gap replaces Item if some items are no longer available. The feed continues after them.
	Gap *op.Gap
	// Cursor resumes the feed after this message, for example after a restart of the program.
	Cursor op.Cursor
}

// Follow returns an iterator over the items of a feed, such as events.Stream. If a node or a connection fails, it
// continues on another node, and neither loses nor repeats an item. It stops with an error if the feed cannot be opened
// at first, if access ends, or if ctx ends.
func Follow[In, T any](ctx context.Context, r op.Runner, feed op.Feed[In, T], in In) iter.Seq2[Message[T], error] {
	return func(yield func(Message[T], error) bool) {
		input, err := parsed(in)
		if err != nil {
			yield(Message[T]{}, err)
			return
		}
		for raw, err := range resuming(ctx, r, feed.Operation, input) {
			m := Message[T]{Cursor: raw.Cursor}
			switch {
			case err != nil:
			case raw.Kind == op.MessageItem:
				err = op.Unmarshal(raw.Data, &m.Item)
			case raw.Kind == op.MessageGap:
				err = op.Unmarshal(raw.Data, &m.Gap)
			default:
				continue
			}
			if !yield(m, err) || err != nil {
				return
			}
		}
	}
}

// resuming returns the messages of a feed over as many connections as it takes.
func resuming(ctx context.Context, r op.Runner, o *op.Operation, input canon.Value) iter.Seq2[op.Message, error] {
	return func(yield func(op.Message, error) bool) {
		for pause := time.Duration(0); ; pause = min(2*pause, maxResumePause) {
			reply, err := r.Run(ctx, &op.Call{Op: o.Name, Operation: o, Input: input.Append(nil)})
			opened := err == nil
			if opened {
				pause = minResumePause
				err = readFeed(ctx, reply.Feed, func(m op.Message) bool {
					if m.Cursor != "" {
						input = input.With("cursor", canon.Value{Kind: canon.String, Text: string(m.Cursor)})
					}
					return yield(m, nil)
				})
			}
			if err == nil {
				return
			}
			if ctx.Err() == nil && (pause == 0 || !resumable(err, opened)) {
				yield(op.Message{}, err)
				return
			}
			if !sleep.For(ctx, pause/2+rand.N(pause/2+1)) {
				yield(op.Message{}, ctx.Err())
				return
			}
		}
	}
}

// readFeed passes messages to yield and closes the feed. It returns nil if the feed is complete or yield returns false.
func readFeed(ctx context.Context, feed op.FeedReader, yield func(op.Message) bool) error {
	if feed == nil {
		return fault.New(fault.Internal, "the reply has no stream")
	}
	defer func() { _ = feed.Close() }() // nothing was written
	for {
		messages, err := feed.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, m := range messages {
			if !yield(m) {
				return nil
			}
		}
	}
}

// resumable reports whether to open a feed again after an error. A token that ended an open feed gets one more attempt,
// because the runner may have renewed it.
func resumable(err error, opened bool) bool {
	if f, ok := fault.Of(err); ok {
		return isRetryable(f) || opened && f.Status() == http.StatusUnauthorized
	}
	return opened || errors.Is(err, context.DeadlineExceeded)
}
