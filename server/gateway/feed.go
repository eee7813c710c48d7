package gateway

import (
	"context"
	"io"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A feed sends its position after this many rows without a message, and with one of this many
// heartbeats, so that a client that resumes does not have them read again.
const (
	rowsPerPosition       = 10_000
	heartbeatsPerPosition = 4
)

// feed implements op.FeedReader. It has no goroutine, timer or queue: Next reads from the
// state, so a slow client only falls behind.
type feed struct {
	*stream
	monitor *streamMonitor
	states  *stateReader
	queries *queryRunner

	// part is the newest part, with the messages that Next has not returned. It was read
	// from the state of revision.
	part     op.Part
	revision uint64
	// heartbeat is closed when the next heartbeat is due.
	heartbeat           <-chan struct{}
	skipped, heartbeats int
	items               uint64
	// last is the cursor after the last part.
	last op.Cursor
}

// openFeed reads the first part of a feed. The first message is the position, so that a
// client can resume even if it has received no item.
func openFeed(ctx context.Context, monitor *streamMonitor, queries *queryRunner, s *openState, st *stream) (op.FeedReader, error) {
	f := &feed{stream: st, monitor: monitor, states: s.reader, queries: queries, heartbeat: monitor.heartbeats.next()}
	v := s.viewFor(st.caller, st.call.Trace)
	if bad := audit.CheckParentTrace(&v, v.Trace.ParentID); bad != nil {
		return nil, bad
	}
	input, _ := st.call.ParseInput() // it has been decoded
	if cursor, _ := input.Get("cursor"); cursor.Text != "" {
		position, bad := queries.cursors.open(s.view, &st.query, cursor.Text)
		if bad != nil {
			return nil, bad
		}
		f.part.Next = op.Cursor(position)
	}
	if err := f.read(s); err != nil {
		return nil, err
	}
	if err := queries.traces.commit(ctx, st.caller, st.call, st.operation, []op.Record{f.startRecord()}); err != nil {
		return nil, err
	}
	return f, nil
}

func (f *feed) startRecord() op.Record {
	return op.Record{
		Action: f.operation.Action, Entity: "operation", TargetType: "operation", TargetID: urn.ID(f.operation.Name),
		Metadata: []fault.Member{{Name: factStream, Value: "start"}},
	}
}

// Next implements op.FeedReader.
func (f *feed) Next(ctx context.Context) ([]op.Message, error) {
	for f.ended.Err() == nil {
		if len(f.part.Messages) > 0 {
			return f.take(), nil
		}
		if f.part.Last {
			return nil, io.EOF
		}
		round := f.monitor.rounds.next()
		if f.behind() {
			f.monitor.requestRound()
		}
		select {
		case <-round:
			if err := f.catchUp(ctx); err != nil {
				f.end(withoutEngineError(err))
			}
		case <-f.heartbeat:
			f.heartbeat = f.monitor.heartbeats.next()
			f.heartbeats++
			return nil, nil
		case <-f.ended.Done():
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, context.Cause(f.ended)
}

// take returns the waiting messages and counts their items.
func (f *feed) take() (messages []op.Message) {
	messages, f.part.Messages = f.part.Messages, nil
	for _, m := range messages {
		if m.Kind == op.MessageItem {
			f.items++
		}
	}
	return messages
}

// behind reports whether reading a part can result in a message.
func (f *feed) behind() bool {
	return f.part.More || f.revision != f.states.engine.Published() || f.heartbeats >= heartbeatsPerPosition
}

// catchUp reads the next part from the newest state.
func (f *feed) catchUp(ctx context.Context) error {
	if !f.behind() {
		return nil
	}
	s, err := f.states.open(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	return f.read(s)
}

// read reads the next part. Credentials, permissions and items come from one state, so no
// item that was committed after a revocation is sent.
func (f *feed) read(s *openState) (err error) {
	defer state.Guard(&err)
	v, err := f.authorize(s)
	if err != nil {
		return err
	}
	v.AuditIndex, v.Sealer, v.Services = f.queries.index, f.queries.environment, f.queries.environment.services
	part, err := f.operation.Feed.Read(&v, f.in, f.part.Next)
	if err != nil {
		return err
	}
	f.skipped += part.Scanned
	if len(part.Messages) > 0 {
		f.skipped = 0
	}
	switch {
	case f.revision == 0:
		part.Messages = append([]op.Message{positionMessage(part.Start)}, part.Messages...)
	case f.skipped >= rowsPerPosition || f.heartbeats >= heartbeatsPerPosition:
		part.Messages = append(part.Messages, positionMessage(part.Next))
		f.skipped, f.heartbeats = 0, 0
	}
	for i, m := range part.Messages {
		// The query has no filters, so a client may change them when it resumes.
		if part.Messages[i].Cursor, err = f.queries.cursors.seal(s.view, &f.query, string(m.Cursor)); err != nil {
			return err
		}
	}
	if part.Last {
		if f.last, err = f.queries.cursors.seal(s.view, &f.query, string(part.Next)); err != nil {
			return err
		}
	}
	f.part, f.revision = part, s.view.Revision()
	return nil
}

func positionMessage(at op.Cursor) op.Message {
	return op.Message{Kind: op.MessagePosition, Cursor: at, Data: op.JSON("{}")}
}

// Finished reports whether the feed has no messages left except positions, and returns the cursor of its end.
func (f *feed) Finished() (op.Cursor, bool) {
	return f.last, f.part.Last && !slices.ContainsFunc(f.part.Messages, func(m op.Message) bool { return m.Kind != op.MessagePosition })
}

// Ended returns a context that is canceled when the gateway ends the feed.
func (f *feed) Ended() context.Context { return f.ended }

// Close implements op.FeedReader.
func (f *feed) Close() error {
	if f.monitor.remove(f.stream) {
		r := f.endRecord(f.startRecord())
		r.Metadata = append(r.Metadata, fault.Member{Name: "items", Value: f.items})
		f.queries.traces.add(f.caller, f.call, r)
	}
	return nil
}
