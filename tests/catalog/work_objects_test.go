package catalog_test

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// largestData is the content that takes longest to parse.
var largestData = `{"list":[` + strings.Repeat("0,", 130_000) + `0]}`

func createAnotherType(w *workStore) {
	w.createTypes(many - 10)
	w.measure(`alice object.create {"type":"another","data":{}}`)
}

func patchLargest(w *workStore) {
	w.do(`alice object.update {"id":"$note","data":%s}`, largestData)
	w.measure(`alice object.patch {"id":"$note","patch":{"n":1}}`)
}

func modifyLargestList(w *workStore) {
	w.do(`alice object.update {"id":"$note","data":%s}`, largestData)
	w.measure(`alice object.modify {"id":"$note","if":"data.list = 0","insert":{"data.list":[1]}}`)
}

func modifyManyPaths(w *workStore) {
	paths := make([]string, 9000)
	for i := range paths {
		paths[i] = fmt.Sprintf(`"data.n%d":0.5`, i)
	}
	w.measure(`alice object.modify {"id":"$note","add":{%s}}`, strings.Join(paths, ","))
}

// mostHooks starts the maximum number of cluster plugins, each with hooks before all writes and deletions.
func mostHooks(w *workStore) {
	allowAllHooks(w.Solo)
	script := story.Unseeded(w.t, w.Solo)
	for i := range 20 {
		script.Play(fmt.Sprintf(`root start {} << {"name":"p%d","version":"1","hooks":[{"before":"object.write"},{"before":"object.delete"}]}`, i))
	}
}

func updateLargestWithHooks(w *workStore) {
	w.do(`alice object.update {"id":"$note","data":%s}`, largestData)
	mostHooks(w)
	w.measure(`alice object.update {"id":"$note","data":{"n":1,%s}`, largestData[1:])
}

func deleteLargestWithHooks(w *workStore) {
	w.do(`alice object.update {"id":"$note","data":%s}`, largestData)
	mostHooks(w)
	w.measure(`alice object.delete {"id":"$note"}`)
}

// constrainItems gives the type item the most unique constraints of the cluster. The first has the name n0.
func (w *workStore) constrainItems() {
	w.repeat(4, `root unique.create {"type":"item","name":"n#","paths":["data.n"],"per":"creator"}`)
	w.buildConstraints()
}

func createUnderConstraints(w *workStore) {
	w.constrainItems()
	w.measure(`alice object.create_many {"items":%s}`, numberedList(manyItems, `{"type":"item","data":{"n":#}}`))
}

func createWithDefaults(w *workStore) {
	w.do(`root contract.set {"type":"item","defaults":true,"schema":{"properties":{"state":{"default":"new"}}}}`)
	w.do(`root rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"paths":["state"]}} rule=id`)
	w.do(`root rule.bind {"id":"$rule","target_type":"object_type","target_id":"item"}`)
	w.measure(`alice object.create_many {"items":%s}`, numberedList(manyItems, `{"type":"item","data":{"n":#}}`))
}

func patchUnderProtections(w *workStore) {
	w.do(`alice object.update {"id":"$note","data":%s}`, largestData)
	for i := range 100 {
		w.do(`root rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"paths":%s}} rule=id`, numberedList(64, fmt.Sprintf(`"list[*].a%d_#"`, i)))
		w.do(`root rule.bind {"id":"$rule","target_type":"object","target_id":"$note"}`)
	}
	w.measure(`alice object.patch {"id":"$note","patch":{"n":1}}`)
}

func upsertIntoLargest(w *workStore) {
	w.constrainItems()
	w.do(`alice object.create {"type":"item","data":{"n":0,%s}`, largestData[1:])
	w.measure(`alice object.upsert {"type":"item","key":"n0","data":{"n":0,"new":true}}`)
}

func createAndShareMost(w *workStore) {
	w.measure(`alice object.create_many {"scope_id":"$team","items":%s}`, numberedList(manyItems, `{"type":"item","data":{"n":#}}`))
}

