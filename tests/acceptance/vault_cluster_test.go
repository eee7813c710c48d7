//go:build e2e

package acceptance_test

import (
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/vault"
	"github.com/weir-store/weir/jepsen/workload"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

var revocations = flag.Int("revocations", 1, "how often each kind of revocation races 100 resolvers")

// TestVault shares one cluster among the tests of secrets that need all of its files or its whole trail.
func TestVault(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: []string{"WEIR_LOG_LEVEL=debug"}})
	s := &side{Processes: r.Processes, dir: r.dir}
	t.Run("no plain text", func(t *testing.T) { newWalk(t, s).run(t) })
	t.Run("revocations race resolvers", s.raceRevocations)
	t.Run("restore", s.restoreSecrets)
}

// No resolve succeeds after a revocation, none exceeds max_uses, and each has its audit entry.
func (s *side) raceRevocations(t *testing.T) {
	clients := map[string]*client.Client{}
	for _, node := range s.Nodes() {
		c, err := weirclient.New([]string{node}, "", client.Attempts(1))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		clients[node] = c
	}
	c := &workload.Cluster{
		Nodes: s.Nodes(), Root: s.Root, Patience: 30 * time.Second,
		Connect: func(node, token string) op.Runner { return clients[node].WithToken(token) },
	}
	w, r := vault.New(100), rand.New(rand.NewPCG(1, 0))
	if err := w.Prepare(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	for n := range *revocations * len(vault.Endings) {
		settle(t, func() string { // an election can fail the preparation of a round
			if err := w.Round(t.Context(), r, vault.Endings[n%len(vault.Endings)]); err != nil {
				return err.Error()
			}
			return ""
		})
	}
	trail, err := workload.ReadTrail(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	result, err := w.Judge(t.Context(), &workload.End{Keep: dir, Trail: trail})
	t.Logf("%d calls: %d succeeded, %d were refused", result.Operations, result.OK, result.Refused)
	if err != nil || !result.Passed() || result.Refused == 0 {
		t.Errorf("%+v: %v", result, err)
	}
}

// A restored cluster starts no rotation until it is resumed. References that were revoked after the backup work again, except with
// --revoke-all.
func (s *side) restoreSecrets(t *testing.T) {
	owner, holder, value := s.user(t), s.user(t), random()
	route := "/v1/secrets/" + owner.must(t, "POST", "/v1/secrets", object{"name": "db", "value": value, "rotation": object{"queue": "rotations"}})["id"].(string)
	granted := owner.must(t, "POST", route+"/refs", object{"holder_id": holder.id})
	byToken := object{"token": granted["token"]}
	place := s.backup(t)
	owner.must(t, "DELETE", "/v1/secret-refs/"+granted["id"].(string), nil)
	holder.ask(t, "POST", resolvePath, byToken).is(t, 403, "secret-access-denied")

	s.restore(t, place)
	for range 3 {
		matches(t, holder.must(t, "POST", resolvePath, byToken), object{"value": value})
	}
	jobs := func() int { return len(owner.ask(t, "GET", "/v1/jobs?queue=rotations", nil).items(t)) }
	owner.ask(t, "POST", route+"/rotation", object{}).is(t, 409, "precondition-failed")
	if jobs() != 0 {
		t.Error("a rotation has started in a paused cluster")
	}
	s.weir(t, "cluster", "resume")
	owner.must(t, "POST", route+"/rotation", object{})
	if jobs() != 1 {
		t.Error("no rotation has started after the cluster was resumed")
	}

	s.restore(t, place, "--keyring", filepath.Join(s.dir, "keyring"), "--revoke-all")
	key, err := os.ReadFile(filepath.Join(s.dir, s.Name(0), "root.key"))
	if err != nil {
		t.Fatal(err)
	}
	root := account{side: s, token: strings.TrimSpace(string(key))}
	for _, c := range []*account{&owner, &holder} {
		c.token = root.must(t, "POST", "/v1/principals/"+c.id+"/keys", object{"name": "new"})["token"].(string)
	}
	for _, in := range []object{byToken, {"name": "db"}} {
		holder.ask(t, "POST", resolvePath, in).is(t, 403, "secret-access-denied")
	}
	granted = owner.must(t, "POST", route+"/refs", object{"holder_id": holder.id})
	matches(t, holder.must(t, "POST", resolvePath, object{"token": granted["token"]}), object{"value": value})
}
