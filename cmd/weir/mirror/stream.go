package mirror

import (
	"context"
	"time"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// maxBatch is the number of messages in one transaction. A mirror that is further behind leaves them in the node.
	maxBatch = 2000
	// batchDelay is the time for which the first message of a batch waits for others.
	batchDelay = 50 * time.Millisecond
)

// stream is an open stream of events. Unlike client.Follow, it returns positions without an event, and ends with its
// connection: the mirror must check which cluster it reaches next.
type stream struct {
	messages chan op.Message
	// err is set before messages is closed.
	err  error
	stop context.CancelFunc
}

// openStream returns the events that can change a list after a position, or from now on if that is empty. For other
// events that change the caller's access, the node sends access.changed.
func (s *source) openStream(ctx context.Context, after op.Cursor) (*stream, error) {
	in := events.StreamInput{Cursor: after, AccessChanges: true, Accepted: true, AllData: s.origin.allData}
	in.Type = "object.*,contract.*"
	if !s.origin.allData {
		in.Type += ",projection.*,tuple.*"
	}

	input, err := op.Marshal(in)
	if err != nil {
		return nil, err
	}

	reply, err := s.Run(ctx, &op.Call{Op: events.Stream.Name, Operation: events.Stream.Operation, Input: input})
	if err != nil {
		return nil, err
	}

	ctx, stop := context.WithCancel(ctx)
	opened := &stream{messages: make(chan op.Message, maxBatch), stop: stop}
	go func() {
		defer close(opened.messages)
		opened.err = &failure.CallError{Err: opened.receive(ctx, reply.Feed)}
	}()

	return opened, nil
}

func (s *stream) receive(ctx context.Context, feed op.FeedReader) error {
	defer func() { _ = feed.Close() }() // nothing was written

	for {
		messages, err := feed.Next(ctx)
		if err != nil {
			return err
		}

		for _, m := range messages {
			select {
			case s.messages <- m:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}

// next returns the messages that have arrived. If there are none, it waits for them until a time.
func (s *stream) next(ctx context.Context, until time.Time) ([]op.Message, error) {
	var batch []op.Message
	if wait := time.Until(until); wait > 0 && len(s.messages) == 0 {
		select {
		case m, open := <-s.messages:
			if !open {
				return nil, s.err
			}

			batch = append(batch, m)
			sleep.For(ctx, batchDelay)
		case <-time.After(wait):
		}
	}

	for len(batch) < maxBatch {
		select {
		case m, open := <-s.messages:
			if open {
				batch = append(batch, m)
				continue
			}

			if len(batch) == 0 {
				return nil, s.err
			}
		default:
		}

		break
	}

	return batch, nil
}
