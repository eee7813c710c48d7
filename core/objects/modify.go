package objects

import (
	"cmp"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ModifyInput is a change of an object that depends on its newest version.
type ModifyInput struct {
	ID      urn.ID  `json:"id" op:"path,id=obj" doc:"the object"`
	If      string  `json:"if,omitempty" op:"content,min=1" doc:"a filter without subqueries, such as data.stock >= 2; the request fails unless the object matches it"`
	Set     op.JSON `json:"set,omitempty" op:"content,max=256KiB" doc:"a JSON merge patch of the data, as in object.patch"`
	Add     op.JSON `json:"add,omitempty" op:"content,max=256KiB,pairs=number" doc:"for each path, such as data.stock, the number to add; a missing field counts as 0"`
	Insert  op.JSON `json:"insert,omitempty" op:"content,max=256KiB,pairs=item" doc:"for each path, such as data.tags, the values to append unless the list has them; a missing field counts as an empty list"`
	Remove  op.JSON `json:"remove,omitempty" op:"content,max=256KiB,pairs=item" doc:"for each path, the values to remove from the list, wherever they occur"`
	Reason  string  `json:"reason,omitempty" op:"content,max=1024" doc:"reason for the change, kept in the history"`
	Version uint64  `json:"version,omitempty" op:"min=1" doc:"the version that you read; the request fails if there is a newer one"`
	AllData bool    `json:"all_data,omitempty" op:"schema=2,since=13" doc:"change the object of any owner; requires the permissions data.read and data.write"`
}

// Modify writes a new version that it computes from the newest one, so the caller need not read the object first.
var Modify = op.NewCommand(Ops, op.Spec[ModifyInput, Object]{
	Name:    "modify",
	Since:   feature.ObjectModification,
	Schema:  2,
	Summary: "Add to numbers, and change lists and fields, if a condition holds.",
	Doc: "The condition and all parts apply to the newest version in one step, so concurrent calls that increment or decrement a counter do not conflict. " +
		"Numbers are added as exact decimals. Two parts cannot touch the same path. You also need the right to read the object, with the same key.",
	Route:  "POST /v1/objects/{id}/modify",
	Access: op.May("update", op.Write, func(in ModifyInput) op.Target { return op.Object(in.ID) }).Impersonable().InBranches(op.Drafts),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.InsufficientScope, fault.IsolationViolation, fault.VersionConflict, fault.PreconditionRequired,
		fault.PreconditionFailed, fault.PayloadTooLarge, fault.LimitExceeded, fault.ImportedObject, fault.AlreadyExists,
	},
	Example:    ModifyInput{ID: sample.Object, If: "data.title = 'draft'", Add: op.JSON(`{"data.views":1}`)},
	Result:     example,
	Undo:       op.Reversible("update the object with the data of the previous version"),
	Versioned:  true,
	Normalize:  checkModify,
	Options:    []op.Option{op.ReplacesContent, op.TakesTurns, op.TestsContent, op.WithRebuild(rebuild)},
	NeedsBasis: func(v *op.View, in any) bool { return in.(ModifyInput).If != "" || Checked(v, in.(ModifyInput).ID) },
}, modify)

// checkModify checks the input on the receiving node, since the log of a sealed cluster does not have it.
func checkModify(in *ModifyInput) *fault.Fault {
	if in.If == "" && len(in.Set)+len(in.Add)+len(in.Insert)+len(in.Remove) == 0 {
		return fault.InvalidInput("/set", "required", "the request changes nothing; send set, add, insert or remove")
	}
	if in.If != "" {
		if _, f := search.ParseCondition(in.If, "/if"); f != nil {
			return f
		}
	}
	_, f := edit.Parse(edit.Parts{Set: in.Set, Add: in.Add, Insert: in.Insert, Remove: in.Remove})
	return f
}

