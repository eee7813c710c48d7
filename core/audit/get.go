package audit

import (
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// GetInput selects an entry.
type GetInput struct {
	Sequence uint64 `json:"sequence" op:"path,min=1" doc:"position of the entry in the trail"`
}

// Get returns one entry.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Entry]{
	Name:    "get",
	Summary: "Show an audit entry.",
	Route:   "GET /v1/audit/entries/{sequence}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{Sequence: 1},
	Result:  example,
}, func(v *op.View, in GetInput) (Entry, error) { return get(v, in.Sequence) })

func get(v *op.View, sequence uint64) (Entry, error) {
	t := open(v)
	r, e, err := t.read(sequence, "audit.get")
	if err != nil {
		return Entry{}, err
	}
	found := t.newEntry(r, e)
	if reads.Has(v.Now, sequence) {
		seen, all := t.visibleReads(sequence)
		found.Reads, found.Lists = seen.Reads, seen.Lists
		if !all {
			found.Opening = "" // with the opening, the caller could test guesses about the hidden reads
		}
	}
	return found, nil
}

// Raw returns the canonical bytes of an entry, from which its hash and tree leaf are
// computed.
var Raw = op.NewQuery(Ops, op.Spec[GetInput, op.Raw]{
	Name:    "raw",
	Summary: "Get the bytes of an entry from which its hash is computed.",
	Route:   "GET /v1/audit/entries/{sequence}/raw",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{Sequence: 1},
	Result:  op.Raw{ContentType: "application/json", Body: []byte(exampleLeaf)},
}, func(v *op.View, in GetInput) (op.Raw, error) {
	r, _, err := open(v).read(in.Sequence, "audit.raw")
	if err != nil {
		return op.Raw{}, err
	}
	return op.Raw{ContentType: "application/json", Body: r.Entry}, nil
})
