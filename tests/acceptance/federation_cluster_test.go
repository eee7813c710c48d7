//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/built"
)

// federation is a group of clusters with three nodes each, in network namespaces if the machine allows them.
type federation struct {
	*nemesis.Federation
	sides []*side
	// a and b are the first two sides.
	a, b *side
	// clock is the offset of all clocks.
	clock time.Duration
}

// side is a cluster of a federation.
type side struct {
	*nemesis.Processes
	index int
	dir   string
	// marker is in the content of the objects that are created here, and marked reports that there is one.
	marker string
	marked atomic.Bool
	// lease is offered in its invitations; 0 is the shortest one.
	lease time.Duration
	// unstable is set while a test kills nodes, so that callers repeat requests without an answer.
	unstable atomic.Bool
	turn     atomic.Int64
}

// buildWithFailpoints returns the program for wrong clocks.
var buildWithFailpoints = sync.OnceValues(func() (string, error) {
	return built.Weir(filepath.Join(dir, "failpoints"), "failpoints")
})

// newFederation starts two clusters.
func newFederation(t *testing.T) *federation {
	t.Helper()
	return launchFederation(t, 2)
}

// launchFederation starts n clusters, and searches their files for secrets and content at the end. It keeps the files after a failure.
func launchFederation(t *testing.T, n int) *federation {
	t.Helper()
	files, err := os.MkdirTemp("", "weir-federation-") //nolint:usetesting // it is kept after a failure
	if err != nil {
		t.Fatal(err)
	}
	o := nemesis.Options{
		Binary: filepath.Join(dir, "weir"), Dir: files, Nodes: 3, Network: *namespaces, Failpoints: *faulty,
		Env: []string{"OTEL_EXPORTER_OTLP_ENDPOINT="}, // the collector is outside of their network
	}
	if *faulty {
		if o.Binary, err = buildWithFailpoints(); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	f := &federation{}
	if f.Federation, err = nemesis.LaunchFederation(ctx, n, o); err != nil {
		t.Fatal(err)
	}
	for i, p := range f.Clusters {
		f.sides = append(f.sides, &side{Processes: p, index: i, dir: filepath.Join(o.Dir, nemesis.ClusterName(i)), marker: "content-" + marker()})
	}
	f.a, f.b = f.sides[0], f.sides[1]
	t.Logf("namespaces: %v; files in %s", f.Namespaces(), o.Dir)
	t.Cleanup(func() {
		var all error
		for _, s := range f.sides {
			all = errors.Join(all, s.keepMetrics())
		}
		all = errors.Join(all, f.Close())
		for _, s := range f.sides {
			all = errors.Join(all, f.search(s))
		}
		if all == nil && !t.Failed() {
			all = os.RemoveAll(files)
		}
		if all != nil {
			t.Error(all)
		}
	})
	for _, s := range f.sides {
		f.awaitEndpoints(t, s)
	}
	return f
}

// awaitEndpoints waits until a cluster has announced the endpoints of all its nodes.
func (f *federation) awaitEndpoints(tb testing.TB, s *side) {
	tb.Helper()
	s.root().await(tb, "/v1/connectors/identity", object{"endpoints": f.endpoints(s), "statement.entry": present})
}

func (f *federation) endpoints(s *side) []string {
	return []string{f.Endpoint(s.index, 0), f.Endpoint(s.index, 1), f.Endpoint(s.index, 2)}
}

// advance moves the clocks of all clusters forward with -faulty. Otherwise it does nothing.
func (f *federation) advance(t *testing.T, d time.Duration) {
	t.Helper()
	if *faulty {
		f.clock += d
		for _, s := range f.sides {
			if err := s.SetClock(f.clock); err != nil {
				t.Fatal(err)
			}
		}
		f.a.setClock(t, f.clock)
		f.b.setClock(t, f.clock)
	}
}

// setClock puts the clocks of a cluster ahead, and waits until its entries have the new time.
func (s *side) setClock(t *testing.T, ahead time.Duration) {
	t.Helper()
	if err := s.SetClock(ahead); err != nil {
		t.Fatal(err)
	}
	settle(t, func() string {
		a := s.root().ask(t, "POST", "/v1/scopes", object{"name": "clock"})
		if a.code(t) == "clock-skew" || a.code(t) == "outcome-unknown" { // the nodes have not compared their new clocks yet
			return a.String()
		}
		at, err := time.Parse(time.RFC3339, a.good(t)["created_at"].(string))
		if err != nil || time.Until(at) < ahead-time.Minute {
			return fmt.Sprint("the old time: ", a, err)
		}
		return ""
	})
}

// killLeader kills the leader and starts it again, without waiting until it is ready.
func (s *side) killLeader(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	i, err := s.Leader(ctx)
	if err != nil {
		return err
	}
	return errors.Join(s.Kill(i), s.Start(i))
}

// stop kills all nodes.
func (s *side) stop(t *testing.T) {
	t.Helper()
	if err := errors.Join(s.Kill(0), s.Kill(1), s.Kill(2)); err != nil {
		t.Fatal(err)
	}
}

// start starts all nodes with additional flags, and waits until they are ready.
func (s *side) start(t *testing.T, flags ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for node := range 3 {
		s.SetFlags(node, flags...)
	}
	if err := errors.Join(s.Start(0), s.Start(1), s.Start(2), s.Ready(ctx, 0), s.Ready(ctx, 1), s.Ready(ctx, 2)); err != nil {
		t.Fatal(err)
	}
}

// destabilize lets callers repeat their requests until the end of the test. Then it heals the link and waits for all nodes.
func (f *federation) destabilize(t *testing.T) {
	t.Helper()
	for _, s := range f.sides {
		s.unstable.Store(true)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		f.Heal()
		for _, s := range f.sides {
			if err := errors.Join(s.Ready(ctx, 0), s.Ready(ctx, 1), s.Ready(ctx, 2)); err != nil {
				t.Error(err)
			}
			s.unstable.Store(false)
		}
	})
}