func modify(tx *op.Tx, in ModifyInput) (Object, error) {
	h, err := findUpdatable(tx, in.ID)
	if err != nil {
		return Object{}, err
	}

	if err := requireRead(tx, in.ID); err != nil {
		return Object{}, err
	}

	if f := h.checkVersion(tx, in.Version); f != nil {
		return Object{}, f
	}

	if len(in.Set) > 0 && in.If == "" { // only such a call can overwrite a change that its caller has not seen
		if f := h.checkStated(tx, in.Version); f != nil {
			return Object{}, f
		}
	}

	read := h // a condition on the version refers to the one before a takeover
	h, request, err := h.beginRequest(tx, true, in.Version)
	if err != nil {
		return Object{}, err
	}

	newest := current(tx, h)
	in.charge(tx, newest.Size)
	data, readMask := newest.UnmaskedText(tx), tx.View().Mask(in.ID)
	if in.If != "" {
		if err := read.checkCondition(tx, tx.TextOf([]byte(in.If)), data, readMask); err != nil {
			return Object{}, err
		}
	}

	c := changeOf(h, change.Request, change.Update)
	c.reason = reasonOf(tx, in.Reason, "")
	parts := []op.Text{tx.TextOf(in.Set), tx.TextOf(in.Add), tx.TextOf(in.Insert), tx.TextOf(in.Remove)}
	if c.Content, err = modified(data, parts, readMask, tx.View().MaskFor("update", in.ID)); err != nil {
		return Object{}, err
	}

	named, err := namedPaths(parts)
	if err != nil {
		return Object{}, err
	}

	c.Patch = &named
	if c.edit, err = in.edit(tx, h, data, c.Content, parts); err != nil {
		return Object{}, err
	}

	if request != nil {
		request.tests = in.If != ""
	}

	return c.commitRequest(tx, request)
}

// edit returns the encoded edit.Record of the call, given the data before and after it. Only a draft keeps the
// condition.
func (in *ModifyInput) edit(tx *op.Tx, h *Header, before, after op.Text, parts []op.Text) (op.Text, error) {
	var condition op.Text
	if h.IsDraft() || (tx.Branch() != "" && h.HomeID == "") {
		condition = tx.TextOf([]byte(in.If))
	}

	hasSteps := len(in.Add)+len(in.Insert)+len(in.Remove) > 0
	if text, plain := condition.Plain(); !feature.FieldUndo.Enabled(tx) || (!hasSteps && plain && len(text) == 0) {
		return op.Text{}, nil
	}

	return editOf(before, after, condition, parts)
}

// requireRead is MayRead for a command that cannot work without the content. It returns the denial.
func requireRead(tx *op.Tx, id urn.ID) error {
	if err := RequireReadScope(tx.View(), id); err != nil {
		return err
	}
	if err := tx.View().RequireReadData(op.Object(id)); err != nil {
		return err
	}
	return tx.RequireLevel("read", op.Read, op.Object(id))
}

// charge charges the work on the parts, and on stored content of a size.
func (in *ModifyInput) charge(tx *op.Tx, size uint64) {
	state.Charge(tx, (len(in.Add)+len(in.Insert)+len(in.Remove))*stepsWork)
	patchWork.Charge(tx, size)
	if len(in.Insert)+len(in.Remove) > 0 {
		elementsWork.Charge(tx, size)
	}
	if in.If != "" {
		elementsWork.Charge(tx, size)
	}
}

