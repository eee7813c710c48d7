package contract

import (
	"cmp"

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

// prepareOptions keeps members out of the log that a node of an earlier release would refuse. The pipeline checks the
// feature level only for the members of the input itself.
func prepareOptions(env op.Env, references []ObjectReference) error {
	given := false
	for i := range references {
		r := &references[i]
		r.Build = nil
		given = given || r.Existing != nil || r.AllReferrers != nil
	}

	if !given {
		return nil
	}

	return op.Inspect(env, func(v *op.View) error {
		const name = "a reference with existing or all_referrers"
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

	return nil
}

func onlyTrue(option *bool) *bool {
	if optional.Or(option, false) {
		return option
	}

	return nil
}
