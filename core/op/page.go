package op

import (
	"bytes"
	"encoding/json"
	"iter"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// Cursor is the position after a page of a list. Handlers use a key of their own; callers receive
// it as a signed token. It is empty before the first page and after the last.
type Cursor string

// MarshalJSON encodes an empty cursor as null.
func (c Cursor) MarshalJSON() ([]byte, error) {
	if c == "" {
		return []byte("null"), nil
	}
	return json.Marshal(string(c))
}

// Page is one page of a list.
type Page[T any] struct {
	Items []T `json:"items" doc:"the items of this page"`
	// Included precedes NextCursor, which the HTTP server finds as the last member of that name.
	Included   *map[urn.ID]T `json:"included,omitempty" op:"included,show=id|type|origin.redacted?|origin.outdated?|referrers.*|data.*" doc:"with expand: the objects that the items refer to, by their IDs"`
	NextCursor Cursor        `json:"next_cursor" doc:"pass it as cursor to get the next page; null on the last page"`
	HasMore    bool          `json:"has_more" doc:"whether there may be more items; a page with more can still be shorter than the limit"`
	Total      *int64        `json:"total,omitempty" doc:"the number of items in the whole list; present only with count=exact"`
	// OffersOmitted is set by Operation.Answer.
	OffersOmitted bool   `json:"offers_omitted,omitempty" doc:"true if items that are only offered to you, or to an agent's user, were left out"`
	Warning       string `json:"warning,omitempty" doc:"a likely mistake in the filter, with its fix"`
	// Denied exists only for items that implement AllDataLister.
	Denied uint64 `json:"denied,omitempty" op:"ofdata" doc:"with all_data: the number of objects that this page leaves out, because a rule denies you to read them"`
	// Findings exists for the same items. It is a pointer, so that programs can compare pages.
	Findings *[]GuardFinding `json:"findings,omitempty" op:"ofdata" doc:"the likely mistakes in the query; absent if there are none"`
}

// Counted returns the page with the length of the whole list.
func (p Page[T]) Counted(total int64) any {
	p.Total = &total
	return p
}

// IsCounted reports whether the page has the length of the whole list.
func (p Page[T]) IsCounted() bool { return p.Total != nil }

// Length returns the number of items on the page and the cursor of the next page.
func (p Page[T]) Length() (items int, next Cursor) { return len(p.Items), p.NextCursor }

// appenders returns the items if they encode themselves, and the page without them. whole is the output, which may only embed the page.
func (p Page[T]) appenders(whole any) (items []JSONAppender, rest Page[Nothing]) {
	_, exact := whole.(Page[T])
	if _, fast := any((*T)(nil)).(JSONAppender); exact && fast && p.Included == nil {
		for i := range p.Items {
			items = append(items, any(&p.Items[i]).(JSONAppender))
		}
	}

	return items, Page[Nothing]{
		[]Nothing{}, nil, p.NextCursor, p.HasMore, p.Total, p.OffersOmitted, p.Warning, p.Denied, p.Findings,
	}
}

// marshalPage encodes a page whose items encode themselves.
func marshalPage(items []JSONAppender, rest Page[Nothing]) (JSON, error) {
	const begin, itemSize = `{"items":[`, 1 << 10
	b := append(make([]byte, 0, len(items)*itemSize), begin...)
	for _, item := range items {
		b = append(item.AppendJSON(b), ',')
	}
	end, err := Marshal(rest)
	return append(b[:len(b)-1], bytes.TrimPrefix(end, []byte(begin))...), err
}

// NewPage returns a page. next is empty for the last page.
func NewPage[T any](items []T, next Cursor) Page[T] {
	if items == nil {
		items = []T{}
	}
	return Page[T]{Items: items, NextCursor: next, HasMore: next != ""}
}

// Paging contains the paging parameters of lists; inputs embed it.
type Paging struct {
	Limit  int    `json:"limit,omitempty" op:"query,min=1" doc:"items per page: 1 to 200, default 50; larger values count as 200"`
	Cursor string `json:"cursor,omitempty" op:"query,blank" doc:"next_cursor of the previous page"`
}

// Limits of Paging.Limit.
const (
	DefaultLimit = 50
	MaxLimit     = 200
)

// Size returns the maximum number of items on the page.
func (p Paging) Size() int {
	if p.Limit == 0 {
		return DefaultLimit
	}
	return min(p.Limit, MaxLimit)
}

// ListedIDs returns the IDs in a text with commas that follow a cursor, which may be empty, sorted and without duplicates.
func ListedIDs(text string, after urn.ID, reverse bool) (ids []urn.ID) {
	for part := range strings.SplitSeq(text, ",") {
		id := urn.ID(strings.TrimSpace(part))
		if id != "" && (after == "" || id != after && (id < after) == reverse) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	if reverse {
		slices.Reverse(ids)
	}
	return slices.Compact(ids)
}

// CheckCursor returns a fault unless the cursor is empty or an id with one of the prefixes. Most
// lists declare Spec.Cursor instead.
func (p Paging) CheckCursor(prefixes ...string) *fault.Fault {
	if p.Cursor == "" || urn.IsValid(urn.ID(p.Cursor), prefixes...) {
		return nil
	}
	return ForeignCursor()
}

// ForeignCursor returns the fault for a cursor that the list did not return.
func ForeignCursor() *fault.Fault {
	return fault.New(fault.InvalidCursor, "the cursor does not belong to this list; start again without a cursor")
}

// paged is an input that embeds Paging.
type paged interface {
	CheckCursor(prefixes ...string) *fault.Fault
}

// declareCursor checks the declaration of Spec.Cursor, and adds its fault.
func declareCursor(o *Operation) {
	if len(o.spec.Cursor) == 0 {
		return
	}
	if _, ok := o.Example.(paged); !ok {
		panic("op: " + o.Name + " declares a cursor, but its input does not embed Paging")
	}
	if !slices.Contains(o.Faults, fault.InvalidCursor) {
		o.Faults = append(slices.Clip(o.Faults), fault.InvalidCursor)
	}
}

// Signed returns the page with its cursor replaced by the result of sign.
func (p Page[T]) Signed(sign func(Cursor) Cursor) any {
	if p.NextCursor != "" {
		p.NextCursor = sign(p.NextCursor)
	}
	return p
}

// PageScan is the maximum number of rows that one page of a list covers. A page that needs more is
// shorter and has a cursor.
const PageScan = 1000

// PageOf returns a page of rows that are ordered by their field ID, which becomes the cursor. show
// converts a row or skips it.
func PageOf[R, T any](rows iter.Seq[*R], p Paging, show func(*R) (T, bool)) Page[T] {
	id := idField(reflect.TypeFor[R]())
	return PageBy(rows, p, show, func(row *R) Cursor { return Cursor(reflect.ValueOf(row).Elem().FieldByIndex(id).String()) })
}

func idField(row reflect.Type) []int {
	f, ok := row.FieldByName("ID")
	if !ok || f.Type.Kind() != reflect.String {
		panic("op: " + row.String() + " has no ID; use PageBy")
	}
	return f.Index
}

// PageBy is PageOf for rows in any order; cursor returns the position after a row.
func PageBy[R, T any](rows iter.Seq[R], p Paging, show func(R) (T, bool), cursor func(R) Cursor) Page[T] {
	page := PageBuilder[T]{Paging: p}
	for row := range rows {
		item, ok := show(row)
		if !page.Add(item, ok, cursor(row)) {
			break
		}
	}
	return page.Page()
}

// PageBuilder builds a page from the rows of several scans. It needs one row beyond a full page, so that the last page has no cursor.
type PageBuilder[T any] struct {
	Paging Paging
	items  []T
	read   int
	next   Cursor
	full   bool
}

// Add counts a row, adds its item unless shown is false, and reports whether the scan must go on. after is the position after the row.
func (b *PageBuilder[T]) Add(item T, shown bool, after Cursor) bool {
	if b.full = b.full || b.read == PageScan || shown && len(b.items) == b.Paging.Size(); b.full {
		return false
	}
	b.read++
	b.next = after
	if shown {
		b.items = append(b.items, item)
	}
	return true
}

// Page returns the page, with a cursor if Add has refused a row.
func (b *PageBuilder[T]) Page() Page[T] {
	if !b.full {
		return NewPage(b.items, "")
	}
	return NewPage(b.items, b.next)
}

// Whole is the show function of a page that contains all rows as they are.
func Whole[R any](row *R) (R, bool) { return *row, true }

// Same is Whole for rows that are values.
func Same[R any](row R) (R, bool) { return row, true }

// CursorOf returns the cursor of a list that is ordered by a number.
func CursorOf(number uint64) Cursor { return Cursor(strconv.FormatUint(number, 10)) }

// EagerBuilder builds a page that ends with the row that fills it. It does not look for a further row, so a full last page has
// a cursor, and an empty page follows. Some released lists answer in this way; new lists use PageBuilder.
type EagerBuilder[T any] struct {
	Paging Paging
	// MaxRows ends the page after this number of rows, whether or not they are shown. 0 means no limit.
	MaxRows int
	items   []T
	read    int
	next    Cursor
}

// Add counts a row, adds its item unless shown is false, and reports whether the scan must go on. after is the position after the row.
func (b *EagerBuilder[T]) Add(item T, shown bool, after Cursor) bool {
	b.read++
	if shown {
		b.items = append(b.items, item)
	}
	if len(b.items) == b.Paging.Size() || b.read == b.MaxRows {
		b.next = after
		return false
	}
	return true
}

// Page returns the page, with a cursor if Add has ended the scan.
func (b *EagerBuilder[T]) Page() Page[T] { return NewPage(b.items, b.next) }

// EagerPageBy is PageBy with the rule of EagerBuilder, and without a limit on the rows that it skips.
func EagerPageBy[R, T any](rows iter.Seq[R], p Paging, show func(R) (T, bool), cursor func(R) Cursor) Page[T] {
	page := EagerBuilder[T]{Paging: p}
	for row := range rows {
		item, ok := show(row)
		if !page.Add(item, ok, cursor(row)) {
			break
		}
	}
	return page.Page()
}

// EagerPageOfObjects is EagerPageBy for the objects that a principal can see. The page also has a cursor if the iterator has reached its limit.
func EagerPageOfObjects[T any](walk ObjectIterator, p Paging, show func(urn.ID) (T, bool)) Page[T] {
	page := EagerBuilder[T]{Paging: p}
	for walk.Next() {
		if item, ok := show(walk.ID()); !page.Add(item, ok, Cursor(walk.ID())) {
			return page.Page()
		}
	}
	if walk.More() {
		page.next = Cursor(walk.Last())
	}
	return page.Page()
}
