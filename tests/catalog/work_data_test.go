package catalog_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/tests/size"
)

// manyItems is the number of objects in a call that can have 500.
var manyItems = size.Of(100, 500)

// crowdOfData adds the records of these layers to the crowded store. It stays below their limits, so that scenarios can add more.
func crowdOfData(w *workStore) {
	w.createTypes(many / 2)
	w.share(w.createItems(many/4, ""))
	w.repeat(50, `alice pipeline.create {"name":"crowd-#","scope_id":"$team","stages":[{"name":"draft"}]}`)
	w.repeat(50, `alice target.create {"name":"crowd-#","scope_id":"$team"}`)
	w.repeat(min(many/4, 190), `alice environment.create {"name":"crowd-#","keep":true}`) // principal.archive hands over at most 200 scopes
	w.repeat(many/4, `alice setting.set {"id":"$team","key":"crowd-#","value":1}`)
	w.repeat(many/10, `alice file.put {"id":"$note","key":"crowd/#"}`)
}

var workOfData = workTable{
	"channel.set":      {{name: "channels", grow: setMostChannels}},
	"content.rewrite":  {{name: "versions", sparse: true, grow: sealMostVersions}},
	"contract.archive": nil,
	"contract.build":   {{name: "objects", sparse: true, grow: linkMostReferrers}},
	"contract.set": {
		{name: "contracts", sparse: true, grow: setAnotherContract},
		{name: "renamed", sparse: true, grow: setMostRenames},
	},
	"deployment.approve": {{name: "gates", sparse: true, grow: approveLargest}},
	"deployment.cancel":  {{name: "gates", sparse: true, grow: func(w *workStore) { w.onLargestDeployment("cancel") }}},
	"deployment.create": {
		{name: "gates", sparse: true, grow: deployMostObjects},
		{name: "deleted shares", sparse: true, grow: deployBesideDeleted},
	},
	"deployment.rollback": {{name: "objects", sparse: true, grow: rollBackLargestDeployment}},
	"deployment.start":    {{name: "gates", sparse: true, grow: func(w *workStore) { w.onLargestDeployment("start") }}},
	"environment.create": {
		{name: "members and objects", sparse: true, grow: createLargestEnvironment},
		{name: "environments", sparse: true, grow: createAnotherEnvironment},
	},
	"environment.discard": nil,
	"environment.merge": {
		{name: "items", sparse: true, grow: mergeMostItems},
		{name: "large drafts", sparse: true, grow: mergeLargeDrafts},
		{name: "files", sparse: true, grow: mergeManyFiles},
		{name: "authors", sparse: true, grow: mergeManyAuthors},
	},
	"environment.promote": {
		{name: "deleted objects", sparse: true, grow: promoteBesideDeleted},
		{name: "channels", sparse: true, grow: promoteThroughChannels},
		{name: "constraints", sparse: true, grow: promoteUnderConstraints},
	},
	"environment.restore":  {{name: "objects", sparse: true, grow: restoreMostObjects}},
	"environment.snapshot": nil,
	"environment.update":   nil,
	"file.delete":          nil,
	"file.put":             nil,
	"file.update":          nil,
	"hold.place":           {{name: "holds", sparse: true, grow: func(w *workStore) { w.placeHolds() }}},
	"hold.release":         nil,
	"object.cascade":       {{name: "referrers", sparse: true, grow: cascadeMostReferrers}},
	"object.create":        {{name: "types", sparse: true, grow: createAnotherType}, {name: "hooks", sparse: true, grow: mostHooks}, {name: "references", sparse: true, grow: createWithMostReferences}},
	"object.create_many": {
		{name: "constraints", sparse: true, grow: createUnderConstraints},
		{name: "defaults", sparse: true, grow: createWithDefaults},
		{name: "rules on data", sparse: true, grow: createUnderRulesOnData},
		{name: "shares", sparse: true, grow: createAndShareMost},
	},
	"object.delete": {{name: "hooks", sparse: true, grow: deleteLargestWithHooks}, {name: "referrers", sparse: true, grow: deleteBesideReferrers}},
	"object.import": {
		{name: "channels", sparse: true, grow: importThroughChannels},
		{name: "unchanged", sparse: true, grow: importUnchanged},
		{name: "large and redacted", sparse: true, grow: importIntoRedacted},
		{name: "taken", sparse: true, grow: importTaken},
	},
	"object.modify": {
		{name: "list", sparse: true, grow: modifyLargestList},
		{name: "paths", sparse: true, grow: modifyManyPaths},
		{name: "all data", grow: modifyLargestOfAnother},
	},
	"object.patch": {
		{name: "content", sparse: true, grow: patchLargest},
		{name: "replacements", sparse: true, grow: patchWithLongReplacements},
		{name: "protected paths", sparse: true, grow: patchUnderProtections},
		{name: "all data", grow: patchLargestOfAnother},
	},
	"object.purge":          {{name: "holds", sparse: true, grow: func(w *workStore) { w.placeHolds() }}},
	"object.restore":        nil,
	"object.set_tier":       {{name: "versions", sparse: true, grow: func(w *workStore) { w.repeat(manyItems, `alice object.update {"id":"$note","data":{"n":#}}`) }}},
	"object.transfer":       {{name: "holds", sparse: true, grow: func(w *workStore) { w.placeHolds() }}},
	"object.transfer_all":   {{name: "objects", sparse: true, grow: func(w *workStore) { w.createItems(manyItems, "") }}},
	"object.update":         {{name: "hooks", sparse: true, grow: updateLargestWithHooks}},
	"object.upsert":         {{name: "content", sparse: true, grow: upsertIntoLargest}},
	"object_type.configure": nil,
	"pipeline.archive":      nil,
	"pipeline.create":       nil,
	"pipeline.move":         nil,
	"pipeline.update":       nil,
	"plan.set":              nil,
	"registry.archive":      nil,
	"registry.define_kind":  nil,
	"registry.freeze":       nil,
	"registry.register":     nil,
	"registry.transition":   nil,
	"registry.unfreeze":     nil,
	"registry.update":       nil,
	"retention.run":         nil,
	"retention.step": {
		{name: "targets", sparse: true, grow: func(w *workStore) { w.planRetention(false) }},
		{name: "held", sparse: true, grow: func(w *workStore) { w.planRetention(true) }},
	},
	"retention.sweep": {{name: "names", sparse: true, grow: sweepBesideNames}},
	"rollback.create": {
		{name: "merge", sparse: true, grow: rollBackMerge},
		{name: "objects", sparse: true, grow: rollBackMostObjects},
		{name: "all data", sparse: true, grow: rollBackMostOfAnother},
		{name: "entries", sparse: true, grow: rollBackMostEntries},
		{name: "cascade", sparse: true, grow: rollBackCascade},
		{name: "referrers", sparse: true, grow: restoreMostReferrers},
		{name: "earlier rollbacks", sparse: true, grow: rollBackPastRollbacks},
		{name: "additions", sparse: true, grow: rollBackFullEnvironment},
	},
	"setting.delete":   nil,
	"setting.set":      nil,
	"subscription.set": nil,
	"target.archive":   nil,
	"target.create":    {{name: "approvers", grow: createWithMostApprovers}},
	"target.update":    {{name: "pending", sparse: true, grow: supersedePending}},
	"unique.build":     {{name: "objects", sparse: true, grow: buildMostValues}},
	"unique.create":    {{name: "constraints", sparse: true, grow: createAnotherConstraint}},
	"unique.delete":    nil,
	"upload.append":    nil,
	"upload.cancel":    {{name: "parts", sparse: true, grow: cancelManyParts}},
	"upload.create":    {{name: "uploads", sparse: true, grow: func(w *workStore) { w.repeat(99, `alice upload.create {"object_id":"$note","key":"k#","length":6}`) }}},
	"upload.record":    nil,
	"usage.record":     {{name: "duplicates", sparse: true, grow: recordDuplicates}},
	"usage.recount":    nil,
}

