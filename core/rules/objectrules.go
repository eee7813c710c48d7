package rules

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// The owner of an object can create rules for it. If the object belongs to an organization, these rules must not
// outrank it.

// isRecovery reports whether an owner of the object's organization deletes, restores or rolls back the object of
// another principal.
func (r *Request) isRecovery(v state.View) bool {
	recovers := slices.Contains([]string{"delete", "restore", "rollback", objects.ActionPurge}, r.Action)
	rollsBack := r.Effect && r.Action == "update"
	if !recovers && !rollsBack {
		return false
	}

	if !feature.OrgOutranksAuthors.Enabled(v) {
		return false
	}

	h, ok := objects.Find(v, cmp.Or(r.Parent, r.Object))

	return ok && h.OrgID != "" && h.OwnerID != r.Principal && org.IsOwner(v, h.OrgID, r.Principal, r.Time)
}

// overseenByCaller reports whether the rule belongs to an object of an organization that the caller owns. The caller
// can then read the rule and end it.
func (r *row) overseenByCaller(v *op.View) bool {
	if r.ObjectID == "" || !feature.OrgOutranksAuthors.Enabled(v.Now) {
		return false
	}

	h, ok := objects.Find(v.Now, r.ObjectID)

	return ok && r.inOrg(v) && ownsOrg(v, h.OrgID)
}

var hidesProtected = fault.Reason("hides-protected-path",
	"a rule of an object cannot hide a field that a rule of its organization or of the cluster protects; "+
		"leave the field out, or ask an owner of the organization for a rule that hides it")

// checkHidden returns a fault if the rule of an object begins to hide a path that its organization protects. Otherwise
// the author of a rejected report could hide the rejection. hidden are the fields that the rule has hidden so far.
func (r *row) checkHidden(tx *op.Tx, hidden []redaction.Field) *fault.Fault {
	if r.ObjectID == "" || !r.hides() || !feature.OrgOutranksAuthors.Enabled(tx) {
		return nil
	}

	protected := protectedIn(tx, state.OrZero(objects.Find(tx, r.ObjectID)))
	for _, field := range r.Body.Hide {
		wasHidden := slices.ContainsFunc(hidden, func(f redaction.Field) bool { return f.Path == field.Path })
		if wasHidden || !overlapsAny(tx, protected, field.Path) {
			continue
		}

		pointer := "/conditions/" + memberRedactions + "/" + canon.Pointer(field.Path)

		return fault.New(fault.PermissionDenied, "%s", hidesProtected).
			At(fault.Item{Pointer: pointer, Code: "protected", Detail: "is protected by a rule"})
	}

	return nil
}

// WithoutTextsIfProtected returns the fields of a redaction, with the default texts for each path that is protected in
// an object of an organization.
func WithoutTextsIfProtected(v state.View, h *objects.Header, fields []redaction.Field) []redaction.Field {
	protected := protectedIn(v, h)

	return slicesx.Map(fields, func(f redaction.Field) redaction.Field {
		if f.HasOwnTexts() && overlapsAny(v, protected, f.Path) {
			return f.WithDefaultTexts()
		}

		return f
	})
}

func overlapsAny(v state.View, paths []string, path string) bool {
	return slices.ContainsFunc(paths, func(other string) bool {
		state.Charge(v, 4*state.StepWork+(len(path)+len(other))*state.ByteWork)

		return redaction.Overlap(other, path)
	})
}

// HidesAny is the objects.Check.Applies of CheckAdopted.
func HidesAny(v state.View, _ string, _ urn.ID) bool { return Redacts(v) }

// CheckAdopted applies checkHidden to the rules of an object that enters an organization.
func CheckAdopted(tx *op.Tx, c *objects.Mutation) error {
	if c.Before.OrgID == c.After.OrgID { // a rollback to data from before the adoption
		return nil
	}

	for _, r := range boundRules(tx, target{TargetObject, string(c.After.ID)}, true) {
		if f := r.checkHidden(tx, nil); f != nil {
			return f
		}
	}

	return nil
}

// protectedIn returns the paths of an organization's object that are protected from its owner, or from other callers.
func protectedIn(v state.View, h *objects.Header) (paths []string) {
	if h.OrgID == "" {
		return nil
	}

	parent := state.OrZero(objects.Find(v, h.ParentID))
	hasType := func(typ string) bool { return typ == h.Type || typ == parent.Type }
	book := newRuleCache(v, loadCounts(v), false)

	for _, t := range []target{
		{TargetScope, string(h.OrgID)},
		{TargetObjectType, h.Type},
		{TargetObjectType, parent.Type},
		{TargetObject, string(h.ID)},
		{TargetObject, string(parent.ID)},
	} {
		for _, r := range book.rules(t) {
			types := r.Body.When.values(attrObjectType)
			if !r.belongsToObject() && (types == nil || slices.ContainsFunc(types, hasType)) {
				paths = append(paths, r.Body.When.values(attrPaths)...)
			}
		}
	}

	return redaction.CoveredTexts(contract.RenamedFields(v, h.Type), paths)
}
