//go:build e2e

package acceptance_test

import (
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
)

// In each step, 64 clients move one object from the same stage. The leader dies in the middle of two steps.
func TestConcurrentMoves(t *testing.T) {
	startsNodes(t)
	const clients, steps = 64, 6
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	s := &side{Processes: r.Processes, dir: r.dir}
	s.unstable.Store(true)
	ann := s.user(t)
	var stages []object
	name := func(step int) string { return fmt.Sprint("s", step) }
	for step := range steps + 1 {
		stages = append(stages, object{"name": name(step)})
	}
	scope := ann.must(t, "POST", "/v1/scopes", object{"name": "Docs"})["id"].(string)
	pipeline := ann.must(t, "POST", "/v1/pipelines", object{"name": "review", "scope_id": scope, "stages": stages})["id"].(string)
	doc := ann.must(t, "POST", "/v1/objects", object{"type": "doc", "data": object{}})["id"].(string)
	ann.must(t, "POST", "/v1/scopes/"+scope+"/projections", object{"object_id": doc})
	route := "/v1/pipelines/" + pipeline + "/objects/" + doc
	ann.must(t, "POST", route, object{"to": name(0)})

	for step := range steps {
		leader, kills := r.leader(t), step%3 == 1
		var racers sync.WaitGroup
		var started, won atomic.Int32
		for range clients {
			racers.Go(func() {
				if started.Add(1) == clients/4 && kills {
					if err := r.Kill(leader); err != nil {
						t.Error(err)
					}
				}
				switch a, err := ann.try(t.Context(), "POST", route, object{"from": name(step), "to": name(step + 1)}); {
				case err == nil && a.status == 200:
					won.Add(1)
				case err != nil || a.status != 409:
					t.Errorf("%v: %v", a, err)
				}
			})
		}
		racers.Wait()
		if won.Load() != 1 {
			t.Fatalf("step %d has %d winners", step, won.Load())
		}
		if kills {
			noError(t, r.Restart(t.Context(), leader))
		}
	}

	history := ann.ask(t, "GET", route, nil).items(t)
	if len(history) != steps+1 {
		t.Fatalf("%d moves after %d steps: %v", len(history), steps, history)
	}
	for i, move := range history[:steps] {
		if fmt.Sprint(move["number"]) != fmt.Sprint(steps+1-i) || move["from"] != history[i+1]["to"] {
			t.Errorf("%v does not follow %v", move, history[i+1])
		}
	}
}
