package objects

import (
	"bytes"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// PatchInput is a change of a part of an object's content.
type PatchInput struct {
	ID      urn.ID  `json:"id" op:"path,id=obj" doc:"the object"`
	Patch   op.JSON `json:"patch" op:"whole,required,content,max=256KiB" doc:"the changed fields, as a JSON merge patch (RFC 7396): null removes a field, objects are merged, and all other values replace the previous ones"`
	Reason  string  `json:"reason,omitempty" op:"query,content,max=1024" doc:"reason for the change, kept in the history"`
	Version uint64  `json:"version,omitempty" op:"query,min=1" doc:"the version that you read; the request fails if there is a newer one"`
	AllData bool    `json:"all_data,omitempty" op:"query,schema=2,since=13" doc:"change the object of any owner; requires the permission data.write"`
}

// Patch writes a new version in which only a part of the content is changed. The patch is applied to
// the newest version when the command runs, so concurrent patches of different members are both kept.
var Patch = op.NewCommand(Ops, op.Spec[PatchInput, Object]{
	Name:    "patch",
	Since:   feature.ObjectPatches,
	Schema:  2,
	Summary: "Change a part of an object's content.",
	Doc: "The patch is applied to the newest version, so concurrent changes of other fields are kept. Like an update, every patch creates a version. " +
		"It cannot set a field to null; use object.update for that. The reply has no data unless you can read the object with the same key.",
	Route:     "PATCH /v1/objects/{id}",
	Access:    op.May("update", op.Write, func(in PatchInput) op.Target { return op.Object(in.ID) }).Impersonable().InBranches(op.Drafts),
	Faults:    []fault.Code{fault.NotFound, fault.PermissionDenied, fault.IsolationViolation, fault.VersionConflict, fault.PreconditionRequired, fault.PayloadTooLarge, fault.LimitExceeded, fault.ImportedObject, fault.AlreadyExists, fault.PreconditionFailed},
	Example:   PatchInput{ID: sample.Object, Version: 1, Patch: op.JSON(`{"title":"final"}`)},
	Result:    example,
	Undo:      op.Reversible("update the object with the data of the previous version"),
	Versioned: true,
	Options: []op.Option{
		op.ReplacesContent,
		op.TestsContent,
		op.WithRebuild(func(v *op.View, id urn.ID) Object { return hideDenied(v, rebuild(v, id)) }),
	},
	NeedsBasis: func(v *op.View, in any) bool { return Checked(v, in.(PatchInput).ID) },
}, func(tx *op.Tx, in PatchInput) (Object, error) {
	out, err := update(tx, UpdateInput{ID: in.ID, Data: in.Patch, Reason: in.Reason, Version: in.Version}, func(newest *Version) (op.Text, error) {
		v := tx.View()
		mask := v.MaskFor("update", in.ID)
		patchWork.Charge(tx, newest.Size)
		if mask != nil { // the content is also redacted before and after the patch
			patchWork.Charge(tx, newest.Size)
		}
		return Derive([]string{"patch", mask.Encode()}, func(texts [][]byte) ([]byte, error) {
			return patched(v, in.ID, texts[0], texts[1], mask)
		}, newest.UnmaskedText(tx), tx.TextOf(in.Patch))
	})
	if err != nil || tx.OmitsContent {
		return out, err
	}
	return hideDenied(tx.View(), out), nil
})

// patched returns the content of an object after a patch, if it is within the limits.
func patched(v *op.View, id urn.ID, content, text op.JSON, mask *redaction.Mask) (op.JSON, error) {
	patch, f := canon.ParseObjects(text)
	if f != nil {
		return nil, f
	}
	changed, f := merge(content, patch, mask, func(content op.JSON) op.JSON { return v.Redact(mask, content) })
	if f != nil {
		return nil, f
	}
	err := checkLimits(changed)
	if err != nil && (mask != nil || !MayRead(v, id)) { // the details depend on hidden content
		return nil, tooLargeWithHidden()
	}
	return changed, err
}

// tooLargeWithHidden replaces the error of checkLimits for a caller that does not see all of the content.
func tooLargeWithHidden() error {
	return fault.New(fault.PayloadTooLarge, "the patched content would be too large; remove fields, or use several objects")
}

// hideDenied removes the content from the reply of a patch if a rule denies reading it. From feature.ReadChecks,
// MayRead covers that.
func hideDenied(v *op.View, o Object) Object {
	if feature.HiddenPatchReplies.Enabled(v) && !feature.ReadChecks.Enabled(v.Now) && v.RuleDeniesRead(o.ID) {
		o.Data, o.Redacted = nil, nil
	}
	return o
}

// merge returns the content after a patch. The caller may not see all of the content: hidden members
// remain, and a patch that would change them is rejected.
func merge(content op.JSON, patch canon.Value, mask *redaction.Mask, redact func(op.JSON) op.JSON) (op.JSON, *fault.Fault) {
	before, f := canon.ParseObjects(content)
	if f != nil {
		return nil, f
	}
	seen, visible, ok := before, patch, true
	shown := redact(content)
	hides := !bytes.Equal(shown, content)
	if hides {
		if seen, f = canon.ParseObjects(shown); f != nil {
			return nil, f
		}
		visible, ok = visiblePatch(before, seen, patch)
	}
	ok = ok && !mask.Protects(patch, seen)
	after := op.JSON(canon.Merge(before, visible).Append(nil))
	// The caller must see exactly what the patch describes. This also rejects a hidden member that
	// does not exist yet, so that the result does not depend on its existence.
	if now := redact(after); ok && (hides || !bytes.Equal(now, after)) {
		ok = bytes.Equal(now, canon.Merge(seen, patch).Append(nil))
	}
	if !ok {
		return nil, fault.New(fault.PermissionDenied, "the patch changes content that is hidden from you; omit these fields")
	}
	return after, nil
}

// visiblePatch returns the members of a patch that change what the caller sees. It returns false if the
// patch replaces a value that is at least partly hidden.
func visiblePatch(stored, seen, patch canon.Value) (visible canon.Value, ok bool) {
	visible = canon.Value{Kind: canon.Object}
	for _, m := range patch.Members {
		was, exists := stored.Get(m.Name)
		shown, isShown := seen.Get(m.Name)
		switch {
		case !exists, isShown && shown.Equal(was):
		case !isShown && m.Value.Kind == canon.Null, isShown && shown.Equal(m.Value):
			continue
		case was.Kind == canon.Object && shown.Kind == canon.Object && m.Value.Kind == canon.Object:
			if m.Value, ok = visiblePatch(was, shown, m.Value); !ok {
				return canon.Value{}, false
			}
		default:
			return canon.Value{}, false
		}
		visible.Members = append(visible.Members, m)
	}
	return visible, true
}

// checkLimits returns an error if object.update would not accept the content.
func checkLimits(content op.JSON) error {
	if len(content) > canon.MaxContent {
		return fault.New(fault.PayloadTooLarge, "the patched content would have %d bytes, and the maximum is %d; remove fields, or use several objects", len(content), canon.MaxContent)
	}
	// The limits on names and levels apply to a whole input.
	input := append(append([]byte(`{"data":`), content...), `,"id":"","reason":"","version":1}`...)
	if _, f := canon.Canonical(input); f != nil {
		return f
	}
	return nil
}
