package events

import (
	"fmt"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

const (
	// partEntries is the maximum number of audit entries that a stream reads at once.
	partEntries = 500
	// commitTime is how long after its timestamp an entry is still expected, in microseconds.
	commitTime = 10_000_000
)

// StreamInput selects events, and the position at which their stream starts.
type StreamInput struct {
	Filter
	Cursor op.Cursor `json:"cursor,omitempty" op:"query,max=512" doc:"continue after the message with this id; without it the stream starts at since, or now"`
}

// Stream sends the events that the caller may see as they happen.
var Stream = op.NewFeed[StreamInput, Event](Ops, op.Spec[StreamInput, op.Raw]{
	Name:    "stream",
	Summary: "Follow the events that you may see, as they happen.",
	Doc: "The response consists of server-sent events. Each has an id, with which the stream resumes on any node without a missing or " +
		"repeated event. The stream ends when your credential expires or is revoked, or after the last event up to until.",
	Route:    "GET /v1/events/stream",
	Access:   op.Anyone[StreamInput]("read"),
	Faults:   []fault.Code{fault.ValidationFailed},
	Example:  StreamInput{Filter: Filter{Type: "object.*"}},
	Validate: func(in *StreamInput) *fault.Fault { return in.Validate() },
}, func(v *op.View, in StreamInput, after op.Cursor) (op.Part, error) {
	at, err := in.start(v, after)
	if err != nil {
		return op.Part{}, err
	}
	part, span := op.Part{Start: cursorAt(at)}, audit.After(v.Now, at, partEntries)
	if span.Gap != "" {
		data, err := op.Marshal(op.Gap{Reason: span.Gap, From: span.Next.Sequence + 1})
		part.Next, part.More = cursorAt(span.Next), true
		part.Messages = []op.Message{{Kind: op.MessageGap, Cursor: part.Next, Data: data}}
		return part, err
	}
	size := 0
	for _, entry := range span.Entries {
		next := audit.Position{Incarnation: at.Incarnation, Sequence: entry.Sequence}
		if part.Last = in.endsBefore(entry.Timestamp); part.Last {
			break
		}
		if e, ok := in.Select(v, entry); ok {
			data, err := op.Marshal(e)
			if err != nil {
				return part, err
			}
			if size += len(data); size > op.MaxPartBytes && len(part.Messages) > 0 {
				break
			}
			part.Messages = append(part.Messages, op.Message{Cursor: cursorAt(next), Data: data})
		}
		at = next
		part.Scanned++
	}
	part.Next, part.More = cursorAt(at), at.Sequence < audit.Size(v.Now)
	part.Last = part.Last || !part.More && in.Until != 0 && in.Until < v.Time-commitTime
	return part, nil
})

// start returns the position after which the next part begins.
func (in *StreamInput) start(v *op.View, after op.Cursor) (p audit.Position, err error) {
	if after != "" {
		_, err = fmt.Sscanf(string(after), cursorFormat, &p.Incarnation, &p.Sequence)
		return p, err
	}
	if p = audit.End(v.Now); in.Since != 0 {
		if p.Sequence = audit.Before(v.Now, in.Since); p.Sequence <= audit.Pruned(v.Now) {
			p.Sequence = 0 // pruned entries may be of that time, too
		}
	}
	return p, nil
}

// endsBefore reports whether the timestamp of an entry is after Until.
func (in *StreamInput) endsBefore(timestamp string) bool {
	if in.Until == 0 {
		return false
	}
	at, _ := state.ParseLoggedTime(timestamp) // the trail has only valid ones
	return in.Until < at
}

const cursorFormat = "%d.%d"

func cursorAt(p audit.Position) op.Cursor {
	return op.Cursor(fmt.Sprintf(cursorFormat, p.Incarnation, p.Sequence))
}
