package marketplace

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// card has the searchable fields of a listing that is not archived. The table is ordered by rank, so a search scans it without lookups.
type card struct {
	// Section is empty for a public listing, and otherwise its publisher.
	Section  urn.ID `cbor:"1,keyasint,omitempty"`
	Installs uint64 `cbor:"2,keyasint,omitempty"`
	ID       urn.ID `cbor:"3,keyasint"`
	Kind     string `cbor:"4,keyasint"`
	// Text is the name, a line break and the description.
	Text string `cbor:"5,keyasint"`
}

var cards = state.TableOn(key.Declare(key.Space{ID: 0xE333, Layer: "connectors", Name: "listing_card", Volatile: true}), (*card).key)

func (c *card) key() []any { return []any{string(c.Section), math.MaxUint64 - c.Installs, c.ID} }

func (c *card) cursor() op.Cursor {
	return op.Cursor(strconv.FormatUint(c.Installs, 10) + "." + string(c.ID))
}

// cardOf returns nil for a listing that is nil or archived.
func cardOf(l *Row, installs uint64) *card {
	if l == nil || l.Status == Archived {
		return nil
	}
	c := &card{Installs: installs, ID: l.ID, Kind: l.Kind, Text: l.Name + "\n" + l.Description}
	if l.Visibility != Public {
		c.Section = l.PublisherID
	}
	return c
}

// reindex replaces the card of a listing.
func reindex(tx *op.Tx, before *Row, installsBefore uint64, l *Row, installs uint64) {
	if c := cardOf(before, installsBefore); c != nil {
		cards.Delete(tx.Tx, cards.Key(c.key()...))
	}
	if c := cardOf(l, installs); c != nil {
		cards.Put(tx.Tx, c)
	}
}

// ListInput is the input of List.
type ListInput struct {
	Query string `json:"query,omitempty" op:"query,compared,blank,max=256" doc:"only listings with this text in their name or description, in any case"`
	Kind  string `json:"kind,omitempty" op:"query,enum=plugin|integration|connector" doc:"only listings of this kind"`
	Name  string `json:"name,omitempty" op:"query,compared,max=64" doc:"only listings with exactly this name"`
	op.Paging
}

// after returns the position that the cursor names; nil without a cursor.
func (in *ListInput) after() (*card, *fault.Fault) {
	if in.Cursor == "" {
		return nil, nil
	}
	digits, id, _ := strings.Cut(in.Cursor, ".")
	installs, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || !urn.IsValid(urn.ID(id), prefix) {
		return nil, op.ForeignCursor()
	}
	return &card{Installs: installs, ID: urn.ID(id)}, nil
}

// maxScan is the number of public listings that one page covers at most.
const maxScan = 20_000

// List returns the public listings and the caller's own.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Listing]]{
	Name: "list", Summary: "List the public listings and your own, most installed first.", Route: "GET /v1/listings",
	Doc:    "Archived listings are omitted. The order and the counts are always the current ones.",
	Access: op.Anyone("list"), Faults: []fault.Code{fault.InvalidCursor}, Result: op.NewPage([]Listing{example}, ""), Cost: 2,
	Validate: func(in *ListInput) *fault.Fault {
		_, f := in.after()
		return f
	},
}, func(v *op.View, in ListInput) (op.Page[Listing], error) {
	found, last := in.search(v.Now, "")
	if v.Caller.OrgID == "" {
		own, _ := in.search(v.Now, v.Caller.ID)
		found = append(found, slices.DeleteFunc(own, func(c *card) bool { return last != nil && byRank(c, last) > 0 })...)
	}
	slices.SortFunc(found, byRank)
	if len(found) > in.Size() {
		found = found[:in.Size()]
		last = found[len(found)-1]
	}
	var items []Listing
	for _, c := range found {
		if l, ok := Find(v, c.ID); ok && (l.Visibility == Public || l.manages(v)) {
			items = append(items, l.show(v, false))
		}
	}
	if last == nil {
		return op.NewPage(items, ""), nil
	}
	return op.NewPage(items, last.cursor()), nil
})

func byRank(a, b *card) int {
	return cmp.Or(cmp.Compare(b.Installs, a.Installs), cmp.Compare(a.ID, b.ID))
}

// search returns the matching cards of a section, one more than a page has. last is set if the scan has reached its limit before.
func (in *ListInput) search(v state.View, section urn.ID) (found []*card, last *card) {
	r, query, read := state.Range{Prefix: cards.Key(string(section))}, strings.ToLower(in.Query), 0
	if after, _ := in.after(); after != nil {
		after.Section = section
		r.After = cards.Key(after.key()...)
	}
	for c := range cards.Scan(v, r) {
		name, _, _ := strings.Cut(c.Text, "\n")
		if cmp.Or(in.Kind, c.Kind) == c.Kind && cmp.Or(in.Name, name) == name && (query == "" || strings.Contains(strings.ToLower(c.Text), query)) {
			found = append(found, c)
			if len(found) > in.Size() {
				break
			}
		}
		read++
		if read == maxScan {
			return found, c
		}
	}
	return found, nil
}