// checkCondition returns a fault unless the object matches a filter that names no hidden path. The basis has the answer
// also for plain content, because the Unicode tables by which filters compare texts differ between releases.
func (h *Header) checkCondition(tx *op.Tx, filter, data op.Text, mask *redaction.Mask) error {
	id := h.ID // with the version, it stands for the times and the creator
	if tx.CreatedID(id) {
		id = ""
	}
	name := filter.Subject()
	question := data.Subject().Question("if", string(name[:]), mask.Encode(), string(id), strconv.FormatUint(h.Version, 10), h.Type, string(h.OwnerID))
	answer, err := tx.Ask(question, func(r *op.Rehearsal) ([]byte, error) {
		text, err := filter.Open(r)
		if err != nil {
			return nil, err
		}

		condition, f := search.ParseCondition(string(text), "/if")
		if f != nil {
			return nil, op.Refusal{Fault: f}
		}

		// Earlier releases take any value for a match. Their commands also miss some paths that a query hides.
		isHidden := condition.IsAffectedBy(mask)
		if !feature.HiddenConditions.Enabled(tx) && (isHidden || condition.IsAffectedBy(r.View.Mask(id))) {
			return nil, op.Refusal{Fault: hiddenPart("if")}
		}

		if isHidden {
			return []byte(hiddenCondition), nil
		}

		content, err := data.Open(r)
		if err != nil {
			return nil, err
		}

		if !condition.Matches(&search.Document{Property: h.Property, Data: mask.Omit(content)}, op.TurnOf(r.View).Yield) {
			return nil, op.Refusal{Fault: conditionIsFalse(h.Version, condition.Warning())}
		}
		return nil, nil
	})

	if string(answer) == hiddenCondition {
		return hiddenPart("if")
	}

	return err
}

// hiddenCondition is the answer for a condition that names a hidden path. Unlike a Refusal it enters the log, so the
// audit trail records the denial.
const hiddenCondition = "hidden"

// hiddenPart returns the fault for a member of the input that names a hidden path. The log has it, so it must not
// contain the path.
func hiddenPart(part string) *fault.Fault {
	return fault.New(fault.PermissionDenied, "%s names content that is hidden from you; omit these paths", part).
		At(fault.Item{Pointer: "/" + part, Code: string(fault.PermissionDenied), Detail: "names a hidden path"})
}

// conditionIsFalse returns the fault for a version that does not match the member if. warning may be empty.
func conditionIsFalse(version uint64, warning string) *fault.Fault {
	detail := "the object does not match the condition, so nothing was changed; "
	detail += cmp.Or(warning, "read the object for its current values")
	return fault.New(fault.PreconditionFailed, "%s", detail).
		At(fault.Item{Pointer: "/if", Code: string(fault.PreconditionFailed), Detail: "is false"}).With("version", version)
}

// parseParts parses the texts of set, add, insert and remove.
func parseParts(texts [][]byte) (*edit.Edit, *fault.Fault) {
	return edit.Parse(edit.Parts{Set: texts[0], Add: texts[1], Insert: texts[2], Remove: texts[3]})
}

// modified returns the data after the parts of a call. They must not name a path that is hidden from the caller as a reader or as
// a writer.
func modified(data op.Text, parts []op.Text, readMask, writeMask *redaction.Mask) (op.Text, error) {
	return Derive([]string{"modify", readMask.Encode(), writeMask.Encode()}, func(texts [][]byte) ([]byte, error) {
		e, f := parseParts(texts[1:])
		if f != nil {
			return nil, f
		}

		for _, mask := range []*redaction.Mask{readMask, writeMask} {
			if part := e.HiddenPart(mask, texts[0]); part != "" {
				return nil, hiddenPart(part)
			}
		}

		changed, f := e.Apply(texts[0])
		if f != nil {
			return nil, f
		}

		err := checkLimits(changed)
		if err != nil && readMask != nil { // the details depend on hidden content
			return nil, tooLargeWithHidden()
		}

		return changed, err
	}, append([]op.Text{data}, parts...)...)
}

// namedPaths returns the Mutation.Patch for the parts of a call.
func namedPaths(parts []op.Text) (op.Text, error) {
	return Derive([]string{"modify paths"}, func(texts [][]byte) ([]byte, error) {
		e, f := parseParts(texts)
		if f != nil {
			return nil, f
		}
		named, f := e.Named()
		return named, f.ErrorOrNil()
	}, parts...)
}
