//go:build e2e

package acceptance_test

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
)

var (
	sealingBaseline = flag.String("sealing-baseline", "", "run TestSealingRates, against this program from before sealing")
	sealingObjects  = flag.Int("sealing-objects", 0, "run TestSealingOfEarlierObjects with this many objects")
	sealingPatches  = flag.Int("sealing-patches", 2, "the patches of each client in TestConcurrentPatchesOfSealedContent")
	benchNote       = `{"type":"note","data":{"text":"` + strings.Repeat("x", 245) + `"}}`
)

func (r *rig) startSealing(t *testing.T) {
	t.Helper()
	r.until(t, 200, 0, "PATCH", "/v1/cluster/limits", `{"seal_content":true,"keyring_copied":true}`)
}

// TestSealingRates measures an earlier program, this one, and this one with sealing in turn, and reports the medians of their ratios.
func TestSealingRates(t *testing.T) {
	if *sealingBaseline == "" {
		t.Skip("runs with -sealing-baseline")
	}
	own := nemesis.Options{Binary: filepath.Join(dir, "weir")}
	rigs := []*rig{newRig(t, nemesis.Options{Binary: *sealingBaseline}), newRig(t, own), newRig(t, own)}
	rigs[2].startSealing(t)
	paths := make([][]string, len(rigs))
	for i, r := range rigs {
		for range 1000 {
			paths[i] = append(paths[i], "/v1/objects/"+r.until(t, 201, 0, "POST", "/v1/objects", benchNote)["id"].(string))
		}
	}
	for _, method := range []string{"GET", "POST"} {
		for _, clients := range []int{1, 16, 64} {
			t.Run(fmt.Sprint(method, clients), func(t *testing.T) { compareSealing(t, rigs, paths, method, clients) })
		}
	}
}

func compareSealing(t *testing.T, rigs []*rig, paths [][]string, method string, clients int) {
	t.Helper()
	ratios := ratiosInTurn(5, len(rigs), func(i int) float64 {
		body, at := "", paths[i]
		if method == "POST" {
			body, at = benchNote, []string{"/v1/objects"}
		}
		return measureWith(t, rigs[i], clients, time.Second, rigs[i].Root, method, body, at...).PerSecond()
	})
	t.Logf("%-4s %2d clients: without sealing %s, with it %s", method, clients, ratios[1], ratios[2])
}

// 64 clients on three nodes patch their own members of one object.
func TestConcurrentPatchesOfSealedContent(t *testing.T) {
	startsNodes(t)
	clients, rounds := 64, *sealingPatches
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	r.startSealing(t)
	path := "/v1/objects/" + r.until(t, 201, 0, "POST", "/v1/objects", `{"type":"note","data":{}}`)["id"].(string)
	var all sync.WaitGroup
	begin := time.Now()
	for client := range clients {
		all.Go(func() {
			for round := range rounds {
				if status, out := r.ask(client%3, "PATCH", path, fmt.Sprintf(`{"%d-%d":true}`, client, round)); status != 200 {
					t.Errorf("a patch answers %d %v", status, out)
				}
			}
		})
	}
	all.Wait()
	t.Logf("%.0f patches a second", float64(clients*rounds)/time.Since(begin).Seconds())
	if data, _ := r.until(t, 200, 1, "GET", path, "")["data"].(map[string]any); len(data) != clients*rounds {
		t.Errorf("the object has %d of %d members", len(data), clients*rounds)
	}
}

// TestSealingOfEarlierObjects reports how long sealing takes while 16 clients create objects, and the rate that they keep.
func TestSealingOfEarlierObjects(t *testing.T) {
	if *sealingObjects == 0 {
		t.Skip("runs with -sealing-objects")
	}
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	for range *sealingObjects / 500 {
		r.until(t, 201, r.leader(t), "POST", "/v1/objects/bulk", `{"items":[`+strings.Repeat(benchNote+",", 499)+benchNote+`]}`)
	}
	rate := func() float64 {
		return measureWith(t, r, 16, 5*time.Second, r.Root, "POST", benchNote, "/v1/objects").PerSecond()
	}
	done := func(context.Context) bool {
		_, out := r.ask(0, "GET", "/v1/admin/tasks", "")
		tasks, _ := out["tasks"].([]any)
		return slices.ContainsFunc(tasks, func(task any) bool {
			return task.(map[string]any)["name"] == "sealing" && task.(map[string]any)["state"] == "done"
		})
	}
	r.startSealing(t)
	begin := time.Now()
	var during []float64
	for !done(t.Context()) && time.Since(begin) < time.Hour {
		during = append(during, rate())
	}
	took := time.Since(begin)
	after := []float64{rate(), rate(), rate()}
	slices.Sort(during)
	slices.Sort(after)
	t.Logf("%d objects in %s; creates had %.0f a second meanwhile, and %.0f afterwards", *sealingObjects, took, during[len(during)/2], after[1])
}
