package exchange

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Unconfirmed is the outcome of an item that has no receipt.
const Unconfirmed = "pending"

// pageItems is the number of items after which a page of the traffic ends.
const pageItems = 20 * op.PageScan

// TrafficInput selects items.
type TrafficInput struct {
	ID        urn.ID `json:"id" op:"path,id=con" doc:"ID of the connector"`
	Direction string `json:"direction,omitempty" op:"query,enum=sent|received" doc:"only the items of this direction"`
	ObjectID  string `json:"object_id,omitempty" op:"query,max=64" doc:"only the items about this object: your own, an import, or its origin"`
	Outcome   string `json:"outcome,omitempty" op:"query,enum=pending|applied|unchanged|withdrawn|unsupported|rejected|withheld" doc:"only the items with this outcome"`
	op.Paging
}

// Item is an item of a batch with its outcome.
type Item struct {
	At        state.Time `json:"at" doc:"when the batch was committed or received, or a withheld object was shared"`
	Direction string     `json:"direction" doc:"sent or received"`
	Epoch     uint64     `json:"epoch" doc:"the epoch"`
	Number    uint64     `json:"number" doc:"the number in the epoch"`
	Kind      string     `json:"kind" doc:"object or withdraw"`
	ObjectID  string     `json:"object_id,omitempty" doc:"the object, by its ID at the sender"`
	ParentID  string     `json:"parent_id,omitempty" doc:"for a file, the object that it belongs to, by its ID at the sender"`
	Purge     bool       `json:"purge,omitempty" doc:"whether the withdrawal asks for a purge, which the code purged confirms"`
	Redacted  bool       `json:"redacted,omitempty" doc:"whether the sender has hidden fields"`
	ImportID  urn.ID     `json:"import_id,omitempty" doc:"its copy in this cluster"`
	Type      string     `json:"type,omitempty" doc:"its type at the sender"`
	Version   uint64     `json:"version,omitempty" doc:"its version at the sender"`
	Outcome   string     `json:"outcome" doc:"applied, unchanged, withdrawn, unsupported or rejected; pending without a receipt; withheld, with zeros as numbers, for an object that may not leave"`
	Code      string     `json:"code,omitempty" doc:"the reason for the outcome"`
	Pointer   string     `json:"pointer,omitempty" doc:"for contract-violation, the place that violates a schema of the receiver"`
	Sequence  uint64     `json:"sequence" doc:"the audit entry of the batch or the receipt in this cluster"`
}

// Columns implements op.Tabular.
func (Item) Columns() []string {
	return []string{"at", "direction", "epoch", "number", "object_id", "version", "outcome", "code"}
}

// TableColumns implements op.Listed.
func (Item) TableColumns() []string {
	return []string{
		"at", "direction", "object_id", "outcome!", "code!", "pointer?!", "purge?!",
		"import_id?", "version", "epoch", "number",
	}
}

// text returns the body of the batch statement; false if it was compacted.
func (b *batch) text(v state.View) (op.JSON, bool) {
	body, ok := audit.BodyOf(v, b.Sequence)
	switch {
	case !ok:
		return nil, false
	case b.Direction == Sent:
		return body.Text, true
	}
	s, _ := attached(v, b.Sequence)
	return op.JSON(s.Body), true
}

// items returns the items of a batch with their outcomes.
func (b *batch) items(v state.View) []Item {
	body, ok := audit.BodyOf(v, b.Sequence)
	if !ok {
		return nil
	}
	text, _ := b.text(v)
	listed := parse[wire.Batch](text).Items
	receipt, confirmed := b.receipt(v)
	items := make([]Item, len(listed))
	for n, i := range listed {
		items[n] = Item{At: b.At, Direction: b.Direction, Epoch: b.Epoch, Number: i.Number, Kind: "unknown", Outcome: Unconfirmed, Sequence: b.Sequence}
		if i.Kind == wire.KindObject || i.Kind == wire.KindWithdraw {
			items[n].Kind, items[n].ObjectID, items[n].Type, items[n].Version = i.Kind, i.ObjectID, i.Type, i.Version
			items[n].ParentID = string(i.ParentID)
			items[n].Purge = bool(i.Purge)
			items[n].Redacted = i.Redacted
		}

		if confirmed {
			e := receipt.About(&i)
			items[n].Outcome = e.Outcome
			items[n].Code = e.Code
			items[n].Pointer = string(e.Pointer)
		}
	}
	for _, change := range body.Changes {
		items[change.Number-b.First].ImportID = change.ID
	}
	return items
}

