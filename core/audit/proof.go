package audit

import (
	"cmp"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// InclusionInput selects an entry and a tree size.
type InclusionInput struct {
	Sequence uint64 `json:"sequence" op:"required,query,min=1" doc:"the entry"`
	Size     uint64 `json:"size,omitempty" op:"query,min=1" doc:"size of the tree; the current size if absent"`
}

// InclusionProof proves that an entry is in the tree of a size.
type InclusionProof struct {
	Sequence uint64   `json:"sequence" doc:"the entry; its leaf index in the tree is one less"`
	Size     uint64   `json:"size" doc:"size of the tree"`
	LeafHash string   `json:"leaf_hash" doc:"leaf hash of the entry, in base64"`
	Hashes   []string `json:"hashes" doc:"audit path of RFC 6962, in base64"`
}

// Inclusion proves that an entry is in the tree. Proofs contain only hashes, so every
// caller with a key may request them, and the request is not recorded.
var Inclusion = op.NewQuery(Ops, op.Spec[InclusionInput, InclusionProof]{
	Name:    "prove_inclusion",
	Summary: "Prove that an entry is in the tree.",
	Route:   "GET /v1/audit/proof/inclusion",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.MalformedRequest},
	Example: InclusionInput{Sequence: 1, Size: 2},
	Result:  InclusionProof{Sequence: 1, Size: 2, LeafHash: exampleHash, Hashes: []string{exampleHash}},
}, func(v *op.View, in InclusionInput) (InclusionProof, error) {
	size, f := open(v).treeSize(in.Size, "size")
	if f != nil {
		return InclusionProof{}, f
	}
	if in.Sequence > size {
		return InclusionProof{}, outOfRange("sequence", "must not be larger than size")
	}
	path := proveRecord(v.Now, in.Sequence, size)
	leaf := tlog.Hash((&reader{v: v.Now}).hashes(0, in.Sequence-1, 1))
	return InclusionProof{Sequence: in.Sequence, Size: size, LeafHash: leaf.String(), Hashes: shownHashes(path)}, nil
})

// ConsistencyInput selects two tree sizes.
type ConsistencyInput struct {
	From uint64 `json:"from" op:"required,query,min=1" doc:"the smaller size"`
	To   uint64 `json:"to,omitempty" op:"query,min=1" doc:"the larger size; the current size if absent"`
}

// ConsistencyProof proves that the tree of one size begins with the tree of a smaller size.
type ConsistencyProof struct {
	From   uint64   `json:"from" doc:"the smaller size"`
	To     uint64   `json:"to" doc:"the larger size"`
	Hashes []string `json:"hashes" doc:"consistency proof of RFC 6962, in base64"`
}

// Consistency proves that the entries of a smaller tree are unchanged in a larger one.
var Consistency = op.NewQuery(Ops, op.Spec[ConsistencyInput, ConsistencyProof]{
	Name:    "prove_consistency",
	Summary: "Prove that the entries of a smaller tree are unchanged in a larger one.",
	Route:   "GET /v1/audit/proof/consistency",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.MalformedRequest},
	Example: ConsistencyInput{From: 1, To: 2},
	Result:  ConsistencyProof{From: 1, To: 2, Hashes: []string{exampleHash}},
}, func(v *op.View, in ConsistencyInput) (ConsistencyProof, error) {
	to, f := open(v).treeSize(in.To, "to")
	if f != nil {
		return ConsistencyProof{}, f
	}
	if in.From > to {
		return ConsistencyProof{}, invertedRange("from", "must not be larger than to")
	}
	return ConsistencyProof{From: in.From, To: to, Hashes: shownHashes(proveTree(v.Now, in.From, to))}, nil
})

func proveRecord(v state.View, sequence, size uint64) tlog.RecordProof {
	proof, err := tlog.ProveRecord(int64(size), int64(sequence)-1, &reader{v: v})
	if err != nil {
		panic(state.Damaged(err))
	}
	return proof
}

// ConsistencyHashes returns the proof that the tree of one size begins with the tree of a
// smaller size.
func ConsistencyHashes(v state.View, from, to uint64) [][32]byte {
	if from == 0 || from == to {
		return nil
	}
	return plainHashes(proveTree(v, from, to))
}

func plainHashes(hashes []tlog.Hash) [][32]byte {
	return slicesx.Map(hashes, func(h tlog.Hash) [32]byte { return h })
}

func proveTree(v state.View, from, to uint64) tlog.TreeProof {
	proof, err := tlog.ProveTree(int64(to), int64(from), &reader{v: v})
	if err != nil {
		panic(state.Damaged(err))
	}
	return proof
}

// treeSize returns the requested size of the tree, or the current one for 0.
func (t *trail) treeSize(size uint64, parameter string) (uint64, *fault.Fault) {
	size = cmp.Or(size, t.size)
	if size == 0 || size > t.size {
		return 0, outOfRange(parameter, "must not be larger than the number of entries").With("entries", t.size)
	}
	return size, nil
}

// outOfRange returns the fault for a position after the end of the trail.
func outOfRange(parameter, detail string) *fault.Fault {
	return fault.New(fault.MalformedRequest, "the position is after the end of the trail").
		At(fault.Item{Parameter: parameter, Code: "out-of-range", Detail: detail})
}

func shownHashes(hashes []tlog.Hash) []string { return slicesx.Map(hashes, tlog.Hash.String) }
