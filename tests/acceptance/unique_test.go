//go:build e2e

package acceptance_test

import (
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

func TestUniqueFields(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	s := &side{Processes: r.Processes, dir: r.dir}
	s.unstable.Store(true)
	root, ann := s.root(), s.user(t)
	customer := func(email string) object { return object{"type": "customer", "data": object{"email": email}} }
	taken := func(email string) { ann.ask(t, "POST", "/v1/objects", customer(email)).is(t, 409, "already-exists") }
	const route = "/v1/object-types/customer/unique"
	awaitActive := func() {
		settle(t, func() string {
			return difference(root.ask(t, "GET", route, nil).items(t)[0], object{"status": "active"})
		})
	}
	for batch := range 6 {
		var items []object
		for i := range 500 {
			items = append(items, customer(fmt.Sprint("earlier", batch*500+i)))
		}
		ann.must(t, "POST", "/v1/objects/bulk", object{"items": items})
	}

	// The leader dies during the build and the race.
	leader := r.leader(t)
	root.must(t, "POST", route+"/email", object{"paths": []string{"data.email"}, "per": "organization"})
	var racers sync.WaitGroup
	var started, created atomic.Int32
	for range 100 {
		racers.Go(func() {
			if started.Add(1) == 50 {
				if err := r.Kill(leader); err != nil {
					t.Error(err)
				}
			}
			switch a, err := ann.try(t.Context(), "POST", "/v1/objects", customer("race")); {
			case err == nil && a.status == 201:
				created.Add(1)
			case err != nil || a.status != 409:
				t.Errorf("%v: %v", a, err)
			}
		})
	}
	racers.Wait()
	noError(t, r.Restart(t.Context(), leader))
	awaitActive()
	all := ann.all(t, "/v1/objects?type=customer")
	if len(all) != 3001 || created.Load() != 1 {
		t.Fatalf("%d objects after %d successful creates", len(all), created.Load())
	}
	winner := "/v1/objects/" + all[3000]["id"].(string)
	ann.ask(t, "DELETE", winner, nil).is(t, 204, "")
	ann.must(t, "POST", "/v1/objects", customer("race"))
	ann.ask(t, "POST", winner+"/restore", object{}).is(t, 409, "already-exists")

	s.weir(t, "keyring", "rotate", "--without-backup-keys", "--yes")
	taken("earlier0")

	// A backup from the middle of the rotation would need a key that the keyring is about to drop.
	settle(t, func() string {
		return difference(root.must(t, "GET", "/v1/cluster/keys", nil), object{"state": "idle"})
	})

	taken("earlier1")
	place := s.backup(t)
	s.restore(t, place)
	taken("earlier2999")
	s.restore(t, place, "--new-keyring")
	settle(t, func() string { // the leader builds the constraint again
		return difference(root.ask(t, "GET", "/v1/compliance/run?checks=unique_integrity", nil).items(t)[0], object{"outcome": "passed"})
	})
	awaitActive()
	taken("race")
}

// BenchmarkCheckedCreates compares creates of 30 fields by 64 clients on three nodes, in turn: without checks, under a contract, and under
// a unique constraint.
func BenchmarkCheckedCreates(b *testing.B) {
	c, err := weirclient.New(cluster.Nodes(), cluster.Root)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(c.Close)
	in := unique.CreateInput{Paths: []string{"data.email"}, Per: unique.PerCluster, IgnoreCase: true}
	in.Type, in.Name = "constrained", "email"
	if _, err := unique.Create.Call(b.Context(), c, in); err != nil && !fault.Is(err, fault.AlreadyExists) {
		b.Fatal(err)
	}
	var properties, fields []byte
	for i := range 29 {
		properties = fmt.Appendf(properties, `,"f%d":%s`, i, [...]string{`{"type":"string","maxLength":40}`, `{"type":"integer","minimum":0}`}[i%2])
		fields = fmt.Appendf(fields, `,"f%d":%s`, i, [...]string{`"some text"`, `1234`}[i%2])
	}
	var set contract.SetInput
	set.Type, set.Schema = "contracted", fmt.Appendf(nil, `{"required":["email"],"properties":{"email":{"format":"email"}%s}}`, properties)
	if _, err := contract.Set.Call(b.Context(), c, set); err != nil {
		b.Fatal(err)
	}
	for _, typ := range slices.Repeat([]string{"free", "contracted", "constrained"}, 9) {
		b.Run(typ, func(b *testing.B) {
			b.SetParallelism(max(64/runtime.GOMAXPROCS(0), 1))
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					data := fmt.Appendf(nil, `{"email":"%s@example.org"%s}`, random(), fields)
					if _, err := objects.Create.Call(b.Context(), c, objects.CreateInput{Type: typ, Data: data}); err != nil {
						b.Error(err)
						return
					}
				}
			})
		})
	}
}
