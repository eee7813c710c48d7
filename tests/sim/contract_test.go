package sim

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/workload"
)

// onThreeNodes runs a test against a cluster at the newest feature level, whose messages take up to 2 ms.
func onThreeNodes(t *testing.T, test func(t *testing.T, w *simulation, c *workload.Cluster)) {
	t.Parallel()
	dir := t.TempDir()
	defer func() {
		if p := recover(); p != nil {
			new(Report).recoverLeaked(p)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch))
		w, err := newSimulation(&Schedule{Seed: *first, Nodes: 3}, options(), dir)
		noError(t, err)
		defer w.close()
		token := urn.Token{KeyID: "pat_01890a5d0c1e7000a000000000000002", Secret: strings.Repeat("r", 43)}
		c := &workload.Cluster{Root: token.Reveal(), Patience: patience, Pause: 500 * time.Millisecond}
		c.Connect = func(node, token string) op.Runner { return caller{host: w.named([]string{node})[0], token: token} }
		for _, h := range w.hosts {
			noError(t, h.start())
			c.Nodes = append(c.Nodes, h.name)
		}
		ctx, cancel := within(time.Minute)
		defer cancel()
		noError(t, new(clientGroup).retry(ctx, func(ctx context.Context) error {
			digest := token.Digest()
			in := apikey.FoundInput{ClusterID: clusterID, Level: system.Level, KeyID: token.KeyID, Digest: hex.EncodeToString(digest[:])}
			_, err := apikey.Found.Call(ctx, w.hosts[0].current().edge.System(), in)
			return err
		}))
		w.helpers.Go(func() {
			w.runFault(Fault{Kind: Delay, Hosts: []string{all}, Amount: 2 * time.Millisecond, For: 20 * time.Second})
		})
		test(t, w, c)
		if len(w.violations) > 0 {
			t.Error(w.violations)
		}
	})
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// runWhileLeadersDie runs a workload for a time in which two leaders crash, and returns its verdict.
func runWhileLeadersDie(t *testing.T, w *simulation, c *workload.Cluster, load workload.Workload, d time.Duration) workload.Result {
	t.Helper()
	noError(t, load.Prepare(t.Context(), c))
	ctx, cancel := within(d)
	defer cancel()
	var faults sync.WaitGroup
	faults.Go(func() {
		for range 2 {
			sleep.For(ctx, 3*time.Second)
			w.runFault(Fault{Kind: Crash, Hosts: []string{leading}, For: 2 * time.Second})
		}
	})
	load.Run(ctx, *first)
	faults.Wait()
	sleep.For(t.Context(), 5*time.Second) // in virtual time, until all nodes have the same leader
	trail, err := workload.ReadTrail(t.Context(), c)
	noError(t, err)
	r, err := load.Judge(t.Context(), &workload.End{Trail: trail})
	noError(t, err)
	r.Timeline = nil
	return r
}

func TestVersionsAreValidWhileContractsChangeAndLeadersDie(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, w *simulation, c *workload.Cluster) {
		load := &workload.Contracts{Clients: 64, Interval: 250 * time.Millisecond}
		r := runWhileLeadersDie(t, w, c, load, 14*time.Second)
		last, err := contract.Get.Call(t.Context(), c.Connect(c.Nodes[0], c.Root), contract.GetInput{Type: "contracted"})
		if len(r.Wrong) > 0 || r.OK < 300 || r.Refused == 0 || last.Version < 20 {
			t.Errorf("%d versions of the contract (%v): %+v", last.Version, err, r)
		}
	})
}

// Each client sends patches without a pause, and each patch has the usual time limit of a call.
func TestConcurrentPatchesUnderAContractAllSucceed(t *testing.T) {
	const clients, patches = 32, 10
	onThreeNodes(t, func(t *testing.T, w *simulation, c *workload.Cluster) {
		root := c.Connect(c.Nodes[0], c.Root)
		_, err := contract.Set.Call(t.Context(), root, contract.SetInput{Type: "board", Schema: op.Value(`{"additionalProperties":{"type":"integer"}}`)})
		noError(t, err)
		o, err := objects.Create.Call(t.Context(), root, objects.CreateInput{Type: "board", Data: op.JSON(`{}`)})
		noError(t, err)
		var group sync.WaitGroup
		for client := range clients {
			group.Go(func() {
				for n := range patches {
					ctx, cancel := within(5 * time.Second)
					patch := op.JSON(fmt.Sprintf(`{"c%d-%d":1}`, client, n))
					if _, err := objects.Patch.Call(ctx, c.Connect(c.Nodes[client%3], c.Root), objects.PatchInput{ID: o.ID, Patch: patch}); err != nil {
						t.Errorf("%s: %v", patch, err)
					}
					cancel()
				}
			})
		}
		group.Wait()
		o, err = objects.Get.Call(t.Context(), root, objects.GetInput{ID: o.ID})
		noError(t, err)
		if data, _ := canon.Parse(o.Data); len(data.Members) != clients*patches {
			t.Errorf("the object has %d members, want %d", len(data.Members), clients*patches)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		if entries := len(w.digests); entries > 4*clients*patches {
			t.Errorf("%d patches took %d log entries", clients*patches, entries)
		}
	})
}