// weir runs the program as the first administrator, and returns its output.
func (s *side) weir(t *testing.T, args ...string) string {
	t.Helper()
	out, err := s.Run(t.Context(), args...)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// verify checks the state and the audit trail of all clusters.
func (f *federation) verify(t *testing.T) {
	for _, s := range f.sides {
		if out := s.weir(t, "compliance", "run"); !strings.Contains(out, "connector_integrity") {
			t.Errorf("connectors were not checked:\n%s", out)
		}
		s.weir(t, "audit", "verify")
	}
}

func (s *side) keepMetrics() (all error) {
	for node := range 3 {
		a, err := account{side: s}.send(context.Background(), node, "GET", "/metrics", nil, "")
		all = errors.Join(all, err, os.WriteFile(filepath.Join(s.dir, s.Name(node)+".metrics"), a.body, 0o600))
	}
	return all
}

// search returns an error for each file of a cluster with a secret or with content of another cluster, and for each log or metric
// with its own content. Its data must have that, or the search proves nothing.
func (f *federation) search(s *side) (all error) {
	own := false
	err := filepath.WalkDir(s.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || d.Name() == "root.key" || d.Name() == "host.key" {
			return err
		}
		content, err := readSparse(path)
		found := planted.in(content)
		for _, author := range f.sides {
			switch {
			case !bytes.Contains(content, []byte(author.marker)):
			case author == s && filepath.Dir(path) != s.dir:
				own = true
			default:
				found = append(found, "content of cluster "+nemesis.ClusterName(author.index))
			}
		}
		if len(found) > 0 {
			all = errors.Join(all, fmt.Errorf("%s contains %s", path, strings.Join(found, ", ")))
		}
		return err
	})
	if s.marked.Load() && !own {
		all = errors.Join(all, fmt.Errorf("the search of %s does not find its own content", s.dir))
	}
	return errors.Join(all, err)
}

// account is a principal of a side with its key.
type account struct {
	side      *side
	id, token string
	// within is the organization of its calls; it may be empty.
	within string
	// request is the request ID that all attempts of a call share; it may be empty.
	request string
}

func (s *side) root() account { return account{side: s, id: "root", token: s.Root} }

func (s *side) user(tb testing.TB) account {
	tb.Helper()
	id := s.root().must(tb, "POST", "/v1/principals", object{"kind": "user", "display_name": "user"})["id"].(string)
	return account{side: s, id: id, token: s.root().must(tb, "POST", "/v1/principals/"+id+"/keys", object{"name": "test"})["token"].(string)}
}