func importUnchanged(w *workStore) {
	w.constrainItems()
	w.createItems(manyItems, "")
	w.measure(`alice object.import {"key":"n0","items":%s}`, numberedList(manyItems, `{"type":"item","data":{"n":#}}`))
}

func importIntoRedacted(w *workStore) {
	w.do(`root unique.create {"type":"item","name":"n","paths":["data.n"],"per":"cluster"}`)
	w.buildConstraints()
	w.do(`alice object.create {"type":"item","data":{"n":0,%s} large=id`, largestData[1:])
	w.redactForBob("$large", `"list[*]":{}`)
	w.measure(`bob object.import {"key":"n","scope_id":"$redacted","items":%s}`, numberedList(10, `{"type":"item","data":{"n":0,"fax":null,"count":#}}`))
}

// patchWithLongReplacements exceeds the size of an object, so that the replacements are written and then omitted.
func patchWithLongReplacements(w *workStore) {
	w.do(`alice object.create {"type":"plain","data":{"list":%s}} short=id`, numberedList(260, "0"))
	w.redactForBob("$short", `"list[*]":{"replacement":"`+strings.Repeat("x", 1024)+`"}`)
	w.measure(`bob object.patch {"id":"$short","patch":{"n":1}}`)
}

// redactForBob shares an object of alice into the new scope $redacted, in which bob is an editor and a rule hides paths.
func (w *workStore) redactForBob(object, redactions string) {
	w.do(`alice scope.create {"name":"redacted"} redacted=id`)
	w.do(`alice scope.add_member {"id":"$redacted","principal_id":"bob","role":"editor"}`)
	w.do(`alice scope.project {"id":"$redacted","object_id":%q,"level":"write"}`, object)
	bindRules(w, "alice", "$redacted", 1, `"rule_type":"redaction","effect":"deny","conditions":{"redactions":{`+redactions+`}}`)
}

func importTaken(w *workStore) {
	w.constrainItems()
	w.createItems(manyItems, "")
	w.measure(`alice object.import {"dry_run":true,"items":%s}`, numberedList(manyItems, `{"type":"item","data":{"n":#}}`))
}

func buildMostValues(w *workStore) {
	w.createItems(manyItems, "")
	w.do(`root unique.delete {"type":"customer","name":"email"}`)
	w.do(`root unique.create {"type":"item","name":"n","paths":["data.n"],"per":"creator"}`)
	w.measurePlanned("unique.build", func(v *op.View) (any, error) {
		work, _ := new(unique.Turns).Next(v)
		return work.Plan(v)
	})
}

func createAnotherConstraint(w *workStore) {
	w.repeat(many-1, `root unique.create {"type":"t#","name":"n","paths":["data.n"],"per":"creator"}`)
}

func setAnotherContract(w *workStore) {
	w.do(`una org.create {"name":"Acme","slug":"acme"} org=org.id`)
	w.repeat(many-1, `una@org contract.set {"type":"t#","schema":{}}`)
	w.measure(`una@org contract.set {"type":"another","schema":{}}`)
}

func setMostRenames(w *workStore) {
	w.constrainItems()
	entries := numberedList(64, `"data.n#":"data.m#"`)
	w.measure(`root contract.set {"type":"item","schema":{},"renamed":{%s}}`, strings.Trim(entries, "[]"))
}

func sealMostVersions(w *workStore) {
	w.scenarioStore = play(w.t, testkit.New(w.t), nil, scenario{}) // the scenario has started the sealing already
	w.do(`root principal.create {"id":"alice","kind":"user"}`)
	w.createItems(500, "")
	w.StartSealing()
	w.measurePlanned("content.rewrite", func(v *op.View) (any, error) { return objects.PlanRewrite(v) })
}

// placeHolds leaves room for one more hold.
func (w *workStore) placeHolds() {
	w.repeat(199, `root hold.place {"name":"hold-#","actor_id":"zoe","scope_id":"$team"}`)
}

