package events

import (
	"fmt"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// partEntries is the number of audit entries or events that a stream reads at once.
	partEntries = 500
	// commitTime is how long after its timestamp an entry is still expected.
	commitTime = 10 * state.Second
	// maxItem is the maximum size of an event in a stream. Released clients cannot read past a line of more than 1 MiB.
	maxItem = 1<<20 - len("data: \r\n")
)

// StreamInput selects events, and the position at which their stream starts.
type StreamInput struct {
	Filter
	Cursor op.Cursor `json:"cursor,omitempty" op:"query,max=512" doc:"continue after the message with this id; without it the stream starts at since, or now"`
	// These two are for clients that keep a list up to date.
	AccessChanges bool `json:"access_changes,omitempty" op:"query,schema=2" doc:"also send the event access.changed, whatever the filters are, when your access may have changed by an event that you do not get"`
	OutsideScope  bool `json:"outside_scope,omitempty" op:"query,schema=2" doc:"with scope_id or through: also send the events that the stream would have without each of them"`
	// Accepted is for clients that list with the same option.
	Accepted bool `json:"accepted,omitempty" op:"query,schema=5" doc:"omit the events that you see only by an offer, and access.changed for offers, unless the call names their scope or organization"`

	AllData bool `json:"all_data,omitempty" op:"query,schema=5" doc:"also send the events about the objects of all owners from now on, without their actors and details; requires the permission data.read"`
	// Lists is served by the package live.
	Lists string `json:"lists,omitempty" op:"query,max=32768,schema=5" doc:"a JSON array with the parameters of up to 100 calls of object.list: send only the event lists.changed, when the first page of some of them may have changed; not with other parameters but cursor"`
}

// OmitsOffers implements op.OfferOmitter.
func (in StreamInput) OmitsOffers() bool { return in.Accepted }

// Stream sends the events that the caller may see as they happen.
var Stream = op.NewFeed[StreamInput, Event](Ops, op.Spec[StreamInput, op.Raw]{
	Name:    "stream",
	Schema:  5,
	Summary: "Follow the events that you may see, as they happen.",
	Doc: "The response consists of server-sent events. Each has an id, with which the stream resumes on any node without a missing or " +
		"repeated event. The stream ends when your credential expires or is revoked, or after the last event up to until. " +
		"With the scope_id of a public scope, each user gets the events of its objects and shares from the opening of " +
		"the stream on, whatever since is. The target_id of a public object does the same for that object, and " +
		"through for its referrers.",
	Route:    "GET /v1/events/stream",
	Access:   op.Anyone("read"),
	Faults:   []fault.Code{fault.ValidationFailed},
	Example:  StreamInput{Filter: Filter{Type: "object.*"}},
	Validate: func(in *StreamInput) *fault.Fault { return in.Validate() },
}, func(v *op.View, in StreamInput, after op.Cursor) (op.Part, error) {
	at, err := in.start(v, after)
	if err != nil {
		return op.Part{}, err
	}
	part, span := op.Part{Start: at.cursor()}, audit.After(v.Now, at.Position, partEntries)
	if span.Gap != "" {
		data, err := op.Marshal(op.Gap{Reason: span.Gap, From: span.Next.Sequence + 1})
		part.Next, part.More = streamPosition{Position: span.Next, opened: min(at.opened, span.Next.Sequence+1)}.cursor(), true
		part.Messages = []op.Message{{Kind: op.MessageGap, Cursor: part.Next, Data: data}}
		return part, err
	}
	if at, err = in.fill(v, &part, at, span.Entries); err != nil {
		return part, err
	}
	part.Next, part.More = at.cursor(), at.Sequence < audit.Size(v.Now)
	part.Last = part.Last || !part.More && in.Until != 0 && in.Until < v.Time-commitTime
	return part, nil
})

// Validate is Filter.Validate, except that OutsideScope lets a stream have both a scope and targets.
func (in *StreamInput) Validate() *fault.Fault {
	if in.Lists != "" && *in != (StreamInput{Lists: in.Lists, Cursor: in.Cursor}) {
		return invalidParameter("lists", "selects the events by itself; omit the other parameters, or open a second stream")
	}

	if invalid := in.checkAllData(); invalid != nil {
		return invalid
	}

	f := in.Filter
	if in.OutsideScope {
		f.ScopeID = ""
	}

	return f.Validate()
}

// fill adds the events of the entries after a position to a part, as far as they fit. It returns the next position.
func (in *StreamInput) fill(v *op.View, part *op.Part, at streamPosition, entries []*chain.Entry) (streamPosition, error) {
	size := 0
	for _, entry := range entries {
		if part.Last = in.endsBefore(entry.Timestamp); part.Last || part.Scanned >= partEntries {
			break
		}
		all := All(v.Now, entry)
		if len(all) == 0 && in.AccessChanges {
			all = answerOf(entry)
		}

		for _, e := range all {
			shown, ok := in.show(v, at, e)
			if !ok {
				continue
			}
			data, err := encodeItem(shown)
			if err != nil {
				return at, err
			}
			size += len(data)
			if size > op.MaxPartBytes && len(part.Messages) > 0 {
				return at, nil
			}
			at.number = e.Number
			if e.Number == 0 {
				at.Sequence = entry.Sequence
			}
			part.Messages = append(part.Messages, op.Message{Cursor: at.cursor(), Data: data})
		}
		at.Sequence, at.number = entry.Sequence, 0
		part.Scanned += max(len(all), 1)
	}
	return at, nil
}

