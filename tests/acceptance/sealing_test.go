//go:build e2e

package acceptance_test

import (
	"flag"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
)

var sealingPatches = flag.Int("sealing-patches", 2, "the patches of each client in TestConcurrentPatchesOfSealedContent")

func (r *rig) startSealing(t *testing.T) {
	t.Helper()
	r.until(t, 200, 0, "PATCH", "/v1/cluster/limits", `{"seal_content":true,"keyring_copied":true}`)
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
