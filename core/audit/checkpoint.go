package audit

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// CheckpointInput can request a new checkpoint.
type CheckpointInput struct {
	// Fresh is handled by the node, which signs a checkpoint before it runs the query.
	Fresh bool `json:"fresh,omitempty" op:"query" doc:"sign a new checkpoint first, if there are entries since the last one"`
}

// Checkpoint returns the newest signed checkpoint.
var Checkpoint = op.NewQuery(Ops, op.Spec[CheckpointInput, op.Raw]{
	Name:    "checkpoint",
	Summary: "Get the newest signed checkpoint.",
	Doc: "The response is a signed note in the C2SP tlog-checkpoint format with three lines: origin, size and root. Keep it: with it " +
		"you can prove later whether an entry up to this size was changed.",
	Route:   "GET /v1/audit/checkpoint",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: CheckpointInput{},
	Result:  op.Raw{ContentType: noteType, Body: []byte(exampleNote)},
}, func(v *op.View, _ CheckpointInput) (op.Raw, error) {
	c, ok := newest(v, open(v).size)
	if !ok {
		return op.Raw{}, op.NotFound()
	}
	return op.Raw{ContentType: noteType, Body: c.cosigned(v)}, nil
})

// cosigned returns the signed note with the cosignatures in a view.
func (c *checkpoint) cosigned(v state.View) []byte {
	note := c.Note
	for _, s := range witness.Under(v, c.Size) {
		note = append(note[:len(note):len(note)], s.Line...)
	}
	return note
}

// SignedInput selects a checkpoint.
type SignedInput struct {
	Size uint64 `json:"size" op:"path,min=1" doc:"number of entries that it covers"`
}

// CheckpointOf returns the checkpoint of a size, if there is one.
var CheckpointOf = op.NewQuery(Ops, op.Spec[SignedInput, op.Raw]{
	Name:    "checkpoint_of",
	Summary: "Get the signed checkpoint of a given size.",
	Route:   "GET /v1/audit/checkpoints/{size}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: SignedInput{Size: 41},
	Result:  op.Raw{ContentType: noteType, Body: []byte(exampleNote)},
}, func(v *op.View, in SignedInput) (op.Raw, error) {
	c, ok := checkpoints.Find(v, in.Size)
	if !ok {
		return op.Raw{}, op.NotFound()
	}
	return op.Raw{ContentType: noteType, Body: c.cosigned(v)}, nil
})

// CheckpointsInput selects a page of checkpoints.
type CheckpointsInput struct {
	Order string `json:"order,omitempty" op:"query,enum=size|-size" doc:"size (oldest first) if absent"`
	op.Paging
}

// Signed is a stored checkpoint.
type Signed struct {
	Size         uint64        `json:"size" doc:"number of entries that it covers"`
	Sequence     uint64        `json:"sequence" doc:"the entry that recorded it"`
	Revision     uint64        `json:"revision" doc:"the revision that stored it"`
	StoredAt     state.Time    `json:"stored_at" doc:"time at which it was stored"`
	Note         string        `json:"note" doc:"the signed note, including cosignatures"`
	Cosignatures []Cosignature `json:"cosignatures" doc:"the cosignatures of witnesses"`
}

// Cosignature describes the cosignature of a witness under a checkpoint.
type Cosignature struct {
	Witness     urn.ID `json:"witness" doc:"the witness"`
	VerifierKey string `json:"verifier_key" doc:"the key of the witness"`
	Time        uint64 `json:"time" doc:"time of signing according to the witness, in seconds since 1970"`
}

// Checkpoints lists all checkpoints.
var Checkpoints = op.NewQuery(Ops, op.Spec[CheckpointsInput, op.Page[Signed]]{
	Name:    "checkpoints",
	Summary: "List the signed checkpoints.",
	Route:   "GET /v1/audit/checkpoints",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.InvalidCursor},
	Example: CheckpointsInput{Order: "-size"},
	Result: op.NewPage([]Signed{{
		Size: 41, Sequence: 42, Revision: 97, StoredAt: sample.Time, Note: exampleNote, Cosignatures: []Cosignature{},
	}}, ""),
	Validate: func(in *CheckpointsInput) *fault.Fault {
		_, f := ParseCursor(in.Cursor)
		return f
	},
}, func(v *op.View, in CheckpointsInput) (op.Page[Signed], error) {
	after, f := ParseCursor(in.Cursor)
	if f != nil {
		return op.Page[Signed]{}, f
	}
	r := state.AfterPart(after, key.AuditCheckpoint)
	r.Reverse = in.Order == "-size"
	show := func(c *checkpoint) (Signed, bool) {
		s := Signed{
			Size: c.Size, Sequence: c.Sequence, Revision: c.Revision, StoredAt: c.StoredAt, Note: string(c.cosigned(v)),
			Cosignatures: []Cosignature{},
		}
		for _, x := range witness.Under(v, c.Size) {
			s.Cosignatures = append(s.Cosignatures, Cosignature{Witness: x.Witness, VerifierKey: x.VerifierKey, Time: x.Time})
		}
		return s, true
	}
	return op.EagerPageBy(checkpoints.Scan(v, r), in.Paging, show, func(c *checkpoint) op.Cursor { return op.CursorOf(c.Size) }), nil
})

const noteType = "text/plain; charset=utf-8"

// KeysInput is empty: all keys are returned.
type KeysInput struct{}

// KeyList lists the keys of the log, one for each incarnation of the cluster.
type KeyList struct {
	Keys []Key `json:"keys" doc:"the keys of the log, oldest first"`
}

// Keys returns the keys that verify checkpoints.
var Keys = op.NewQuery(Ops, op.Spec[KeysInput, KeyList]{
	Name:    "keys",
	Summary: "Show the public keys that verify checkpoints.",
	Route:   "GET /v1/audit/keys",
	Access:  op.Anyone("read"),
	Result:  KeyList{Keys: []Key{exampleKey}},
}, func(v *op.View, _ KeysInput) (KeyList, error) {
	list := KeyList{Keys: []Key{}}
	for k := range keys.Under(v) {
		list.Keys = append(list.Keys, *k)
	}
	slices.SortFunc(list.Keys, func(a, b Key) int { return cmp.Compare(a.Sequence, b.Sequence) }) // the rows are in the order of their names
	return list, nil
})