// numberedList returns a JSON array of n elements, with the position in place of each #.
func numberedList(n int, element string) string {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = strings.ReplaceAll(element, "#", strconv.Itoa(i))
	}
	return listOf(elements, "%s")
}

// createItems creates n objects of the type item for alice. more are further members of the input, each with a leading comma.
func (w *workStore) createItems(n int, more string) []string {
	w.t.Helper()
	return w.idsIn(w.do(`alice object.create_many {"items":%s%s}`, numberedList(n, `{"type":"item","data":{"n":#}}`), more))
}

// createTypes gives alice objects of n new types.
func (w *workStore) createTypes(n int) {
	w.t.Helper()
	for first := 0; first < n; first += 100 {
		item := fmt.Sprintf(`{"type":"type-%d-#","data":{}}`, first)
		w.do(`alice object.create_many {"items":%s}`, numberedList(min(n-first, 100), item))
	}
}

// idsIn returns the IDs of the items of an output.
func (w *workStore) idsIn(output op.JSON) (ids []string) {
	w.t.Helper()
	var out struct{ Items []struct{ ID string } }
	if err := op.Unmarshal(output, &out); err != nil {
		w.t.Fatal(err)
	}
	for _, item := range out.Items {
		ids = append(ids, item.ID)
	}
	return ids
}

// forEach runs a line of alice for each ID, in batches. The line has no caller, and one %s.
func (w *workStore) forEach(ids []string, format string) {
	w.t.Helper()
	format = w.expand(format)
	for chunk := range slices.Chunk(ids, 100) {
		if _, err := w.batchOf("alice", slicesx.Map(chunk, func(id string) string { return fmt.Sprintf(format, id) })...); err != nil {
			w.t.Fatal(err)
		}
	}
}

// share shares objects of alice into the team.
func (w *workStore) share(ids []string) {
	w.t.Helper()
	w.forEach(ids, `scope.project {"id":"$team","object_id":"%s"}`)
}

// doAs is do with the ID of the request.
func (w *workStore) doAs(requestID, format string, args ...any) op.JSON {
	w.t.Helper()
	x := parse(fmt.Sprintf(format, args...))
	reply, err := w.runner(x.as).Run(w.t.Context(), &op.Call{Op: x.op, Input: op.JSON(w.expand(x.input)), RequestID: requestID})
	if err != nil {
		w.t.Fatal(err)
	}
	return reply.Output
}

// measurePlanned measures a command of the cluster with the input that its task would plan now.
func (w *workStore) measurePlanned(name string, plan func(v *op.View) (any, error)) {
	w.t.Helper()
	err := w.Confirmed(w.t.Context(), func(v *op.View) error {
		in, err := plan(v)
		if err != nil {
			return err
		}
		encoded, err := op.Marshal(in)
		w.call = step{as: "system", op: name, input: string(encoded)}
		return err
	})
	if err != nil {
		w.t.Fatal(err)
	}
}

// createUnderRulesOnData creates objects of a type that has the most rules with the longest condition when.
func createUnderRulesOnData(w *workStore) {
	w.repeat(100, `root rule.create {"name":"rule #","rule_type":"access","effect":"deny",`+
		`"conditions":{"action":"create","when":"data.n = '#%s'"},`+
		`"targets":[{"target_type":"object_type","target_id":"ruled"}]}`, strings.Repeat("x", 8000))
	items := strings.Repeat(`,{"type":"ruled","data":{}}`, 40)
	w.measure(`alice object.create_many {"items":[%s]}`, items[1:])
}
