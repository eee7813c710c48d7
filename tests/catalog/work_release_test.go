package catalog_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/size"
)

// manyPromoted is the number of objects in a promotion.
var manyPromoted = size.Of(50, 200)

// createPipelines creates pipelines with the stage done in the team of alice.
func (w *workStore) createPipelines(n int) []string {
	return w.repeat(n, `alice pipeline.create {"name":"p#","scope_id":"$team","stages":[{"name":"done"}]}`)
}

// gatedTarget creates a locked target with the name gated. It has stage gates of different pipelines, and further gates. The
// objects of its scope are at the stage of the first pipeline.
func (w *workStore) gatedTarget(objects, stageGates int, more ...string) {
	ids, pipelines := w.createItems(objects, ""), w.createPipelines(stageGates)
	w.share(ids)
	w.forEach(ids, `pipeline.move {"id":"`+pipelines[0]+`","object_id":"%s","to":"done"}`)
	for _, id := range pipelines {
		more = append(more, fmt.Sprintf(`{"name":%q,"pipeline_id":%[1]q,"stage":"done"}`, id))
	}
	w.do(`alice target.create {"name":"gated","scope_id":"$team","locked":true,"gates":%s} gated=id`, listOf(more, "%s"))
}

func deployMostObjects(w *workStore) {
	w.gatedTarget(manyItems-1, 20)
	w.measure(`alice deployment.create {"id":"$gated"}`)
}

func deployBesideDeleted(w *workStore) {
	for range size.Of(2, 9) {
		ids := w.createItems(manyItems, "")
		w.share(ids)
		w.forEach(ids, `object.delete {"id":"%s"}`)
	}
	w.measure(`alice deployment.create {"id":"$web"}`)
}

func approveLargest(w *workStore) {
	w.gatedTarget(manyItems-1, 19, `{"name":"review","role":"viewer"}`)
	w.do(`alice deployment.create {"id":"$gated"} dep=id`)
}

// onLargestDeployment measures a command on a pending deployment of the most objects, which pass the gates.
func (w *workStore) onLargestDeployment(verb string) {
	w.gatedTarget(manyItems-1, 1)
	w.do(`alice object.delete {"id":"$note"}`)
	w.do(`alice deployment.create {"id":"$gated"} dep=id`)
	w.do(`alice target.update {"id":"$gated","locked":false}`)
	w.measure(`alice deployment.%s {"id":"$dep"}`, verb)
}

func rollBackLargestDeployment(w *workStore) {
	w.share(w.createItems(manyItems-1, ""))
	w.do(`alice deployment.create {"id":"$web"} dep=id`)
	w.do(`alice queue.reserve {"queue":"$queue"} lease=jobs.0.lease_token run=jobs.0.id`)
	w.do(`alice job.ack {"id":"$run","lease_token":"$lease"}`)
}

func createWithMostApprovers(w *workStore) {
	gate := `{"name":"gate-#","principal_ids":` + numberedList(100, `"approver-#"`) + `}`
	w.measure(`alice target.create {"name":"web","scope_id":"$team","gates":%s}`, numberedList(20, gate))
}

func supersedePending(w *workStore) {
	w.gatedTarget(1, 1)
	w.repeat(20, `alice deployment.create {"id":"$gated"}`)
	w.measure(`alice target.update {"id":"$gated","config":{"site":"other"}}`)
}

// mostChannels returns the longest list of channels, of which only the last accepts new objects.
func (w *workStore) mostChannels() string {
	w.do(`alice scope.create {"name":"sources"} sources=id`)
	pipelines := w.repeat(99, `alice pipeline.create {"name":"p#","scope_id":"$sources","stages":[{"name":"done"}]}`)
	list := listOf(pipelines, `{"name":"%s","from":"stage","id":"%[1]s","stage":"done"}`)
	return strings.TrimSuffix(list, "]") + `,{"name":"rest","from":"any"}]`
}

func setMostChannels(w *workStore) {
	w.measure(`alice channel.set {"id":"$team","channels":%s}`, w.mostChannels())
}

func importThroughChannels(w *workStore) {
	w.do(`alice channel.set {"id":"$team","channels":%s}`, w.mostChannels())
	w.measure(`alice object.import {"scope_id":"$team","items":%s}`, numberedList(manyItems, `{"type":"item","data":{}}`))
}

// measurePromotion measures the dry run of the largest promotion.
func (w *workStore) measurePromotion() {
	ids := w.createItems(manyPromoted, `,"environment_id":"$env"`)
	w.measure(`alice environment.promote {"id":"$env","object_ids":%s,"scope_id":"$team","pipeline_id":"%s","stage":"done","dry_run":true}`,
		listOf(ids, `"%s"`), w.createPipelines(1)[0])
}

func promoteThroughChannels(w *workStore) {
	w.do(`alice channel.set {"id":"$team","channels":%s}`, w.mostChannels())
	w.measurePromotion()
}

func promoteUnderConstraints(w *workStore) {
	w.constrainItems()
	w.measurePromotion()
}

func createLargestEnvironment(w *workStore) {
	members := w.repeat(100, `root principal.create {"id":"member-#","kind":"user"}`)
	w.measure(`alice environment.create {"name":"try","members":%s,"object_ids":%s}`, listOf(members, `{"principal_id":"%s"}`), listOf(w.createItems(100, ""), `"%s"`))
}

func createAnotherEnvironment(w *workStore) {
	w.repeat(many-1, `alice environment.create {"name":"e#"}`)
}

// These batches write nothing, so only the budget limits them. The part before the reported index must fit.
func TestCostlyBatchesEndAtTheBudget(t *testing.T) {
	t.Parallel()
	seed, all := scenarios(t)
	base := newWorkBase(t, seed)
	for _, c := range []struct {
		op   string
		grow func(w *workStore)
	}{
		{"deployment.create", func(w *workStore) {
			w.gatedTarget(499, 20)
			w.measure(`alice deployment.create {"id":"$gated"}`)
		}},
		{"rollback.create", rollBackCascade},
		{"environment.promote", (*workStore).measurePromotion},
	} {
		t.Run(c.op, func(t *testing.T) {
			t.Parallel()
			w := base.open(t, all[c.op])
			c.grow(w)
			lines := slices.Repeat([]string{c.op + " " + w.expand(w.call.input)}, 100)
			_, err := w.batchOf("alice", lines...)
			f, _ := fault.Of(err)
			if f == nil || f.Code != fault.LimitExceeded || f.Members[0].Name != "max_work" {
				t.Fatalf("got %v, want the end of the budget", err)
			}
			index, _ := f.Members[1].Value.(int64)
			if _, err := w.batchOf("alice", lines[:index]...); err != nil || index < 2 {
				t.Errorf("the first %d items: %v", index, err)
			}
		})
	}
}
