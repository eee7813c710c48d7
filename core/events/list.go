package events

import (
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// maxPageData is the size of event data at which a page ends, in bytes.
const maxPageData = 1 << 20

// ListInput selects and sorts events.
type ListInput struct {
	Filter
	Order string `json:"order,omitempty" op:"query,enum=sequence|-sequence|timestamp|-timestamp" doc:"sort order, by default oldest first; sequence and timestamp sort the same way"`
	op.Paging
}

// List returns the events that the caller may see.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Event]]{
	Name:    "list",
	Summary: "List the events that you may see.",
	Doc: "You see the events of the records that you have access to now, and with the permission audit.read all events. If an object was " +
		"deleted or is not shared any more, you see the events from the time when you could read it, as long as you remain a member of the " +
		"scope. A page reads at most 2,000 audit entries, so it can be empty although there are more events.",
	Route:    "GET /v1/events",
	Access:   op.Anyone[ListInput]("list"),
	Faults:   []fault.Code{fault.InvalidCursor, fault.ValidationFailed},
	Example:  ListInput{Filter: Filter{Type: "object.*"}},
	Result:   op.NewPage([]Event{Example}, ""),
	Validate: func(in *ListInput) *fault.Fault { return in.Validate() },
}, func(v *op.View, in ListInput) (op.Page[Event], error) {
	after, f := audit.ParseCursor(in.Cursor)
	if f != nil {
		return op.Page[Event]{}, f
	}
	var items []Event
	size, full := 0, false
	filter, terms := in.search(v)
	done, more := audit.Search(v, filter, terms, after, strings.HasPrefix(in.Order, "-"), func(entry *chain.Entry) bool {
		e, ok := in.Select(v, entry)
		// A full page reads on to the next event, so that the last page has no cursor.
		if full = ok && (len(items) == in.Size() || size >= maxPageData); full {
			return false
		}
		if after = entry.Sequence; ok {
			items = append(items, e)
		}
		if e.Data != nil {
			size += len(*e.Data)
		}
		return true
	})
	if !more {
		return op.NewPage(items, ""), nil
	}
	if full {
		done = after
	}
	return op.NewPage(items, op.Cursor(strconv.FormatUint(done, 10))), nil
})
