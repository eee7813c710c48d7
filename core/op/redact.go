package op

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Mask returns the paths of an object that the current redaction rules hide from the caller; nil if there are none.
func (v *View) Mask(object urn.ID) *redaction.Mask { return v.MaskFor("read", object) }

// MaskFor is Mask for a caller that performs another action, and might not be able to read the object.
func (v *View) MaskFor(action string, object urn.ID) *redaction.Mask {
	r := v.request(action, Read, Object(object))
	r.Masks = v.Masks
	return v.Authorizer.Mask(v.Now, r)
}

// Redact returns the part of an object's content that a mask leaves visible. Every operation that returns object content must
// pass it through Redact, with the caller's Mask of the object.
func (v *View) Redact(mask *redaction.Mask, content JSON) JSON {
	shown, reached := mask.Rewrite(content)
	// A rehearsal also redacts sealed content, and must not need more work than its command.
	if tx, inCommand := v.Now.(*Tx); inCommand && tx.Rehearsal == nil {
		state.Charge(tx, max(reached/growthBlock-len(content)/growthBlock, 0)*growthWork)
	}
	return shown
}

// Callers charge the size of stored content, but replacements in a list can make it 500 times as large. growthWork is the price of
// each further block of growthBlock bytes.
const (
	growthBlock = 4 << 10
	growthWork  = 3 * state.RecordWork
)

// HasHiddenPaths is the reason of RequireUnredacted.
var HasHiddenPaths = fault.Reason("object-redacted", "a redaction rule hides fields of the object from you; "+
	"change other fields with object.patch, or ask a principal that reads all of it")

// RequireUnredacted returns an *AccessDenied if the caller has access to an object, but with hidden paths. It is for actions that need or
// replace all of the content, or open another way to it. The caller checks the level first.
func (v *View) RequireUnredacted(action string, object urn.ID) error {
	if mask := v.MaskFor(action, object); mask != nil {
		f := fault.New(fault.PermissionDenied, "%s", HasHiddenPaths).With("redacted", mask.Paths())
		return &AccessDenied{Fault: f, Action: action, Target: Object(object), Decision: Decision{Visible: true}}
	}
	return nil
}

// IsRedaction reports whether RequireUnredacted has returned the denial.
func (r *AccessDenied) IsRedaction() bool { return r.Fault.Detail == HasHiddenPaths }

// MaskBudget limits the total redaction.Ways.Cost of the masks that one call computes.
type MaskBudget struct {
	Limit int
	spent int
}

// CommandMaskLimit is about 0.1 seconds, since all other commands wait. It applies to commands without a budget of work.
const CommandMaskLimit = 4 << 20

// Spend counts the cost of a mask. A nil budget counts nothing.
func (b *MaskBudget) Spend(cost int) {
	if b != nil {
		b.spent += cost
	}
}

// Spent returns the cost of the masks so far.
func (b *MaskBudget) Spent() int { return b.spent }

// Exceeded reports whether the masks have cost more than the limit.
func (b *MaskBudget) Exceeded() bool { return b.spent > b.Limit }

// HasRoom reports whether three quarters of the budget are left. A command that works through a list of objects stops
// when they are not, and a later command continues.
func (b *MaskBudget) HasRoom() bool { return b.spent <= b.Limit/4 }

// TooManyMasks returns the fault that replaces the result of a command that has exceeded its MaskBudget.
func TooManyMasks() *fault.Fault {
	return fault.New(fault.LimitExceeded, "too many paths of redaction rules apply to this call; change fewer objects at once, or bind fewer rules")
}