// send makes one request to a node. The URLs of all nodes are on the loopback interface.
func (c account) send(ctx context.Context, node int, method, path string, body any, idempotencyKey string) (answer, error) {
	var content []byte
	var err error
	if body != nil {
		if content, err = json.Marshal(body); err != nil {
			return answer{}, err
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, c.side.Nodes()[node]+path, bytes.NewReader(content))
	if err != nil {
		return answer{}, err
	}
	r.Header.Set("Content-Type", "application/json")
	if c.token != "" {
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	if c.within != "" {
		r.Header.Set("Weir-Org", c.within)
	}
	if idempotencyKey != "" {
		r.Header.Set("Idempotency-Key", idempotencyKey)
	}

	if c.request != "" {
		r.Header.Set("X-Request-Id", c.request)
	}

	response, err := web.Do(r)
	if err != nil {
		return answer{}, err
	}
	raw, err := io.ReadAll(response.Body)
	return answer{method, path, response.StatusCode, response.Header, raw}, errors.Join(err, response.Body.Close())
}

// try sends a request to the next node. It repeats the request as clients do: without a leader, and without an answer of an unstable side.
func (c account) try(ctx context.Context, method, path string, body any) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	var key string
	unstable := c.side.unstable.Load()
	if unstable && method != "GET" {
		key = random()
		c.request = random()
	}

	for {
		a, err := c.send(ctx, int(c.side.turn.Add(1))%len(c.side.Nodes()), method, path, body, key)
		var problem struct{ Code string }
		if a.status >= 500 {
			err = errors.Join(err, json.Unmarshal(a.body, &problem))
		}
		if problem.Code != "no-leader" && (!unstable || err == nil && a.status != 503 && a.status != 504) {
			return a, err
		}
		if !sleep.For(ctx, 20*time.Millisecond) {
			return a, errors.Join(fmt.Errorf("no final answer to %v", a), err)
		}
	}
}

func (c account) ask(tb testing.TB, method, path string, body any) answer {
	tb.Helper()
	a, err := c.try(tb.Context(), method, path, body)
	if err != nil {
		tb.Fatalf("%s %s: %v", method, path, err)
	}
	a.wellFormed(tb)
	return a
}

func (c account) must(tb testing.TB, method, path string, body any) object {
	tb.Helper()
	return c.ask(tb, method, path, body).good(tb)
}

// all returns the items of all pages of a list. The path ends with a query.
func (c account) all(t *testing.T, path string) (items []object) {
	t.Helper()
	for cursor := ""; ; {
		a := c.ask(t, "GET", path+"&limit=200"+cursor, nil)
		items = append(items, a.items(t)...)
		next, _ := a.decode(t)["next_cursor"].(string)
		cursor = "&cursor=" + next
		if next == "" {
			return items
		}
	}
}

// present matches every value except an absent one.
const present = "(present)"

// field returns the member at a path such as partner.name; nil if it is absent.
func field(o any, path string) any {
	for name := range strings.SplitSeq(path, ".") {
		members, _ := o.(object)
		o = members[name]
	}
	return o
}

// difference describes a member that differs from the wanted one in printed form; "" if there is none.
func difference(got, want object) string {
	for path, value := range want {
		if v := field(got, path); fmt.Sprint(v) != fmt.Sprint(value) && (v == nil || fmt.Sprint(value) != present) {
			return fmt.Sprintf("%s is %v, want %v, in %.1500s", path, v, value, brief(got))
		}
	}
	return ""
}

// brief prints an answer without its long members.
func brief(o object) string {
	o = maps.Clone(o)
	for _, name := range []string{"agreement", "proposal", "partner", "statement"} {
		delete(o, name)
	}
	return fmt.Sprint(o)
}

func matches(t *testing.T, got, want object) {
	t.Helper()
	if d := difference(got, want); d != "" {
		t.Error(d)
	}
}

// settle calls check until it returns no problem. Unlike until, it fails with the last problem.
func settle(tb testing.TB, check func() (problem string)) {
	tb.Helper()
	end := time.After(45 * time.Second)
	for pause := 10 * time.Millisecond; ; pause = min(pause*3/2, 200*time.Millisecond) {
		problem := check()
		if problem == "" {
			return
		}
		select {
		case <-time.After(pause):
		case <-end:
			tb.Fatal(problem)
		}
	}
}

// await reads a path until the answer has the wanted members.
func (c account) await(tb testing.TB, path string, want object) (got object) {
	tb.Helper()
	settle(tb, func() string {
		got = c.ask(tb, "GET", path, nil).decode(tb)
		return difference(got, want)
	})
	return got
}
