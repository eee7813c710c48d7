package live

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
)

// ListsChanged is the type of the only event that a stream with lists has.
const ListsChanged = "lists.changed"

// Changed is the data of that event.
type Changed struct {
	// Lists are positions in the parameter, from 0.
	Lists []int `json:"lists"`
}

// skipWork limits the work of the filters of one stream in Skip, which delays all other streams. It is about 1 ms.
const skipWork = 1 << 20

// watch follows a stream with lists.
type watch struct {
	input string
	// lists is nil until the first part.
	lists    []*list
	position audit.Position
	more     bool
}

// Read implements Follower.
func (w *watch) Read(v *op.View, after op.Cursor) (part op.Part, err error) {
	r := &reading{v: v}
	if w.lists == nil {
		err = w.open(r, after != "")
	} else {
		w.advance(r)
	}

	// The part counts no rows, since their number would decide when a position is sent.
	part.Next = events.Advance("", w.position)
	part.Start = part.Next
	part.More = w.more

	var changed Changed
	for i, l := range w.lists {
		if l.changed {
			changed.Lists = append(changed.Lists, i)
			l.changed = false
		}
	}

	if err != nil || changed.Lists == nil {
		return part, err
	}

	data, err := notice(v, changed)
	part.Messages = []op.Message{{Cursor: part.Next, Data: data}}

	return part, err
}

// open starts at the newest entry. A stream that resumes reports all lists: it could otherwise test any filter on
// content that the caller can no longer read.
func (w *watch) open(r *reading, resumes bool) (err error) {
	if w.lists, err = parseLists(r.v, w.input); err != nil {
		return err
	}

	w.position = audit.End(r.v.Now)
	for _, l := range w.lists {
		l.load(r, r.v)
		l.changed = resumes
	}

	return nil
}

// advance judges the next entries.
func (w *watch) advance(r *reading) {
	b := ReadBatch(r.v, w.position)
	w.position = b.Next
	w.more = b.More

	for _, l := range w.lists {
		if b.gap {
			l.restart(r)
		} else {
			l.follow(r, b.changes)
		}
	}
}

// Summary implements Follower.
func (w *watch) Summary() (Summary, bool) {
	s := Summary{Position: w.position}
	for _, l := range w.lists {
		l.summarize(&s)
	}

	return s, !w.more
}

// SkipTo implements Follower.
func (w *watch) SkipTo(p audit.Position) { w.position = p }

// Skip implements Follower.
func (w *watch) Skip(b *Batch) bool {
	work := skipWork

	return b.skip(&w.position, func(c *change) bool {
		return slices.ContainsFunc(w.lists, func(l *list) bool { return l.mayConcern(c, &work) })
	})
}

// notice returns the event for some changed lists. It has nothing of the entries that have caused it, which the caller
// may not see.
func notice(v *op.View, changed Changed) (op.JSON, error) {
	data, err := op.Marshal(changed)
	if err != nil {
		return nil, err
	}

	return op.Marshal(events.Event{
		Type: ListsChanged, Time: v.Time, Revision: v.Revision(),
		TargetType: op.EntityPrincipal, TargetID: v.Caller.ID, Data: &data,
	})
}
