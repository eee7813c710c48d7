package witness

import (
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// cosigned is the checkpoint of a log that this cluster cosigned last. It is never deleted, so
// that the cluster cannot be made to cosign a fork.
type cosigned struct {
	LogID string   `cbor:"1,keyasint"`
	Size  uint64   `cbor:"2,keyasint"`
	Root  [32]byte `cbor:"3,keyasint"`
	Note  []byte   `cbor:"4,keyasint"`
	// Repeats counts the requests for this size in the minute from Since.
	Repeats uint64     `cbor:"5,keyasint,omitempty"`
	Since   state.Time `cbor:"6,keyasint,omitempty"`
}

// Checkpoints are public, so any caller can repeat the last one, and each request is an entry of the Raft log.
const maxRepeats = 20

var cosignedRows = state.TableOn(key.WitnessedCheckpoint, func(c *cosigned) []any { return []any{c.LogID} })

// lastCosigned returns the checkpoint of a log that was cosigned last, or the checkpoint of the empty tree.
func lastCosigned(v state.View, logID string) *cosigned {
	return cosignedRows.FindOr(v, &cosigned{LogID: logID, Root: chain.Root(nil)})
}

// maxText is the maximum length of a checkpoint without its signatures, in bytes.
const maxText = 4096

const textType = "text/plain; charset=utf-8"

// AddCheckpointInput is a request of a log.
type AddCheckpointInput struct {
	op.SignedRequest
	Verified string `json:"verified,omitempty" op:"prepared" doc:"the body with only the signature of the log"`
}

// AddCheckpoint cosigns the checkpoint of a witnessed log. The node that receives the request
// signs it, but returns the cosignature only after the checkpoint is stored.
var AddCheckpoint = op.NewCommand(Ops, op.Spec[AddCheckpointInput, op.Raw]{
	Name:    "add_checkpoint",
	Since:   feature.WitnessedLogs,
	Summary: "Cosign the checkpoint of a witnessed log.",
	Doc: "This is the call add-checkpoint of C2SP tlog-witness, with the submission prefix /v1/witness. The HTTP body is text, and the " +
		"signature of the log is the credential. If the old size is not the one that was cosigned last, the response has the status 409 " +
		"and that size as text/x.tlog.size.",
	Route:   "POST /v1/witness/add-checkpoint",
	Access:  op.Open("update"),
	Faults:  []fault.Code{fault.MalformedRequest, fault.NotFound, fault.PermissionDenied, fault.GrowthMismatch, fault.PreconditionFailed, fault.ValidationFailed, fault.RateLimited},
	Example: AddCheckpointInput{SignedRequest: op.SignedRequest{Body: exampleSubmission}},
	Result:  op.Raw{ContentType: textType, Body: []byte("— witness.example/w1 …\n")},
	Undo:    op.Final("the cosignature was published"),
	Options: []op.Option{op.Signed},
	Alone:   true,
	Needs:   []op.Service{op.ServiceOf[Seeds]()},
	Prepare: func(env op.Env, in *AddCheckpointInput) (line string, err error) {
		err = op.Inspect(env, func(v *op.View) error {
			s, err := verify(v, in.Body)
			if err != nil {
				return err
			}
			own, err := OwnCosigner(v, op.Use[Seeds](env))
			if err != nil {
				return err
			}
			*in, line = AddCheckpointInput{Verified: s.Format()}, own.Cosign(s.text, v.Time.Millis()/1000)
			return nil
		})
		return line, err
	},
	Screen: func(v *op.View, in AddCheckpointInput) error {
		_, err := accept(v, v.Time, in.Verified)
		return err
	},
	Assemble: func(out *op.Raw, line string) { out.Body = []byte(line) },
}, func(tx *op.Tx, in AddCheckpointInput) (op.Raw, error) {
	next, err := accept(tx, tx.Time(), in.Verified)
	if err != nil {
		return op.Raw{}, err
	}
	cosignedRows.Put(tx.Tx, next)
	return op.Raw{ContentType: textType}, nil
})

// submission is a request with a valid signature of a witnessed log.
type submission struct {
	*chain.Submission
	checkpoint *chain.Checkpoint
	// text is the signed text, with its extension lines.
	text string
}

// verify parses a request and verifies its signature.
func verify(v state.View, body string) (*submission, error) {
	s, c, err := chain.ParseSubmission(body)
	switch {
	case err != nil && strings.Contains(body, "\r\n"):
		return nil, fault.New(fault.MalformedRequest, "the body has CRLF line endings; end each line with a line feed only")
	case err != nil:
		return nil, fault.New(fault.MalformedRequest, "%s", err.Error())
	}
	l, ok := findLog(v, logID(c.Origin))
	if !ok {
		return nil, fault.New(fault.NotFound, "this cluster does not witness the log; ask its administrator to run witnessed_log.add")
	}
	text, err := s.Verify(l.VerifierKey)
	switch {
	case err != nil:
		return nil, fault.New(fault.PermissionDenied, "the checkpoint has no valid signature by the registered key of the log").Wrap(err)
	case len(text) > maxText:
		return nil, fault.New(fault.MalformedRequest, "the checkpoint can have at most %d bytes without its signatures", maxText)
	case s.Old > c.Size:
		return nil, fault.New(fault.MalformedRequest, "the old size must not be larger than the size of the checkpoint")
	}
	return &submission{s, c, text}, nil
}

// accept returns the checkpoint of a request if it continues the one that was cosigned last.
func accept(v state.View, now state.Time, body string) (*cosigned, error) {
	s, err := verify(v, body)
	if err != nil {
		return nil, err
	}
	c := s.checkpoint
	last := lastCosigned(v, logID(c.Origin))
	switch {
	case s.Old != last.Size:
		return nil, fault.New(fault.GrowthMismatch, "the old size is not the one that was cosigned last; send a proof from that size").With("seen", last.Size)
	case c.Size == last.Size && c.Root != last.Root:
		return nil, fault.New(fault.PreconditionFailed, "the log had another root at this size, so its history has changed")
	}
	if err := chain.CheckGrowth(s.Hashes, last.Size, last.Root, c); err != nil {
		return nil, fault.New(fault.ValidationFailed, "the consistency proof does not lead from the old size to the checkpoint").Wrap(err)
	}
	if c.Size == last.Size {
		if now >= last.Since+state.Minute {
			last.Repeats, last.Since = 0, now
		}
		last.Repeats++
		if last.Repeats > maxRepeats {
			return nil, fault.New(fault.RateLimited, "this size was cosigned %d times in a minute; repeat the request later", maxRepeats).With("retry_after", int64(60))
		}
		return last, nil
	}
	return &cosigned{LogID: last.LogID, Size: c.Size, Root: c.Root, Note: s.Note}, nil
}

const exampleSubmission = "old 0\n\nlog.example/l1\n1\nAippeebat6pa5MPl5F9+l3ESp+Y1k4INvsHsc4ok+Tw=\n\n" +
	"— log.example/l1 L7tVMYgMWfahulx6da+iwFe5xbTcoi2gszlda2poe52fCzdUFDUCKntTNR4vfaVfmGQXSxFPdj9N2QlzVGXnTLkElg4=\n"
