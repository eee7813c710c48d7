package contract

import (
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Applies reports whether a contract applies to the objects of a type in an organization.
func Applies(v state.View, typ string, org urn.ID) bool { return len(Applying(v, typ, org)) > 0 }

// CheckWrite asks the basis for the verdict of the current contracts on the content of a change.
func CheckWrite(tx *op.Tx, change *objects.Mutation) error {
	change.ChargeParse(tx)
	all := Applying(tx, change.After.Type, change.After.OrgID)
	about := append(make([]string, 0, 5), Entity)
	for _, c := range all {
		about = append(about, string(c.ID), strconv.FormatUint(c.Version, 10))
	}
	var mask *redaction.Mask
	if change.After.Version > 1 || !change.Written() { // the caller has sent all of a first version
		mask = tx.View().MaskFor("update", change.After.ID)
		about = append(about, mask.Paths()...)
	}
	blind := !change.Sent() && !objects.MayRead(tx.View(), change.After.ID)
	patch := optional.Or(change.Patch, op.Text{})
	if blind {
		name := patch.Subject()
		about = append(about, "\x00blind", string(name[:]))
	}
	warning, err := tx.Ask(change.Subject().Question(about...), func(r *op.Rehearsal) ([]byte, error) {
		budget := op.Local[Budget](r)
		budget.Turn = op.TurnOf(r.View)
		content, err := change.Content.Open(r)
		if err != nil {
			return nil, err
		}
		validator := validatorFor(r.View, mask)
		if blind {
			if validator, err = limitedToPatch(validator, r, patch); err != nil {
				return nil, err
			}
		}
		warning, f := Enforce(validator, all, content, budget)
		if f != nil {
			return nil, op.Refusal{Fault: fit(f, fullVerdicts-r.Size, "the data does not satisfy the contract of its type")}
		}
		if r.Size+len(warning) > fullVerdicts {
			warning = cut(warning)
		}
		return []byte(warning), nil
	})
	change.Warn(string(warning))
	return err
}

// The verdicts on all objects of a command must fit into its log entry. After fullVerdicts bytes, each has only its
// first violation, with texts of at most briefText bytes.
const (
	fullVerdicts = 64 << 10
	briefText    = 128
)

// fit shortens a fault whose texts need more than room bytes. Its detail is then the summary.
func fit(f *fault.Fault, room int, summary string) *fault.Fault {
	room -= len(f.Detail)
	for _, item := range f.Items {
		room -= len(item.Pointer) + len(item.Detail)
	}
	if room < 0 && len(f.Items) > 0 {
		first := f.Items[0]
		f.Detail = summary
		f.Items = []fault.Item{{Pointer: cut(first.Pointer), Code: first.Code, Detail: cut(first.Detail)}}
	}
	return f
}

func cut(text string) string { return strings.ToValidUTF8(text[:min(len(text), briefText)], "") }
