package guards

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

// A deletion can pass a reference with on_delete restrict: the referrer has another owner than a personal target, is
// only offered, or has its value from before the declaration. The functions of this file report that.

const (
	// peekedContracts is the number of contracts that the precondition of a deletion reads.
	peekedContracts = 32
	// reportedDeletions limits the findings of a call that deletes many objects.
	reportedDeletions = 20
)

// mayIgnoreReferrers reports whether a reference may restrict the type of a deleted object.
func mayIgnoreReferrers(call op.Applied) bool {
	possible := true
	call.Peek(func(v state.View) {
		if h, known := objects.Find(v, call.ID("id")); known {
			found, complete := restrictionsOf(v, h, peekedContracts)
			possible = len(found) > 0 || !complete
		}
	})

	return possible
}

// mayRestrict reports whether any object has a reference that restricts or cascades.
func mayRestrict(call op.Applied) bool {
	possible := true
	call.Peek(func(v state.View) { possible = references.InUse(v, "", "") })

	return possible
}

func mayRollBackTarget(call op.Applied) bool {
	return bytes.Contains(call.Output, []byte(`"entity":"`+op.EntityObject+`"`)) && mayRestrict(call)
}

// restriction is a reference with on_delete restrict, and the contract that declares it.
type restriction struct {
	contract *contract.Contract
	contract.Declared
}

// restrictionsOf returns the references that restrict the type of an object. It reads a limited number of contracts of
// the cluster and of the object's organization, and reports whether these were all.
func restrictionsOf(v state.View, target *objects.Header, limit int) (found []restriction, complete bool) {
	complete = true
	for _, org := range slices.Compact([]urn.ID{"", target.OrgID}) {
		types := contract.ActiveTypes(v, org, limit)
		complete = complete && len(types) < limit
		for _, typ := range types {
			c, _ := contract.FindActive(v, typ, org)
			for _, r := range c.References {
				if r.OnDelete == contract.Restrict && r.Type == target.Type {
					found = append(found, restriction{c, c.Declare(v, r)})
				}
			}
		}
	}

	return found, complete
}

func ofDelete(v *op.View, in objects.DeleteInput, _ op.Nothing) []finding { return ofDeleted(v, in.ID) }

func ofRolledBackTargets(v *op.View, out temporal.Outcome) []finding {
	var changed []urn.ID
	for _, r := range out.Ranges {
		if r.Entity == op.EntityObject && !out.DryRun {
			changed = append(changed, r.TargetID)
		}
	}

	return ofDeleted(v, changed...)
}

func ofMergedDeletions(v *op.View, out branch.Merged) []finding {
	var deleted []urn.ID
	for _, r := range out.Items {
		if r.Result == branch.Deleted && !out.DryRun {
			deleted = append(deleted, r.ID)
		}
	}

	return ofDeleted(v, deleted...)
}

// ofDeleted returns a finding for each of some objects that is deleted, although a referrer that the caller can read
// has it as the target of a reference with on_delete restrict.
func ofDeleted(v *op.View, ids ...urn.ID) (found []finding) {
	for _, id := range ids {
		h, ok := objects.Find(v, id)
		if !ok || h.Lifecycle == objects.Active || h.HomeID != "" || len(found) == reportedDeletions {
			continue
		}

		if referrer, fix := ignoredReferrer(v.WithoutOffers(), h); referrer != "" {
			const format = "%s is deleted, although %s refers to it with on_delete restrict"
			found = append(found, finding{Code: "referrers-ignored", Detail: fmt.Sprintf(format, id, referrer), Fix: fix})
		}
	}

	return found
}

// ignoredReferrer returns a referrer for ofDeleted, and the fix for the reason why it has not counted.
func ignoredReferrer(v *op.View, target *objects.Header) (referrer urn.ID, fix string) {
	const restore = "restore the object if it is still needed"

	for h := range references.Restricting(v, target) {
		if !mayName(v, h) {
			continue
		}

		if target.OrgID == "" {
			return h.ID, restore + "; only referrers of the same owner protect a personal object, so use an organization"
		}

		return h.ID, restore + "; with all_referrers, a contract of the cluster counts each referrer in the organization"
	}

	all, _ := restrictionsOf(v, target, comparedContracts)
	for _, r := range all {
		if !isUsedBefore(v, r.contract, r.Since) || references.IsComplete(v, &r.Declared) {
			continue
		}

		if id := r.searchReferrer(v, target.ID); id != "" {
			return id, restore + "; restrict covers earlier values once the reference is built with existing: true"
		}
	}

	return "", ""
}

// searchReferrer returns a referrer from the caller's list of objects, which also has the values without a link.
func (r *restriction) searchReferrer(v *op.View, target urn.ID) urn.ID {
	in := objects.ListInput{Type: r.contract.Type, Paging: op.Paging{Limit: reportedDeletions}}
	refersAt := func(names []string) string {
		return fmt.Sprintf("%s = '%s'", append(search.Path{search.Data}, names...), target)
	}
	in.Filter = strings.Join(slicesx.Map(append([][]string{r.Names}, r.Aliases...), refersAt), " OR ")

	if !op.Authorize(objects.List.Operation, *v, in).Allowed {
		return ""
	}

	out, err := objects.List.Answer(v, in)
	if err != nil {
		return "" // the caller could not run this query either
	}

	for _, o := range out.(op.Page[objects.Object]).Items {
		h, ok := objects.Find(v, o.ID)
		applies := ok && !h.IsImport() && (r.contract.OrgID == "" || r.contract.OrgID == h.OrgID)
		if applies && !v.Mask(h.ID).Affects(r.Names) && mayName(v, h) {
			return h.ID
		}
	}

	return ""
}

// mayName reports whether a finding may reveal a value of an object that the caller can read. No read is recorded.
func mayName(v *op.View, h *objects.Header) bool {
	mode := reads.Mode(v.Now, &v.Caller, &op.Record{TargetType: h.Type}, &op.Decision{})
	return mode != reads.Strict && objects.HasReadScope(v, h.ID)
}
