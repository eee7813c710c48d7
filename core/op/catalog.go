package op

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// Catalog contains the operations of a program, indexed by name.
type Catalog struct {
	list      []*Operation
	byName    map[string]*Operation
	entities  []*Entity
	guards    []*Guard
	deadlines []Deadline
	consumers []Consumer
}

// NewCatalog returns a catalog of all operations in sets. It panics if a name is declared twice.
func NewCatalog(sets ...*Set) *Catalog {
	c := &Catalog{byName: map[string]*Operation{}}
	for _, s := range sets {
		c.addEntities(s)
		c.guards = append(c.guards, s.guards...)
		c.addDeadlines(s)
		c.consumers = append(c.consumers, s.consumers...)
		for _, o := range s.operations {
			if c.byName[o.Name] != nil {
				panic(fmt.Sprintf("op: %s is declared at %s:%d and again", o.Name, o.File, o.Line))
			}
			c.byName[o.Name] = o
			c.list = append(c.list, o)
		}
	}
	slices.SortStableFunc(c.list, func(a, b *Operation) int { return strings.Compare(a.Name, b.Name) })
	return c
}

// Lookup returns the operation with the given name.
func (c *Catalog) Lookup(name string) (*Operation, bool) {
	o, ok := c.byName[name]
	return o, ok
}

// Operations returns all operations, sorted by name.
func (c *Catalog) Operations() []*Operation { return slices.Clone(c.list) }

// Call runs the command on r.
func (c Command[In, Out]) Call(ctx context.Context, r Runner, in In) (Out, error) {
	return send[In, Out](ctx, r, c.Operation, in)
}

// Call runs the query on r.
func (q Query[In, Out]) Call(ctx context.Context, r Runner, in In) (Out, error) {
	return send[In, Out](ctx, r, q.Operation, in)
}

func send[In, Out any](ctx context.Context, r Runner, o *Operation, in In) (Out, error) {
	var out Out
	raw, err := Marshal(in)
	if err != nil {
		return out, err
	}
	reply, err := r.Run(ctx, &Call{Op: o.Name, Operation: o, Input: raw})
	if err != nil {
		return out, err
	}
	if raw, ok := any(&out).(*Raw); ok && reply.Raw != nil {
		*raw = *reply.Raw
		return out, nil
	}
	if len(reply.Output) == 0 {
		return out, nil
	}
	err = Unmarshal(reply.Output, &out)
	return out, err
}

// JSONAppender is implemented by outputs that encode their own JSON for speed. The bytes must equal
// those of the default encoding, since results are stored.
type JSONAppender interface{ AppendJSON(b []byte) []byte }

// Marshal returns the JSON encoding of an input or output, without HTML escaping.
func Marshal(v any) (JSON, error) {
	if a, ok := v.(JSONAppender); ok {
		return a.AppendJSON(make([]byte, 0, 1<<10)), nil
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, fmt.Errorf("op: encode %T: %w", v, err)
	}
	return bytes.TrimRight(b.Bytes(), "\n"), nil
}

// Unmarshal decodes an output. It ignores unknown members, so that clients work with newer nodes.
func Unmarshal(raw JSON, v any) error {
	if err := json.Unmarshal(raw, v); err != nil {
		return fmt.Errorf("op: decode %T: %w", v, err)
	}
	return nil
}

// Nothing is the output of operations that return no data.
type Nothing struct{}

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
	Items      []T    `json:"items" doc:"the items of this page"`
	NextCursor Cursor `json:"next_cursor" doc:"pass it as cursor to get the next page; null on the last page"`
	HasMore    bool   `json:"has_more" doc:"whether there may be more items; a page with more can still be shorter than the limit"`
	Total      *int64 `json:"total,omitempty" doc:"the number of items in the whole list; present only with count=exact"`
}

// Counted returns the page with the length of the whole list.
func (p Page[T]) Counted(total int64) any {
	p.Total = &total
	return p
}

// Length returns the number of items on the page and the cursor of the next page.
func (p Page[T]) Length() (items int, next Cursor) { return len(p.Items), p.NextCursor }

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

// CheckCursor returns a fault unless the cursor is empty or an id with one of the prefixes. Lists
// that are ordered by id use it.
func (p Paging) CheckCursor(prefixes ...string) *fault.Fault {
	if p.Cursor == "" || urn.IsValid(urn.ID(p.Cursor), prefixes...) {
		return nil
	}
	return fault.New(fault.InvalidCursor, "the cursor does not belong to this list; start again without a cursor")
}

// Signed returns the page with its cursor replaced by the result of sign.
func (p Page[T]) Signed(sign func(Cursor) Cursor) any {
	if p.NextCursor != "" {
		p.NextCursor = sign(p.NextCursor)
	}
	return p
}
