package contract

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// CoversExisting reports whether the reference has existing: true.
func (r ObjectReference) CoversExisting() bool { return optional.Or(r.Existing, false) }

// CountsAllReferrers reports whether the reference has all_referrers: true.
func (r ObjectReference) CountsAllReferrers() bool { return optional.Or(r.AllReferrers, false) }

// Inherits reports whether the reference has inherit: true.
func (r ObjectReference) Inherits() bool { return optional.Or(r.Inherit, false) }

// prepareOptions keeps members out of the log that a node of an earlier release would refuse. The pipeline checks the
// feature level only for the members of the input itself.
func prepareOptions(env op.Env, references []ObjectReference) error {
	given := false
	for i := range references {
		r := &references[i]
		r.Build = nil
		given = given || r.Existing != nil || r.AllReferrers != nil || r.Inherit != nil
	}

	if !given {
		return nil
	}

	return op.Inspect(env, func(v *op.View) error {
		const name = "a reference with existing, all_referrers or inherit"
		return system.CheckLevel(v, name, feature.ReferenceOptions.Level()).ErrorOrNil()
	})
}

// setOptions validates the options of an input, and gives them their stored form. was is the same declaration in the
// current version, or has no options. at is the JSON Pointer of the reference, and org the owner of the contract.
func (r *ObjectReference) setOptions(at string, was *ObjectReference, org urn.ID) *fault.Fault {
	if r.CountsAllReferrers() && r.OnDelete != Restrict {
		return fault.Invalid(at+"/all_referrers", "needs on_delete restrict; set that, or omit all_referrers")
	}

	if r.CountsAllReferrers() && org != "" {
		return fault.Invalid(at+"/all_referrers", "is only for contracts of the cluster; ask a cluster administrator")
	}

	r.Existing = onlyTrue(cmp.Or(r.Existing, was.Existing))
	r.AllReferrers = onlyTrue(cmp.Or(r.AllReferrers, was.AllReferrers))
	r.Inherit = onlyTrue(cmp.Or(r.Inherit, was.Inherit))

	return nil
}

// checkInherit validates inherit in the next references, which have the order of the input.
func (c *Contract) checkInherit(in SetInput, next []ObjectReference, schema canon.Value) *fault.Fault {
	for i, r := range next {
		at := "/references/" + strconv.Itoa(i) + "/inherit"
		marksList := !strings.Contains(r.Path, "`") && strings.Contains(in.References[i].Path, "[")
		switch {
		case !r.Inherits():
		case c.OrgID != "":
			return fault.Invalid(at, "is only for contracts of the cluster; ask a cluster administrator")
		case marksList || hasList(schema, r.Names):
			return fault.Invalid(at, "cannot be set for a path that steps into a list")
		case slices.ContainsFunc(next[:i], ObjectReference.Inherits):
			return fault.Invalid(at, "can be set for only one reference of a type")
		}
	}

	return nil
}

func onlyTrue(option *bool) *bool {
	if optional.Or(option, false) {
		return option
	}

	return nil
}