// show returns an event as the caller sees it, if the stream sends it after a position.
func (in *StreamInput) show(v *op.View, at streamPosition, e *Event) (Event, bool) {
	switch {
	case at.covers(e):
		return Event{}, false
	case e.Type != "" && in.selects(v, e):
		return Show(v, e), true
	case e.Sequence < at.opened:
		return Event{}, false
	case in.AccessChanges && ((changesAccess(v, e, in.ScopeID) && !in.omitsNotice(v, e)) || in.changesTargets(v, e)):
		return accessNotice(v, e), true
	case in.AllData:
		return in.showAllData(v, e)
	case in.ScopeID == "" && in.Through == "":
		return in.showPublicObject(v, e)
	}

	if shown, ok := in.showPublicly(v, e); ok || in.Through == "" {
		return shown, ok
	}

	return in.showInherited(v, e)
}

// selects is Filter.Selects with the events that OutsideScope adds.
func (in *StreamInput) selects(v *op.View, e *Event) bool {
	if !in.OutsideScope {
		return in.Selects(v, e)
	}

	selectsWith := func(scope urn.ID, through string) bool {
		f := in.Filter
		f.ScopeID = scope
		f.Through = through

		return f.Selects(v, e)
	}

	return (in.ScopeID != "" && selectsWith(in.ScopeID, "")) || (in.Through != "" && selectsWith("", in.Through)) ||
		selectsWith("", "")
}

// encodeItem returns an event as JSON, without its data if that is too large for a stream.
func encodeItem(e Event) (op.JSON, error) {
	item, err := op.Marshal(e)
	if len(item) <= maxItem {
		return item, err
	}
	e.Data, e.DataOmitted = nil, true
	return op.Marshal(e)
}

// start returns the position after which the next part begins.
func (in *StreamInput) start(v *op.View, after op.Cursor) (p streamPosition, err error) {
	p.Position = audit.End(v.Now)
	if in.Since != 0 { // also without a scope, since the filters can change when the stream resumes
		p.opened = p.Sequence + 1
	}

	if after != "" {
		err = p.parse(after)
		return p, err
	}

	if in.Since != 0 {
		if p.Sequence = audit.Before(v.Now, in.Since); p.Sequence <= audit.Pruned(v.Now) {
			p.Sequence = 0 // pruned entries may be of that time, too
		}
	}

	return p, nil
}

// Passed returns the last entry that a stream has read completely, given the position after one of its parts.
func Passed(after op.Cursor) audit.Position {
	var p streamPosition
	_ = p.parse(after) // the stream has made it

	return p.Position
}

// Advance returns the position of a stream that has no events up to an entry, given an earlier one, which may be empty.
func Advance(after op.Cursor, to audit.Position) op.Cursor {
	var p streamPosition
	_ = p.parse(after)

	return streamPosition{Position: to, opened: p.opened}.cursor()
}

// endsBefore reports whether the timestamp of an entry is after Until.
func (in *StreamInput) endsBefore(timestamp string) bool {
	if in.Until == 0 {
		return false
	}
	at, _ := state.ParseLoggedTime(timestamp) // the trail has only valid ones
	return in.Until < at
}

// Earlier releases ignore the last number of fullCursorFormat.
const (
	cursorFormat     = "%d.%d"
	fullCursorFormat = "%d.%d.%d.%d"
)

// streamPosition is the last entry that a stream has read completely. If number is not 0, it has also read the events of
// the next entry up to that one.
type streamPosition struct {
	audit.Position
	number uint64
	// opened is the first entry after the opening of a stream that starts in the past; 0 for other streams.
	opened uint64
}

// covers reports whether an event of the next entry was read already.
func (p streamPosition) covers(e *Event) bool { return p.number > 0 && e.Number <= p.number }

// parse sets the members that a cursor has.
func (p *streamPosition) parse(cursor op.Cursor) (err error) {
	text := string(cursor)
	switch strings.Count(text, ".") {
	case 1:
		text += ".0"
	case 3:
		_, err = fmt.Sscanf(text, fullCursorFormat, &p.Incarnation, &p.Sequence, &p.number, &p.opened)
		return err
	}

	_, err = fmt.Sscanf(text, cursorFormat+".%d", &p.Incarnation, &p.Sequence, &p.number)

	return err
}

func (p streamPosition) cursor() op.Cursor {
	if p.opened != 0 {
		return op.Cursor(fmt.Sprintf(fullCursorFormat, p.Incarnation, p.Sequence, p.number, p.opened))
	}
	return op.Cursor(urn.ID(fmt.Sprintf(cursorFormat, p.Incarnation, p.Sequence)).WithNumber(p.number))
}