// planRetention measures the step of a rule with many targets, of which only the last covers the objects.
func (w *workStore) planRetention(held bool) {
	w.do(`una org.create {"name":"Acme","slug":"acme"} org=org.id`)
	w.do(`una@org rule.create {"name":"old","scope_id":"$org","rule_type":"retention","effect":"deny","conditions":{"retention":{"action":"delete","after_days":1}}} rule=id`)
	scopes := w.repeat(size.Of(40, 100), `una@org scope.create {"name":"s#","parent_id":"$org"}`)
	for _, scope := range scopes {
		w.do(`una@org rule.bind {"id":"$rule","target_type":"scope","target_id":"%s"}`, scope)
	}
	w.do(`una@org object.import {"scope_id":"%s","items":%s}`, scopes[len(scopes)-1], numberedList(500, `{"type":"item","data":{}}`))
	if held {
		w.do(`root hold.place {"name":"all"}`)
	}
	w.Clock.Advance(48 * time.Hour)
	w.measurePlanned("retention.step", func(v *op.View) (any, error) {
		in := lifecycle.Plan(v, urn.ID(w.names["rule"]))
		if len(in.Items) == 0 {
			w.t.Error("the step has no objects")
		}
		return in, nil
	})
}

func sweepBesideNames(w *workStore) {
	w.Seal()
	files := w.repeat(many, `alice file.put {"id":"$note","key":"k#"}`)
	w.do(`alice object.delete {"id":"%s"}`, files[0])
	w.do(`alice object.purge {"id":"%s"}`, files[0])
}

func recordDuplicates(w *workStore) {
	w.measure(`host usage.record {"id":"$org","events":%s}`, numberedList(500, `{"metric":"calls","amount":1,"key":"k#"}`))
	w.must(w.call)
}

// updateAll gives each object a version in one request.
func (w *workStore) updateAll(requestID string, ids []string) {
	w.doAs(requestID, `alice object.import {"items":%s}`, listOf(ids, `{"type":"item","id":"%s","data":{"by":"`+requestID+`"}}`))
}

func rollBackMostObjects(w *workStore) {
	w.updateAll("update", w.createItems(manyItems, ""))
	w.measure(`alice rollback.create {"request_id":"update","dry_run":true}`)
}

func rollBackMostEntries(w *workStore) {
	ids := w.createItems(manyItems, "")
	w.updateAll("earlier", ids)
	w.do(`alice rollback.create {"request_id":"earlier"}`)
	for range 4 {
		w.updateAll("update", ids)
	}
	w.measure(`alice rollback.create {"request_id":"update"}`)
}

func rollBackCascade(w *workStore) {
	before := w.size()
	w.createItems(manyItems, "")
	w.measure(`alice rollback.create {"entry_id":"%s","cascade":true,"dry_run":true}`, w.entries(before)[0].ID)
}

func rollBackFullEnvironment(w *workStore) {
	made := w.doAs("made", `alice environment.create {"name":"full"}`)
	w.updateAll("update", w.createItems(manyItems, `,"environment_id":`+string(canon.Peek(made, "id"))))
	w.measure(`alice rollback.create {"request_id":"made"}`)
}

// rollBackPastRollbacks undoes a change after which each object was changed and rolled back many times.
func rollBackPastRollbacks(w *workStore) {
	ids := w.createItems(size.Of(10, 100), "")
	w.updateAll("update", ids)
	for i := range 30 {
		later := "later-" + strconv.Itoa(i)
		w.updateAll(later, ids)
		w.do(`alice rollback.create {"request_id":"%s"}`, later)
	}
	w.measure(`alice rollback.create {"request_id":"update","dry_run":true}`)
}

func restoreMostObjects(w *workStore) {
	ids := w.createItems(manyItems, `,"environment_id":"$env"`)
	w.do(`alice environment.snapshot {"id":"$env","name":"full"}`)
	for range 4 {
		w.updateAll("update", ids)
	}
	w.measure(`alice environment.restore {"id":"$env","snapshot":"full"}`)
}

func cancelManyParts(w *workStore) {
	w.do(`alice upload.create {"object_id":"$note","key":"a","length":1000000} upload=id`)
	for i := range many {
		w.do(`alice upload.append {"id":"$upload","offset":%d}`, 6*i) // each body has six bytes
	}
	w.measure(`alice upload.cancel {"id":"$upload"}`)
}
