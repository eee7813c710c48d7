package guards

import (
	"bytes"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// shareExaminers returns the examiners of the commands that share objects, and of the setting that refuses personal
// ones. A plugin shares only into its own scope, whose organization its objects have.
func shareExaminers() []op.Examiner {
	return []op.Examiner{
		op.Examine(tenancy.Project, ofProject).If("", mayProjectPersonal),
		op.Examine(objects.Create, ofCreate).If("scope_id", mayCreatePersonal),
		op.Examine(objects.CreateMany, ofCreateMany).If("scope_id", mayCreatePersonal),
		op.Examine(portable.Upsert, ofUpsertedData).If("", mayExamineUpsert),
		op.Examine(portable.Import, ofImportedData).If("", mayExamineImport),
		op.Examine(flow.Promote, ofPromote).If("", mayExaminePromote),
		op.Examine(branch.Merge, ofMerge),
		op.Examine(environments.Create, ofEnvironment).If("object_ids", namesNoOrg),
		op.Examine(temporal.Create, ofRollbackCreate).If("", mayExamineRollbackCreate),
		op.Examine(environments.Restore, ofRollback[environments.RestoreInput]).If("", mayExamineRollback),
		op.Examine(org.Update, ofExistingShares).If("personal_objects", nil),
	}
}

// namesNoOrg reports whether a call is not restricted. One that is sees either no personal object or no organization.
func namesNoOrg(call op.Applied) bool { return call.OrgID == "" }

// mayShareInOrg reports whether a call may have shared a personal object into a scope of an organization. An object,
// which may be empty, never leaves its organization, and a scope has its own from the start. So an old state suffices
// to exclude that.
func mayShareInOrg(call op.Applied, scope, object urn.ID) bool {
	if !namesNoOrg(call) {
		return false
	}

	possible := true
	call.Peek(func(v state.View) {
		org, known := tenancy.OrgOf(v, scope)
		possible = (!known || org != "") && tenancy.OrgOfTarget(v, op.Object(object)) == ""
	})

	return possible
}

func mayProjectPersonal(call op.Applied) bool {
	object := call.ID("object_id")
	if !mayShareInOrg(call, call.ID("id"), object) {
		return false
	}

	// The node may not have an object yet that the same batch has created.
	quoted := `"` + string(object) + `"`

	return !slices.ContainsFunc(call.Earlier, func(output []byte) bool {
		return string(canon.Peek(output, "id")) == quoted && canon.Peek(output, "org_id") != nil
	})
}

func mayExaminePromote(call op.Applied) bool {
	return call.ID("id").IsBranch() || (call.ID("scope_id") != "" && mayPromotePersonal(call))
}

func mayPromotePersonal(call op.Applied) bool {
	if !mayShareInOrg(call, call.ID("scope_id"), "") {
		return false
	}

	var org urn.ID
	call.Peek(func(v state.View) { org, _ = tenancy.OrgOf(v, objects.HomeOf(call.ID("id"))) })

	return org == ""
}

// mayCreatePersonal is mayShareInOrg for new objects, which the node may not have yet. All have the same organization.
func mayCreatePersonal(call op.Applied) bool {
	if !namesNoOrg(call) {
		return false
	}

	first := call.Output
	if items := canon.Peek(call.Output, "items"); len(items) > 2 {
		first = items[1:]
	}

	return canon.Peek(first, "org_id") == nil && mayShareInOrg(call, call.ID("scope_id"), "")
}

func mayRollBackShare(call op.Applied) bool {
	return bytes.Contains(call.Output, []byte(`"entity":"`+tenancy.EntityProjection+`"`))
}

func mayExamineRollback(call op.Applied) bool {
	return mayRollBackShare(call) || mayRollBackTarget(call) || mayRestoreInvalid(call)
}

func mayExamineRollbackCreate(call op.Applied) bool {
	return temporal.MayHaveFindings(call) || mayExamineRollback(call)
}

func ofProject(v *op.View, _ tenancy.ProjectInput, out tenancy.Projection) []finding {
	return ofShares(v, out.ScopeID, "/object_id", out.ObjectID)
}

func ofCreate(v *op.View, in objects.CreateInput, out objects.Object) []finding {
	return ofShares(v, in.ScopeID, "/scope_id", out.ID)
}

func ofCreateMany(v *op.View, in objects.CreateManyInput, out objects.CreateManyOutput) []finding {
	var created []urn.ID
	for _, o := range out.Items {
		created = append(created, o.ID)
	}

	return ofShares(v, in.ScopeID, "/scope_id", created...)
}

func ofUpsert(v *op.View, in portable.UpsertInput, out portable.Upserted) []finding {
	if out.Existing {
		return nil
	}

	return ofShares(v, in.ScopeID, "/scope_id", out.ID)
}

func ofImport(v *op.View, in portable.ImportInput, out portable.ImportOutput) []finding {
	var created []urn.ID
	for _, r := range out.Items {
		if r.Status == portable.Created {
			created = append(created, r.ID)
		}
	}

	if !out.DryRun || len(created) == 0 {
		return ofShares(v, in.ScopeID, "/scope_id", created...)
	}

	// A dry run has created no object that could be looked up.
	org, f := v.Authorizer.OrgOfNew(v.View, v.Caller.ID, v.SharingInto(in.ScopeID).OrgID(), v.Time)
	if org != "" || f != nil {
		return nil
	}

	return ofPersonalShare(v, in.ScopeID, "/scope_id")
}

func ofPromote(v *op.View, in flow.PromoteInput, out flow.Promotions) []finding {
	var promoted []urn.ID
	for _, p := range out.Items {
		if p.Allowed {
			promoted = append(promoted, p.ObjectID)
		}
	}

	return append(ofShares(v, in.ScopeID, "/scope_id", promoted...), ofProposedScopes(v, in, promoted)...)
}

func ofMerge(v *op.View, in branch.MergeInput, out branch.Merged) []finding {
	created := map[urn.ID][]urn.ID{}
	for _, r := range out.Items {
		if r.Result == branch.Created {
			created[in.ScopeOf(r)] = append(created[in.ScopeOf(r)], r.ID)
		}
	}

	var found []finding
	for _, scope := range slices.Sorted(maps.Keys(created)) {
		found = append(found, ofShares(v, scope, "/scope_id", created[scope]...)...)
	}

	return slices.Concat(found, ofMergedDeletions(v, out), ofSplitCommands(v, in, out), ofUncheckedCascades(out))
}

func ofEnvironment(v *op.View, in environments.CreateInput, out environments.Environment) []finding {
	return ofShares(v, out.ScopeID, "/object_ids", in.ObjectIDs...)
}

func ofRollbackCreate(v *op.View, in temporal.CreateInput, out temporal.Outcome) []finding {
	return append(ofRollback(v, in, out), temporal.Findings(v, in, out)...)
}

func ofRollback[In any](v *op.View, in In, out temporal.Outcome) []finding {
	return slices.Concat(ofRolledBackShares(v, out), ofRolledBackTargets(v, out), ofRestoredData(v, in, out))
}

// ofRolledBackShares returns the first finding of the shares that are active after a rollback, and of those that have
// ended. Only the owner of an object can restore its share.
func ofRolledBackShares(v *op.View, out temporal.Outcome) []finding {
	var restored, ended []finding
	for _, r := range out.Ranges {
		if r.Entity != tenancy.EntityProjection || out.DryRun {
			continue
		}

		switch p, ok := tenancy.FindProjection(v, r.TargetID); {
		case !ok:
		case !p.Live() && ended == nil:
			ended = ofEndedShare(v, p.ScopeID, p.ObjectID, "")
		case p.Live() && restored == nil && state.OrZero(objects.Find(v, p.ObjectID)).OwnerID == v.Caller.ID:
			restored = ofShares(v, p.ScopeID, "", p.ObjectID)
		}
	}

	return append(restored, ended...)
}

// ofShares returns one finding if the caller has shared some objects into a scope of an organization, and one of them
// is personal.
func ofShares(v *op.View, scope urn.ID, pointer string, shared ...urn.ID) []finding {
	isPersonal := func(id urn.ID) bool {
		h, ok := objects.Find(v, id)
		return ok && h.OrgID == ""
	}
	if !slices.ContainsFunc(shared, isPersonal) {
		return nil
	}

	return ofPersonalShare(v, scope, pointer)
}

// ofPersonalShare is ofShares for a personal object. An outsider that shares into a public scope gets no finding,
// since it cannot see that the scope belongs to an organization.
func ofPersonalShare(v *op.View, scope urn.ID, pointer string) []finding {
	id, _ := tenancy.OrgOf(v, scope)
	if org, ok := tenancy.Find(v, id); !ok || !seesOrg(v, org) {
		return nil
	}

	return []finding{{
		Code: "personal-object", Pointer: pointer,
		Detail: "the object is personal, so the guards of the scope's organization do not cover it",
		Fix:    "hand it over with org.adopt, and create objects with the header Weir-Org: " + string(id),
	}}
}
