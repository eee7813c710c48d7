package events

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// A page ends after this size of event data in bytes, or after this number of examined events.
const (
	maxPageData   = 1 << 20
	maxPageEvents = 2000
)

// ListInput selects and sorts events.
type ListInput struct {
	Filter
	Order string `json:"order,omitempty" op:"query,enum=sequence|-sequence|timestamp|-timestamp" doc:"sort order, by default oldest first; sequence and timestamp sort the same way"`
	op.Paging
}

// List returns the events that the caller may see.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Event]]{
	Name:    "list",
	Schema:  4,
	Summary: "List the events that you may see.",
	Doc: "You see the events of the records that you have access to now, and with the permission audit.read all events. If an object was " +
		"deleted or is not shared any more, you see the events from the time when you could read it, as long as you remain a member of the " +
		"scope. A page reads at most 2,000 audit entries, so it can be empty although there are more events.",
	Route:    "GET /v1/events",
	Access:   op.Anyone("list"),
	Faults:   []fault.Code{fault.InvalidCursor, fault.ValidationFailed},
	Example:  ListInput{Filter: Filter{Type: "object.*"}},
	Result:   op.NewPage([]Event{Example}, ""),
	Validate: func(in *ListInput) *fault.Fault { return in.Validate() },
}, func(v *op.View, in ListInput) (op.Page[Event], error) {
	at, f := parsePosition(in.Cursor)
	if f != nil {
		return op.Page[Event]{}, f
	}
	p := &page{v: v, in: &in, at: at, descending: strings.HasPrefix(in.Order, "-")}
	filter, terms := in.search(v)
	done, more := audit.Search(v, filter, terms, p.searchAfter(), p.descending, p.add)
	if !p.full {
		p.at = position{sequence: done}
	}

	var next op.Cursor
	if more {
		next = p.at.cursor()
	}

	out := op.NewPage(p.items, next)
	if in.Through != "" {
		out.Warning = grants.ThroughWarning(v.Now, "")
	}

	return out, nil
})

// position is the last entry that a list has read. If number is not 0, it has read only the events up to that one.
type position struct{ sequence, number uint64 }

func (p position) cursor() op.Cursor {
	return op.Cursor(urn.ID(strconv.FormatUint(p.sequence, 10)).WithNumber(p.number))
}

func parsePosition(cursor string) (position, *fault.Fault) {
	digits, number := urn.ID(cursor).CutNumber()
	sequence, f := audit.ParseCursor(string(digits))
	if sequence == 0 && number > 0 {
		_, f = audit.ParseCursor(cursor) // refuses it
	}
	return position{sequence, number}, f
}

// page collects the events of one page.
type page struct {
	v          *op.View
	in         *ListInput
	descending bool
	at         position
	items      []Event
	// size is the size of the data of the items, and examined the number of events of other targets than the filter's.
	size, examined int
	full           bool
}

// searchAfter returns the last entry that has no events left.
func (p *page) searchAfter() uint64 {
	switch {
	case p.at.number == 0:
		return p.at.sequence
	case p.descending:
		return p.at.sequence + 1
	}
	return p.at.sequence - 1
}

// add adds the events of an entry, and reports whether the page continues.
func (p *page) add(entry *chain.Entry) bool {
	all := All(p.v.Now, entry)
	if p.descending {
		slices.Reverse(all)
	}
	if entry.Sequence == p.at.sequence {
		all = all[1+slices.IndexFunc(all, func(e *Event) bool { return e.Number == p.at.number }):]
	}
	for _, e := range all {
		if p.in.TargetID == "" || e.TargetID != p.in.TargetID { // the end of the page must not reveal the events of an invisible target
			p.examined++
		}
		selected := p.in.Selects(p.v, e)
		// A full page reads on to the next event, so that the last page has no cursor.
		if p.full = selected && (len(p.items) == p.in.Size() || p.size >= maxPageData); p.full {
			return false
		}
		p.at = position{e.Sequence, e.Number}
		if selected {
			shown := Show(p.v, e)
			p.items = append(p.items, shown)
			if shown.Data != nil {
				p.size += len(*shown.Data)
			}
		}
	}
	return p.examined < maxPageEvents
}
