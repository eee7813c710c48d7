package guards

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// partnerExaminers returns the examiners that report an object as sent to a partner, or its files as not sent.
// A create has none: its caller has chosen the scope, and a new object has no files.
func partnerExaminers() []op.Examiner {
	return []op.Examiner{
		examineWrite(objects.Update),
		examineWrite(objects.Patch),
		examineWrite(objects.Modify),
		op.Examine(objects.Restore, ofSentRestore).If("", hasConnectors),
		op.Examine(portable.Upsert, ofSentUpsert).If("", returnsOutgoing),
		op.Examine(portable.Import, ofSentImport).If("key", hasConnectors),
		op.Examine(blob.Put, ofSentPut).If("", namesOutgoing("id")),
		op.Examine(blob.CreateUpload, ofSentUpload).If("", namesOutgoing("object_id")),
		op.Examine(blob.Update, ofSentFileUpdate).If("", namesOutgoing("id")),
		op.Examine(blob.Delete, ofSentFileDelete).If("", namesOutgoing("id")),
		op.Examine(branch.Merge, ofSentMerge).If("", hasConnectors),
		op.Examine(tenancy.Project, ofSentShare).If("", sharesOutward("id")),
		op.Examine(flow.Promote, ofSentPromotion).If("scope_id", sharesOutward("scope_id")),
		op.Examine(temporal.Create, ofSentRollback[temporal.CreateInput]).If("", hasConnectors),
		op.Examine(environments.Restore, ofSentRollback[environments.RestoreInput]).If("", hasConnectors),
	}
}

// withConnectors evaluates a condition in the node's state. It is false in a cluster without connectors.
func withConnectors(call op.Applied, holds func(v state.View) bool) (result bool) {
	call.Peek(func(v state.View) { result = tenancy.HasConnectors(v) && holds(v) })

	return result
}

func hasConnectors(call op.Applied) bool {
	return withConnectors(call, func(state.View) bool { return true })
}

// isOutgoing reports whether an object, or the object of a file, is in an outgoing scope.
func isOutgoing(v state.View, id urn.ID) bool {
	h, ok := objects.Find(v, id)

	return ok && len(tenancy.OutgoingScopes(v, cmp.Or(h.ParentID, h.ID))) > 0
}

// namesOutgoing returns the precondition that a member of the input isOutgoing.
func namesOutgoing(member string) func(call op.Applied) bool {
	return func(call op.Applied) bool {
		return withConnectors(call, func(v state.View) bool { return isOutgoing(v, call.ID(member)) })
	}
}

func returnsOutgoing(call op.Applied) bool {
	return withConnectors(call, func(v state.View) bool {
		id, _ := canon.Parse(canon.Peek(call.Output, "id"))
		return isOutgoing(v, urn.ID(id.Text))
	})
}

// sharesOutward returns the precondition that a member of the input is an outgoing scope.
func sharesOutward(member string) func(call op.Applied) bool {
	return func(call op.Applied) bool {
		return withConnectors(call, func(v state.View) bool {
			scope, ok := tenancy.Find(v, call.ID(member))
			return ok && scope.IsOutgoing()
		})
	}
}

// examineWrite returns the examiner of a command that writes the data of the object in its member id.
func examineWrite[In any](c op.Command[In, objects.Object]) op.Examiner {
	return op.Examine(c, func(v *op.View, _ In, out objects.Object) []finding {
		return ofSent(v, "/id", out.ID)
	}).If("", namesOutgoing("id"))
}

func ofSentRestore(v *op.View, _ objects.RestoreInput, out objects.Object) []finding {
	if out.ParentID != "" {
		return ofNewFile(v, "/id", out.ParentID)
	}

	return ofSent(v, "/id", out.ID)
}

func ofSentUpsert(v *op.View, _ portable.UpsertInput, out portable.Upserted) []finding {
	if !out.Existing {
		return nil
	}

	return ofSent(v, "/key", out.ID)
}

func ofSentImport(v *op.View, _ portable.ImportInput, out portable.ImportOutput) []finding {
	var updated []urn.ID
	for _, r := range out.Items {
		if r.Status == portable.Updated {
			updated = append(updated, r.ID)
		}
	}

	return ofSent(v, "/items", updated...)
}

func ofSentPut(v *op.View, in blob.PutInput, _ blob.File) []finding {
	return ofNewFile(v, "/id", in.ID)
}

func ofSentUpload(v *op.View, in blob.CreateUploadInput, _ blob.Upload) []finding {
	return ofNewFile(v, "/object_id", in.ObjectID)
}

func ofSentFileUpdate(v *op.View, in blob.UpdateInput, _ blob.File) []finding {
	return ofSent(v, "/id", in.ID)
}

func ofSentFileDelete(v *op.View, in blob.DeleteInput, _ op.Nothing) []finding {
	return ofSent(v, "/id", in.ID)
}

func ofSentMerge(v *op.View, in branch.MergeInput, out branch.Merged) []finding {
	var changed []urn.ID
	var unsent []finding
	for _, r := range out.Items {
		switch {
		case r.Result == branch.Changed:
			changed = append(changed, r.ID)
		case r.Result == branch.Created && unsent == nil:
			unsent = ofSharedFiles(v, in.ScopeOf(r), "/scope_id", r.ID)
		}
	}

	return append(ofSentLive(v, "/items", changed...), unsent...)
}

