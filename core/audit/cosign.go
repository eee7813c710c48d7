package audit

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CosignInput is the response of a witness.
type CosignInput struct {
	Size    uint64 `json:"size" op:"required,min=1" doc:"the size of the checkpoint"`
	Witness urn.ID `json:"witness" op:"required,max=64" doc:"the witness"`
	Lines   string `json:"lines" op:"required,max=4096" doc:"the signature lines that the witness returned"`
}

// Cosigned is the result of storing a cosignature.
type Cosigned struct {
	Time uint64 `json:"time" doc:"time of signing according to the witness, in seconds since 1970"`
}

// Cosign stores the cosignature of a witness for a checkpoint. Every node verifies it;
// storing it again has no effect. There is no audit entry for it: otherwise each
// cosignature would require a new checkpoint, even in an idle cluster.
var Cosign = op.NewCommand(Ops, op.Spec[CosignInput, Cosigned]{
	Name:    "cosign",
	Summary: "Store the cosignature of a witness.",
	Access:  op.Internal("audit_checkpoint"),
	Faults:  []fault.Code{fault.NotFound, fault.TraceIntegrity},
	Example: CosignInput{Size: 41, Witness: "partner", Lines: "— witness.example/w1 …\n"},
	Result:  Cosigned{Time: 1767225600},
	Undo:    SignatureUndo,
}, func(tx *op.Tx, in CosignInput) (Cosigned, error) {
	c, ok := checkpoints.Find(tx, in.Size)
	w, known := witness.Find(tx, in.Witness)
	if !ok || !known {
		return Cosigned{}, op.NotFound()
	}
	if existing, ok := witness.By(tx, in.Witness, in.Size); ok {
		return Cosigned{Time: existing.Time}, nil
	}
	return c.cosign(tx, witness.Cosignature{Witness: in.Witness, VerifierKey: w.VerifierKey}, in.Lines)
})

// cosign verifies the cosignature among the lines with the key in s, completes s and stores it.
func (c *checkpoint) cosign(tx *op.Tx, s witness.Cosignature, lines string) (Cosigned, error) {
	verifier, err := chain.ParseWitness(s.VerifierKey)
	if err != nil {
		return Cosigned{}, fault.New(fault.TraceIntegrity, "the verifier key of the witness is invalid; add the witness again").Wrap(err)
	}
	verified, err := verifier.Cosigned(c.Note, lines)
	if err != nil {
		return Cosigned{}, fault.New(fault.TraceIntegrity, "the signature is not a valid cosignature of this checkpoint").Wrap(err)
	}
	s.Size, s.Line, s.Time, s.StoredAt = c.Size, verified.Line, verified.Time, tx.Time()
	s.Keep(tx)
	return Cosigned{Time: s.Time}, nil
}

// maxCosignatures is the number of cosignatures of a checkpoint from which the cosignatures of partners are
// dropped. It leaves room for the registered witnesses: package note rejects more than 100.
const maxCosignatures = 80

// StoreCosignature verifies the cosignature of a partner, which is not a registered witness, and
// stores it under a stored checkpoint. It has no effect if HasCosignature reports true.
func StoreCosignature(tx *op.Tx, size uint64, verifierKey, line string) error {
	c, ok := checkpoints.Find(tx, size)
	if !ok {
		return op.NotFound()
	}
	if HasCosignature(tx, size, verifierKey) {
		return nil
	}
	name, _, _ := strings.Cut(verifierKey, "+")
	_, err := c.cosign(tx, witness.Cosignature{Witness: urn.ID(name), VerifierKey: verifierKey, Partner: true}, line)
	return err
}

// HasCosignature reports whether a checkpoint needs no cosignature by a key: it has one, or it has
// no room for more.
func HasCosignature(v state.View, size uint64, verifierKey string) bool {
	stored := witness.Under(v, size)
	return len(stored) >= maxCosignatures || slices.ContainsFunc(stored, func(c *witness.Cosignature) bool { return c.VerifierKey == verifierKey })
}

// Uncosigned returns the newest checkpoint and the witnesses that have not cosigned it.
func Uncosigned(v state.View) (size uint64, note []byte, missing []*witness.Witness) {
	c, ok := newest(v, head(v).Sequence)
	if !ok {
		return 0, nil, nil
	}
	for _, w := range witness.All(v) {
		if _, ok := witness.By(v, w.Name, c.Size); !ok && !w.Inherited(v) {
			missing = append(missing, w)
		}
	}
	return c.Size, c.Note, missing
}
