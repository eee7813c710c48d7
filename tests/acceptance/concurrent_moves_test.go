//go:build e2e

package acceptance_test

import "testing"

var reviewStages = []object{{"name": "draft"}, {"name": "ready"}}

// reviewPipeline is a pipeline with one object for each client of sendConcurrently.
type reviewPipeline struct {
	workspace
	tb       testing.TB
	pipeline string // the route
	docs     []string
}

func newReviewPipeline(tb testing.TB, w workspace) reviewPipeline {
	tb.Helper()
	scope := w.must(tb, "POST", "/v1/scopes", object{"name": "Docs"})["id"].(string)
	id := w.must(tb, "POST", "/v1/pipelines", object{"name": "review", "scope_id": scope, "stages": reviewStages})["id"].(string)
	docs := make([]string, concurrentClients)
	for i := range docs {
		docs[i] = w.must(tb, "POST", "/v1/objects", object{"type": "doc", "data": object{}})["id"].(string)
		w.must(tb, "POST", "/v1/scopes/"+scope+"/projections", object{"object_id": docs[i]})
	}
	return reviewPipeline{workspace: w, tb: tb, pipeline: "/v1/pipelines/" + id, docs: docs}
}

// update changes the content of the object of a client.
func (p reviewPipeline) update(client, n int) (answer, error) {
	return p.try(p.tb.Context(), "PUT", "/v1/objects/"+p.docs[client], object{"data": reviewStages[n%2]})
}

// move moves the object of a client to the other stage.
func (p reviewPipeline) move(client, n int) (answer, error) {
	return p.try(p.tb.Context(), "POST", p.pipeline+"/objects/"+p.docs[client], object{"to": reviewStages[n%2]["name"]})
}

func TestConcurrentUpdatesAndMovesSucceed(t *testing.T) {
	review := newReviewPipeline(t, newWorkspace(t))
	sendConcurrently(t, review.update)
	sendConcurrently(t, review.move)
}
