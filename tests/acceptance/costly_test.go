//go:build e2e

package acceptance_test

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/costly"
)

var (
	awaitedBatches = flag.Int("costly-batches", 3, "the number of the 40 costly batches that must run before the test ends")
	// Without a budget, a whole batch takes seconds of CPU time on each node. On a busy machine it would outlast any request behind it.
	unboundedItems = flag.Int("costly-items", 8, "the number of costly operations in a batch at level 11, at most 99")
)

// A batch beyond the budget names the index at which to split it, and the operations before that index fit.
func TestCostlyBatchIsSplit(t *testing.T) {
	startsNodes(t)
	r := rigAtLevel(t, 1, 12)
	token, batches := r.greedyUser(t)
	for i, batch := range batches {
		index := splitIndex(t, r.post(t, token, "/v1/batch", batch.Body()))
		if a := r.post(t, token, "/v1/batch", batch[:index].Body()); a.status != http.StatusOK {
			t.Errorf("%s: the %d operations before the index do not fit: %v", costly.Kinds()[i].Name, index, a)
		}
	}
}

// The creates of another tenant succeed while 40 costly batches wait or run, none waits for most of them, and no node ends.
func TestCostlyBatchesAtOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ nodes, level int }{{1, 11}, {1, 12}, {3, 11}, {3, 12}} {
		t.Run(fmt.Sprintf("%d nodes at level %d", c.nodes, c.level), func(t *testing.T) {
			startsNodes(t)
			r := rigAtLevel(t, c.nodes, c.level)
			id := r.post(t, r.Root, "/v1/principals", object{"kind": "user"}).good(t)["id"].(string)
			other := r.post(t, r.Root, "/v1/principals/"+id+"/keys", object{"name": "test"}).good(t)["token"].(string)
			items := costly.Repeats
			if c.level < 12 {
				items = *unboundedItems
			}
			answers := r.sendCostlyBatches(t, items)
			const leastCreates = 12
			retries := 2 * (c.nodes - 1) // the load can cause an election
			for creates, ran, dropped := 0, 0, 0; creates < leastCreates || ran < min(*awaitedBatches, batchesAtOnce-dropped); creates++ {
				a, err := sendTo(t.Context(), r.Nodes()[creates%c.nodes], other, "POST", "/v1/objects", object{"type": "note", "data": object{}}, nil)
				switch code := a.code(t); {
				case err == nil && a.status == http.StatusCreated:
				case retries > 0 && (code == "no-leader" || code == "outcome-unknown"):
					retries--
				default:
					t.Fatalf("create %d of the other tenant: %v, %v", creates, a, err)
				}
				before := ran
				for len(answers) > 0 {
					if checkCostlyAnswer(t, <-answers, c.level, items) {
						ran++
					} else {
						dropped++
					}
				}
				if ran-before > batchesAtOnce*3/4 || dropped == batchesAtOnce {
					t.Fatalf("%d batches ran during create %d, and %d were dropped", ran-before, creates, dropped)
				}
			}
			for i := range c.nodes {
				select {
				case <-r.Gone(i):
					t.Errorf("%s has ended", r.Name(i))
				default:
				}
			}
		})
	}
}

// checkCostlyAnswer checks the response to a batch of so many costly operations, and reports whether the batch has run to its end.
func checkCostlyAnswer(t *testing.T, a answer, level, items int) bool {
	t.Helper()
	switch {
	case a.status == http.StatusTooManyRequests:
		if a.header.Get("Retry-After") == "" {
			t.Errorf("%v has no Retry-After", a)
		}
		return false
	case isTransient(t, a):
		return false
	case level >= 12:
		splitIndex(t, a)
	case a.status != http.StatusNotFound || fmt.Sprint(a.decode(t)["index"]) != strconv.Itoa(items):
		t.Fatalf("%v; want the error of the last operation", a)
	}
	return true
}

// splitIndex returns the index in the response to a batch that exceeded its budget.
func splitIndex(t *testing.T, a answer) int {
	t.Helper()
	problem := a.decode(t)
	index, err := strconv.Atoi(fmt.Sprint(problem["index"]))
	if a.status != http.StatusUnprocessableEntity || a.code(t) != "limit-exceeded" || problem["max_work"] == nil || err != nil || index < 1 {
		t.Fatalf("%v; want 422 limit-exceeded with max_work and a positive index", a)
	}
	return index
}

const batchesAtOnce = 40

// sendCostlyBatches sends batches of all kinds at once, each with so many costly operations, and returns their responses as they arrive.
// The end of the test cancels the rest.
func (r *rig) sendCostlyBatches(t *testing.T, items int) <-chan answer {
	t.Helper()
	token, batches := r.greedyUser(t)
	answers := make(chan answer, batchesAtOnce)
	var group sync.WaitGroup
	t.Cleanup(group.Wait)
	for n := range batchesAtOnce {
		group.Go(func() {
			node, batch := r.Nodes()[n%len(r.Nodes())], batches[n*len(batches)/batchesAtOnce]
			a, err := sendTo(t.Context(), node, token, "POST", "/v1/batch", slices.Concat(batch[:items], batch[costly.Repeats:]).Body(), nil)
			if err != nil {
				a.body = []byte(err.Error())
			}
			answers <- a
		})
	}
	return answers
}

// greedyUser registers a user, and returns its token and a batch of each kind.
func (r *rig) greedyUser(t *testing.T) (token string, batches []costly.Batch) {
	t.Helper()
	const address, password = "greedy@example.com", "Correct-Horse-7"
	registered := r.post(t, "", "/v1/auth/register", object{"email": address, "password": password}).good(t)
	r.post(t, "", "/v1/auth/verify", object{"token": registered["verification_token"]}).good(t)
	token = r.post(t, "", "/v1/auth/login", object{"identifier": address, "password": password}).good(t)["access_token"].(string)
	for _, kind := range costly.Kinds() {
		batch, err := kind.Prepare(func(b costly.Batch) ([]byte, error) {
			a := r.post(t, token, "/v1/batch", b.Body())
			a.good(t)
			return a.body, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		batches = append(batches, batch)
	}
	return token, batches
}

// post sends a request to the first node.
func (r *rig) post(t *testing.T, token, path string, body any) answer {
	t.Helper()
	a, err := sendTo(t.Context(), r.Nodes()[0], token, "POST", path, body, nil)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// rigAtLevel starts a new cluster. For level 11 it restores a backup of that time, which keeps its feature level.
func rigAtLevel(t *testing.T, nodes, level int) *rig {
	t.Helper()
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Nodes: nodes, Env: []string{"WEIR_DEV_EXPOSE_TOKENS=true"}})
	if level > 11 {
		return r
	}
	files := t.TempDir()
	if err := unpack("df5b9800", files); err != nil {
		t.Fatal(err)
	}
	key, err := os.ReadFile(filepath.Join(files, "killed", "root.key"))
	if err != nil {
		t.Fatal(err)
	}
	r.Root = strings.TrimSpace(string(key))
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	if err := r.Restore(ctx, filepath.Join(files, "backup"), "--keyring", filepath.Join(files, "killed", "keyring")); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Run(ctx, "cluster", "resume"); err != nil {
		t.Fatal(err)
	}
	return r
}