func ofSentShare(v *op.View, _ tenancy.ProjectInput, out tenancy.Projection) []finding {
	return ofSharedFiles(v, out.ScopeID, "/object_id", out.ObjectID)
}

func ofSentPromotion(v *op.View, in flow.PromoteInput, out flow.Promotions) []finding {
	var promoted []urn.ID
	for _, p := range out.Items {
		if p.Allowed {
			promoted = append(promoted, p.ObjectID)
		}
	}

	return ofSharedFiles(v, in.ScopeID, "/scope_id", promoted...)
}

func ofSentRollback[In any](v *op.View, _ In, out temporal.Outcome) []finding {
	var changed []urn.ID
	var unsent []finding
	for _, r := range out.Ranges {
		if r.Entity == op.EntityObject {
			changed = append(changed, r.TargetID)
		}

		if r.Entity != tenancy.EntityProjection || out.DryRun || unsent != nil {
			continue
		}

		if p, ok := tenancy.FindProjection(v, r.TargetID); ok && p.Live() {
			unsent = ofSharedFiles(v, p.ScopeID, "", p.ObjectID)
		}
	}

	return append(ofSent(v, "", changed...), unsent...)
}

// ofSent is ofSentLive for a call that may be in a branch, where it changes nothing that a partner gets.
func ofSent(v *op.View, pointer string, written ...urn.ID) []finding {
	if v.Branch() != "" {
		return nil
	}

	return ofSentLive(v, pointer, written...)
}

// ofSentLive returns one finding if a connector sends one of some objects, or the object of one of some files.
func ofSentLive(v *op.View, pointer string, written ...urn.ID) []finding {
	var all []*connector.Row
	for _, id := range written {
		all = append(all, sendingFor(v, id)...)
	}

	if len(all) == 0 {
		return nil
	}

	subject := "the object is"
	if len(written) > 1 {
		subject = "some of the objects are"
	}

	return []finding{{
		Code: op.CodeSentToPartner, Pointer: pointer,
		Detail: subject + " sent to a partner by " + nameConnectors(v, all) + ", also after each change",
		Fix:    "if the partner must not get it, ask the owner to end the share into the outgoing scope",
	}}
}

// sendingFor is connector.Sending for an object or the object of a file, if the caller has the level write on it.
func sendingFor(v *op.View, id urn.ID) []*connector.Row {
	h, ok := objects.Find(v, id)
	if !ok {
		return nil
	}

	object := cmp.Or(h.ParentID, h.ID)
	if all := connector.Sending(v, object); len(all) > 0 && access.HasWriteLevel(v, object) {
		return all
	}

	return nil
}

// nameConnectors describes some connectors, and names the ones that the caller can see.
func nameConnectors(v *op.View, all []*connector.Row) string {
	slices.SortFunc(all, func(a, b *connector.Row) int { return cmp.Compare(a.ID, b.ID) })
	all = slices.CompactFunc(all, func(a, b *connector.Row) bool { return a.ID == b.ID })

	known := slices.DeleteFunc(slices.Clone(all), func(c *connector.Row) bool { return !c.IsKnownTo(v) })
	names := slicesx.Map(known, func(c *connector.Row) string {
		return strings.TrimSpace("the connector "+c.Name) + " (" + string(c.ID) + ")"
	})
	switch {
	case len(known) == 0:
		return "a connector"
	case len(known) < len(all):
		names = append(names, "another connector")
	}

	return strings.Join(names, " and ")
}

// ofNewFile returns the findings of a call that adds a file to an object.
func ofNewFile(v *op.View, pointer string, object urn.ID) []finding {
	return append(ofSent(v, pointer, object), ofUnsentFiles(v, pointer, sendingFor(v, object))...)
}

// ofSharedFiles returns one finding if the caller has shared some objects into an outgoing scope, and one of them has
// files that its connector does not send.
func ofSharedFiles(v *op.View, scope urn.ID, pointer string, shared ...urn.ID) []finding {
	if h, ok := tenancy.Find(v, scope); !ok || !h.IsOutgoing() {
		return nil
	}

	isReadable := func(file *objects.Header) bool {
		return file.Lifecycle == objects.Active && v.Decide("read", op.Read, op.Object(file.ID)).Allowed
	}
	hasFiles := func(id urn.ID) bool { return state.Any(objects.NewestFiles(v, id), isReadable) }

	c, ok := connector.Find(v, connector.OfOutgoing(scope))
	if !ok || c.Ended() || c.ExpectedTerms(v).Files || !slices.ContainsFunc(shared, hasFiles) {
		return nil
	}

	return ofUnsentFiles(v, pointer, []*connector.Row{c})
}

// ofUnsentFiles returns a finding if one of some connectors lacks the term files.
func ofUnsentFiles(v *op.View, pointer string, all []*connector.Row) []finding {
	all = slices.DeleteFunc(all, func(c *connector.Row) bool { return c.ExpectedTerms(v).Files })
	if len(all) == 0 {
		return nil
	}

	return []finding{{
		Code: "files-not-sent", Pointer: pointer,
		Detail: "the partner does not get the object's files, because the terms of " + nameConnectors(v, all) +
			" do not include files",
		Fix: "an admin of the organization can propose that with weir connector set-terms --files",
	}}
}