func (in *TrafficInput) selects(i *Item) bool {
	return (in.Outcome == "" || i.Outcome == in.Outcome) && (in.ObjectID == "" || i.ObjectID == in.ObjectID || string(i.ImportID) == in.ObjectID)
}

// position returns the entry and the number of the last item that the previous page has read. With the entry 0, the number counts
// withheld objects.
func (in *TrafficInput) position() (sequence, number uint64, ok bool) {
	if in.Cursor == "" {
		return 0, 0, true
	}
	first, second, _ := strings.Cut(in.Cursor, ".")
	sequence, err := strconv.ParseUint(first, 10, 53)
	if err == nil {
		number, err = strconv.ParseUint(second, 10, 53)
	}
	return sequence, number, err == nil
}

// Traffic lists the items of the batches.
var Traffic = op.NewQuery(Ops, op.Spec[TrafficInput, op.Page[Item]]{
	Name:    "traffic",
	Summary: "List what a connector has sent and received, with the outcomes, newest first.",
	Doc:     "The list begins with up to 20 objects that are withheld because of their type. The outcome withheld selects all of them, and those that a rule or a leaked secret holds back.",
	Needs:   []op.Service{fingerprint.Service},
	Route:   "GET /v1/connectors/{id}/traffic",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidCursor},
	Example: TrafficInput{ID: connector.ExampleID, Outcome: wire.Rejected},
	Result: op.NewPage([]Item{{
		At: sample.Time, Direction: Sent, Epoch: 1, Number: 918, Kind: wire.KindObject, ObjectID: string(sample.Object),
		Type: "invoice", Version: 4, Outcome: wire.Rejected, Code: wire.CodeDeniedByRule, Sequence: 42,
	}}, ""),
}, func(v *op.View, in TrafficInput) (op.Page[Item], error) {
	all := in.Outcome == Withheld && in.ObjectID == "" && in.Direction != Received
	sequence, number, ok := in.position()
	if !ok && !all {
		return op.Page[Item]{}, op.ForeignCursor()
	}
	c, err := connector.FindManaged(v, "read", in.ID)
	if err != nil {
		return op.Page[Item]{}, err
	}
	if all {
		return Select(v, c).allWithheld(in.Paging)
	}
	var page []Item
	cursor := func() op.Cursor { return op.CursorOf(sequence) + "." + op.CursorOf(number) }
	before := sequence + 1
	if sequence == 0 {
		withheld := Select(v, c).someWithheld(&in)
		withheld = withheld[min(number, uint64(len(withheld))):]
		page = withheld[:min(len(withheld), in.Size())]
		before, number = 0, number+uint64(len(page))
		if len(page) < len(withheld) {
			return op.NewPage(page, cursor()), nil
		}
	}
	if in.Outcome == Withheld {
		return op.NewPage(page, ""), nil
	}
	read := 0
	for b := range newestFirst(v.Now, c.ID, before) {
		if read >= pageItems {
			return op.NewPage(page, cursor()), nil
		}
		var items []Item
		if in.Direction == "" || b.Direction == in.Direction {
			items = b.items(v.Now)
		}
		for _, i := range slices.Backward(items) {
			read++
			if i.Sequence == sequence && i.Number >= number || !in.selects(&i) {
				continue
			}
			if len(page) == in.Size() {
				return op.NewPage(page, cursor()), nil
			}
			page, sequence, number = append(page, i), i.Sequence, i.Number
		}
		sequence, number = b.Sequence, b.First
		read += 1 + pageItems/op.PageScan
	}
	return op.NewPage(page, ""), nil
})
