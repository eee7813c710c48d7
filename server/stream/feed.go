package stream

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events/live"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
)

// A feed sends its position after this many rows without a message, and with one of this many
// heartbeats, so that a client that resumes does not have them read again.
const (
	rowsPerPosition       = 10_000
	heartbeatsPerPosition = 4
)

// A feed that runs queries rests for a multiple of the time of each read, so that a burst is judged in few parts.
const (
	restPerRead = 4
	maxRest     = time.Second
	// queriesTimeout limits one read, since the context of a stream has no deadline.
	queriesTimeout = 30 * time.Second
)

// Cursors protects the positions of one feed on their way to the client and back.
type Cursors interface {
	Seal(v state.View, position string) (op.Cursor, error)
	Open(v state.View, sealed string) (position string, f *fault.Fault)
}

// feed implements op.FeedReader. It has no goroutine, timer or queue: Next reads from the
// state, so a slow client only falls behind.
type feed struct {
	*Stream
	cursors Cursors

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

	// follower is nil for a feed that reads after each revision. While wakeup is set, it belongs to the sleepers.
	follower live.Follower
	wakeup   <-chan struct{}
	// restsUntil is the earliest time of the next read.
	restsUntil time.Time
}

// OpenFeed reads the first part of a feed from the state that has authorized it. The first message is the position, so that a
// client can resume even if it has received no item.
func (m *Monitor) OpenFeed(ctx context.Context, r Request, s op.View, cursors Cursors) (opened op.FeedReader, err error) {
	st := &Stream{Request: r, limit: m.feeds}
	if err := m.add(st); err != nil {
		return nil, err
	}
	defer func() {
		if opened == nil { // also if a read has panicked
			st.Release()
		}
	}()

	f := &feed{Stream: st, cursors: cursors, heartbeat: m.heartbeats.next(), follower: live.Follow(r.Input)}
	v := s
	v.Caller, v.Trace = st.Caller, st.Call.Trace
	if bad := audit.CheckParentTrace(&v, v.Trace.ParentID); bad != nil {
		return nil, bad
	}
	input, _ := st.Call.ParseInput() // it has been decoded
	if cursor, _ := input.Get("cursor"); cursor.Text != "" {
		position, bad := cursors.Open(s.View, cursor.Text)
		if bad != nil {
			return nil, bad
		}
		f.part.Next = op.Cursor(position)
	}

	if live.RunsQueries(r.Input) {
		err = f.readWithQueries(ctx)
	} else {
		err = f.read(s)
	}

	if err != nil {
		return nil, err
	}

	if err := m.config.Trail.Commit(ctx, st.Caller, st.Call, st.Operation, []op.Record{f.startRecord()}); err != nil {
		return nil, err
	}

	f.sleep()

	return f, nil
}

func (f *feed) startRecord() op.Record {
	return op.Record{
		Action: f.Operation.Action, Entity: "operation", TargetType: "operation", TargetID: urn.ID(f.Operation.Name),
		Metadata: []fault.Member{{Name: Fact, Value: "start"}},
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

		select {
		case <-f.nextRound():
			if err := f.catchUp(ctx); err != nil {
				f.end(err)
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

// nextRound returns a channel that is closed after the read round at which the feed must look for a part.
func (f *feed) nextRound() <-chan struct{} {
	if f.wakeup != nil && f.heartbeats < heartbeatsPerPosition {
		return f.wakeup
	}

	round := f.monitor.rounds.next()
	if f.behind() {
		f.monitor.requestRound()
	}

	return round
}

// sleep leaves it to the monitor to pass the changes that do not concern the feed, if it has a follower for that.
func (f *feed) sleep() {
	if f.follower == nil || f.part.Last {
		return
	}

	f.wakeup = f.monitor.sleepers.add(f.follower)
	if f.behind() { // the round for that revision can be over
		f.monitor.requestRound()
	}
}

// wake takes the follower back.
func (f *feed) wake() {
	if f.wakeup == nil {
		return
	}

	select {
	case <-f.wakeup:
	default:
		f.monitor.sleepers.wake(func(x *sleeper) bool { return x.wakeup == f.wakeup })
	}

	f.wakeup = nil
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
	return f.part.More || f.revision != f.monitor.config.Store.Published() || f.heartbeats >= heartbeatsPerPosition
}

// catchUp reads the next part from the newest state.
func (f *feed) catchUp(ctx context.Context) error {
	f.wake()

	var err error
	switch {
	case !f.behind():
	case live.RunsQueries(f.Input):
		sleep.For(ctx, time.Until(f.restsUntil))
		began := time.Now()
		err = f.readWithQueries(ctx)
		f.restsUntil = time.Now().Add(min(restPerRead*time.Since(began), maxRest))
	default:
		err = f.monitor.config.Store.Newest(ctx, f.read)
	}

	if err == nil {
		f.sleep()
	}

	return err
}

// readWithQueries reads a part in the turn of the tenant. It stops when the feed ends.
func (f *feed) readWithQueries(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	defer context.AfterFunc(f.ended, cancel)()

	return f.monitor.config.Store.Compute(ctx, &f.Request, f.read)
}

// readPart runs the handler of the feed.
func (f *feed) readPart(v op.View) (op.Part, error) {
	f.monitor.config.complete(&v)
	if f.follower != nil {
		return f.follower.Read(&v, f.part.Next)
	}

	return f.Operation.Feed.Read(&v, f.Input, f.part.Next)
}

// read reads the next part. Credentials, permissions and items come from one state, so no
// item that was committed after a revocation is sent.
func (f *feed) read(s op.View) (err error) {
	defer state.Guard(&err)
	v, err := f.authorize(s)
	if err != nil {
		return err
	}

	part, err := f.readPart(v)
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
		if part.Messages[i].Cursor, err = f.cursors.Seal(s.View, string(m.Cursor)); err != nil {
			return err
		}
	}
	if part.Last {
		if f.last, err = f.cursors.Seal(s.View, string(part.Next)); err != nil {
			return err
		}
	}
	f.part, f.revision = part, s.Revision()
	return nil
}

func positionMessage(at op.Cursor) op.Message {
	return op.Message{Kind: op.MessagePosition, Cursor: at, Data: op.JSON("{}")}
}

// Finished reports whether the feed has no messages left except positions, and returns the cursor of its end.
func (f *feed) Finished() (op.Cursor, bool) {
	return f.last, f.part.Last && !slices.ContainsFunc(f.part.Messages, func(m op.Message) bool { return m.Kind != op.MessagePosition })
}

// Close implements op.FeedReader.
func (f *feed) Close() error {
	f.wake()

	if f.monitor.remove(f.Stream) {
		r := f.EndRecord(f.startRecord())
		r.Metadata = append(r.Metadata, fault.Member{Name: "items", Value: f.items})
		f.Audit(r)
	}
	return nil
}
