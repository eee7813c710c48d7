package objects

import (
	"bytes"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
)

// Recipient describes where content goes. The zero Recipient is the caller of the view, which gets the content in a reply.
type Recipient struct {
	// Masks, unless nil, replace the mask of the caller, for another principal or for an earlier state of the rules.
	Masks []*redaction.Mask
	// Verbatim returns the stored bytes where nothing is hidden, for example so that they match their commitment.
	Verbatim bool
	// lastAttempt returns a failure that may pass as Output.Err. Otherwise that ends the read; see Version.Unmasked.
	lastAttempt bool
}

// Output is the content of a version as a recipient gets it, or the reason why it is absent.
type Output struct {
	Data op.JSON
	// Mask is the mask of the caller that was applied; nil if nothing is hidden, or if the recipient has its own masks.
	Mask *redaction.Mask
	// Salt is the salt of the commitment. Together with Data it allows guesses about hidden values to be tested.
	Salt [32]byte
	Err  error
}

// Erased reports whether the content is absent because it was erased.
func (o Output) Erased() bool { return o.Err != nil && fault.Is(o.Err, fault.Erased) }

// Output turns the stored content of the version into output, without the paths that are hidden from the recipient. It is the only
// function that does so. The caller of the method has checked that the recipient may read the object.
//
// The output of a command may be stored, so it gets a Reference in place of content that is sealed, or will be.
func (x *Version) Output(v *op.View, to Recipient) (out Output) {
	tx, inCommand := v.Now.(*op.Tx)
	if inCommand && !to.Verbatim && (x.Sealed() || tx.Concealed) && x.Origin != OriginImport {
		out.Mask = v.Mask(x.ObjectID)
		out.Data = hide(x.reference(), out.Mask)
		return out
	}
	data, salt, err := x.OpenUnmasked(v)
	if err != nil {
		if !to.lastAttempt {
			endIfTemporary(err)
		}
		return Output{Err: err}
	}
	if !to.Verbatim && x.Origin == OriginImport && bytes.ContainsAny(data, "\r\n") { // streams and exports have one item per line
		var f *fault.Fault
		if data, f = canon.Canonical(data); f != nil {
			return Output{Err: f}
		}
	}
	if to.Masks != nil {
		return Output{Data: hide(data, to.Masks...), Salt: salt}
	}
	mask := v.Mask(x.ObjectID)
	if mask != nil {
		RedactWork.Charge(v.Now, x.Size)
	}
	return Output{Data: v.Redact(mask, data), Mask: mask, Salt: salt}
}
