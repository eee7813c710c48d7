package objects

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Recipient describes where content goes. The zero Recipient is the caller of the view, which gets the content in a reply.
type Recipient struct {
	// Authorized skips MayRead, because the recipient has just sent the content, or its right to read it is decided already. Each use
	// needs an exception in tests/arch, with the reason.
	Authorized bool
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
	// IsPartial reports that the content is a copy from which the partner has hidden fields.
	IsPartial bool
	Err       error
}

// UnknownPaths stands among the hidden paths of a copy for those that the partner has hidden. It does not name them.
const UnknownPaths = "*"

// Hidden returns the paths that are hidden from the recipient.
func (o Output) Hidden() []string {
	if o.IsPartial {
		return append(o.Mask.Paths(), UnknownPaths)
	}

	return o.Mask.Paths()
}

// Erased reports whether the content is absent because it was erased.
func (o Output) Erased() bool { return o.Err != nil && fault.Is(o.Err, fault.Erased) }

// MayRead reports whether the caller may get the stored content of an object: it has the read level, no rule denies it, and its
// permission scopes include a query that returns the content. A query has passed the last test itself.
//
// Commands also ask it before they reveal content in another way, such as by an error. For them it is true below feature level 12.
func MayRead(v *op.View, id urn.ID) bool {
	inCommand := state.InCommand(v.Now)
	switch {
	case v.Caller.ID == op.System, inCommand && !feature.ReadChecks.Enabled(v.Now):
		return true
	case inCommand && !HasReadScope(v, id):
		return false
	}
	return v.Decide("read", op.Read, op.Object(id)).Allowed
}

// HasReadScope reports whether the permission scopes of the caller include a query that returns the content of an object.
func HasReadScope(v *op.View, id urn.ID) bool {
	permits := func(verb string) bool { return v.Caller.PermitsQuery("object", verb) }
	if slices.ContainsFunc([]string{"get", "get_version", "current_version", "versions"}, permits) {
		return true
	}
	if h, ok := Find(v.Now, id); ok && h.IsFile() { // lists of objects omit it
		return v.Caller.PermitsQuery("file", "list")
	}
	return permits("list") || permits("export")
}

// RequireReadScope returns the denial unless HasReadScope holds for an object that the caller sees.
func RequireReadScope(v *op.View, id urn.ID) error {
	if HasReadScope(v, id) {
		return nil
	}
	d := op.Decision{Visible: true, MissingScope: keyscope.Scope("object.get")}
	return &op.AccessDenied{Fault: d.Fault(op.Read), Action: "read", Target: op.Object(id), Decision: d}
}

// Output turns the stored content of the version into output, if the recipient may read it, and without the paths that are hidden
// from the recipient. It is the only function that does so.
//
// The output of a command may be stored, so it gets a Reference in place of content that is sealed, or will be.
func (x *Version) Output(v *op.View, to Recipient) (out Output) {
	if !to.Authorized && !MayRead(v, x.ObjectID) {
		return Output{Err: op.NotFound()}
	}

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
		return Output{Data: hide(data, to.Masks...), Salt: salt, IsPartial: x.isPartial(v.Now)}
	}

	mask := v.Mask(x.ObjectID)
	if mask != nil {
		RedactWork.Charge(v.Now, x.Size)
	}

	return Output{Data: v.Redact(mask, data), Mask: mask, Salt: salt, IsPartial: x.isPartial(v.Now)}
}
