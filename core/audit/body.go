package audit

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// body is an op.Body as it is stored beside its entry.
type body struct {
	Sequence   uint64            `cbor:"1,keyasint"`
	Text       []byte            `cbor:"2,keyasint"`
	Attachment []byte            `cbor:"3,keyasint,omitempty"`
	Changes    []op.ObjectChange `cbor:"4,keyasint,omitempty"`
	Lasting    bool              `cbor:"5,keyasint,omitempty"`
}

var bodies = state.NewTable(state.Spec[body]{
	Space:      key.ConnectorBatch,
	Key:        func(b *body) key.Key { return bodyKey(b.Sequence) },
	References: func(b *body, to func(key.Key)) { to(state.Key(key.Audit, b.Sequence)) },
	Trail:      true,
})

func bodyKey(sequence uint64) key.Key { return state.Key(key.ConnectorBatch, sequence) }

// bodiesAfter returns the bodies of the entries after the given one.
func bodiesAfter(v state.View, sequence uint64) *state.Rows[body] {
	return bodies.Open(v, state.Range{Prefix: state.Key(key.ConnectorBatch), After: bodyKey(sequence)})
}

// BodyOf returns the body of an entry. It returns false if the entry has none, or if the body
// was deleted.
func BodyOf(v state.View, sequence uint64) (*op.Body, bool) {
	b, ok := bodies.Get(v, bodyKey(sequence))
	if !ok {
		return nil, false
	}
	return &op.Body{Text: b.Text, Attachment: b.Attachment, Changes: b.Changes, Lasting: b.Lasting}, true
}

// discardBody deletes the body of an entry with its history, if there is one. The entry must still exist.
func discardBody(tx *op.Tx, sequence uint64) {
	if !bodies.Has(tx, bodyKey(sequence)) {
		return
	}
	e := parse(load(tx, sequence))
	for _, discarding := range state.Wired[Wiring](tx).Discarding {
		discarding(tx, e)
	}
	bodies.PutWithoutHistory(tx.Tx, bodyKey(sequence), nil)
}

// Proven is an entry with all that a third party needs to verify it against a checkpoint.
type Proven struct {
	// Entry is the encoded entry, and Opening the key of its digests.
	Entry, Opening []byte
	// Body is the state that the entry commits to.
	Body op.JSON
	// Path is the inclusion proof of the entry.
	Path [][32]byte
}

// Prove returns an entry with its body and its inclusion proof in the tree of a size. It
// returns false if the entry is not in that tree, or if it or its body was deleted. The view must
// be of the newest state.
func Prove(v state.View, sequence, size uint64) (Proven, bool) {
	if sequence > size || size > head(v).Sequence {
		return Proven{}, false
	}
	r, stored := entries.Get(v, state.Key(key.Audit, sequence))
	b, hasBody := bodies.Get(v, bodyKey(sequence))
	if !stored || !hasBody || len(r.Opening) == 0 {
		return Proven{}, false
	}
	return Proven{Entry: r.Entry, Opening: r.Opening, Body: b.Text, Path: plainHashes(proveRecord(v, sequence, size))}, true
}
