//go:build e2e

package acceptance_test

import (
	"context"
	"flag"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/process"
)

// crash enables the tests for which the nodes are built with fail points.
var (
	crash = flag.Bool("crash", false, "build the nodes with failpoints, and have a node crash at each of them")
	at    = flag.String("at", "", "the only failpoint to crash at")
)

// crashSettings truncate the log after a few entries instead of megabytes.
var crashSettings = map[string]string{"WEIR_LOG_BYTES": "64KiB", "WEIR_LOG_ENTRIES": "64"}

// How a point is reached.
const (
	whenFounding  = "founding"  // a node that is alone founds its store
	whenWriting   = "writing"   // the leader takes writes, and cuts its log now and then
	whenAbsent    = "absent"    // a node that led was away for longer than the log reaches back
	whenAsked     = "asked"     // the follower that such a node copies from
	whenSending   = "sending"   // the leader of a follower that stood still for as long
	whenReceiving = "receiving" // that follower
)

// points maps each fail point to the way to reach it.
var points = map[string]string{
	"engine.first": whenFounding, "dir.server": whenFounding, "dir.rename": whenFounding, "dir.server-written": whenFounding,
	"dir.keyring": whenFounding, "dir.keyring-written": whenFounding, "form.begin": whenFounding, "form.bootstrapped": whenFounding,
	"apply.configuration": whenFounding, "log.vote": whenFounding,

	"propose.entry": whenWriting, "log.store": whenWriting, "log.stored": whenWriting, "apply.machine": whenWriting,
	"engine.apply": whenWriting, "engine.applied": whenWriting, "engine.published": whenWriting, "apply.publish": whenWriting,
	"propose.reply": whenWriting, "engine.flush": whenWriting, "engine.reopen": whenWriting, "engine.flushed": whenWriting,
	"log.cut": whenWriting, "log.cut-done": whenWriting,

	"copy.manifest": whenAbsent, "copy.receive": whenAbsent,
	"install.begin": whenAbsent, "engine.replace": whenAbsent, "engine.loaded": whenAbsent,
	"engine.pointer": whenAbsent, "engine.pointer-written": whenAbsent, "engine.pointed": whenAbsent, "engine.remove": whenAbsent,
	"install.restored": whenAbsent, "log.term": whenAbsent, "log.wipe": whenAbsent, "install.log-wiped": whenAbsent,
	"install.first-start": whenAbsent,

	"copy.export": whenAsked, "copy.exported": whenAsked, "copy.send": whenAsked,
	"snapshot.export": whenSending, "snapshot.send": whenSending,
	"snapshot.receive": whenReceiving, "snapshot.received": whenReceiving,
}

// parts are those whose points are all in the table; tests of their own reach the
// others. At log.read and log.vote only errors are of interest.
var parts = []string{"apply", "copy", "dir", "engine", "form", "install", "log", "propose", "snapshot"}

// declared returns the fail points of the program.
func declared(t *testing.T) []string {
	t.Helper()
	declaration := regexp.MustCompile(`failpoint\.New\("([^"]+)"\)`)
	var all []string
	root := filepath.Join("..", "..")
	err := filepath.WalkDir(root, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, match := range declaration.FindAllSubmatch(text, -1) {
			all = append(all, string(match[1]))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(all)
	return all
}

func isElsewhere(point string) bool {
	part, _, _ := strings.Cut(point, ".")
	return !slices.Contains(parts, part) || point == "log.read" || point == "log.vote"
}

// The table contains all fail points of the write path, the log, copies, installs and cluster
// formation.
func TestEachFailpointHasAWay(t *testing.T) {
	t.Parallel()
	all := declared(t)
	for _, point := range all {
		if points[point] == "" && !isElsewhere(point) {
			t.Errorf("nothing says how %s is reached", point)
		}
	}
	if n := len(slices.DeleteFunc(all, isElsewhere)); n < 25 {
		t.Errorf("there are %d failpoints", n)
	}
}

// At each fail point a node crashes, like in a power failure, while the cluster accepts
// writes. After its restart, all acknowledged data is there. The test fails if a point is not
// reached.
func TestCrashAtEachFailpoint(t *testing.T) {
	if !*crash {
		t.Skip("needs -crash")
	}
	c := &crasher{who: newcomer(t, "crash"), acknowledged: map[string]int64{}}
	for _, point := range declared(t) {
		if isElsewhere(point) || (*at != "" && *at != point) {
			continue
		}
		t.Run(point, func(t *testing.T) {
			begin := time.Now()
			switch points[point] {
			case whenFounding:
				c.founding(t, point)
				return
			case whenWriting:
				c.writing(t, point)
			case whenAbsent, whenAsked:
				c.absent(t, point)
			case whenSending, whenReceiving:
				c.paused(t, point)
			}
			c.whole(t)
			t.Logf("%d objects were acknowledged so far; it took %v", c.total, time.Since(begin).Round(100*time.Millisecond))
		})
	}
}

// crasher crashes nodes under load.
type crasher struct {
	who   person
	round int
	total int
	// acknowledged are the objects created since the last check, with their numbers.
	acknowledged map[string]int64
}

// nobody stands for no node.
const nobody = -1

// burst creates objects on all nodes except one, until a number of them was acknowledged or
// another node has ended.
func (c *crasher) burst(t *testing.T, n int64, still int, gone <-chan struct{}) {
	t.Helper()
	c.round++
	l := &load{who: c.who, name: fmt.Sprintf("crash-%d", c.round), want: n, still: still + 1, pad: strings.Repeat("x", 2<<10), ids: map[string]int64{}}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var clients sync.WaitGroup
	errs := make(chan error, 4)
	for range cap(errs) {
		clients.Go(func() { errs <- l.client(ctx) })
	}
	ended := make(chan struct{})
	go func() { clients.Wait(); close(ended) }()
	select {
	case <-gone:
		l.stop()
	case <-ended:
	}
	<-ended
	for range cap(errs) {
		if err := <-errs; err != nil {
			t.Error(err)
		}
	}
	for id, n := range l.ids {
		c.acknowledged[id] = n
	}
	c.total += len(l.ids)
}

// outrun creates objects until no other node has the log entries that a stopped node needs next.
func (c *crasher) outrun(t *testing.T, stopped int) {
	t.Helper()
	c.burst(t, 20, stopped, nil)
	_, missed := truncateLogs(t, stopped)

	for range 10 {
		c.burst(t, 400, stopped, nil)
		if first, _ := truncateLogs(t, stopped); first > missed {
			return
		}
	}
	t.Fatalf("a log still contains entry %d", missed)
}

// truncateLogs takes a snapshot on all nodes except one. It returns the range of the entries in their logs.
func truncateLogs(t *testing.T, stopped int) (first, last int64) {
	t.Helper()
	first = math.MaxInt64
	for _, node := range []int{(stopped + 1) % 3, (stopped + 2) % 3} {
		log := root().at(t, node, "POST", "/v1/cluster/snapshot", object{}).good(t)
		first, last = min(first, num(log["log_first"])), max(last, num(log["log_last"]))
	}
	return first, last
}

// whole checks that every node has all objects acknowledged since the last check, and that all
// audit trails are equal.
func (c *crasher) whole(t *testing.T) {
	t.Helper()
	for node := range 3 {
		for id, n := range c.acknowledged {
			c.has(t, node, id, n)
		}
	}
	clear(c.acknowledged)
	sameHeads(t)
}

func (c *crasher) has(t *testing.T, node int, id string, n int64) {
	t.Helper()
	a := c.who.at(t, node, "GET", "/v1/objects/"+id, nil)
	if a.status != 200 || num(a.decode(t)["data"].(object)["n"]) != n {
		t.Errorf("node %d has lost an acknowledged object: %.200s", node, a)
	}
}

func (c *crasher) rule(t *testing.T, node int, rules string) {
	t.Helper()
	if err := cluster.Means().Rules(node, rules); err != nil {
		t.Fatal(err)
	}
}

// start restarts a crashed node without rules and waits for it.
func (c *crasher) start(t *testing.T, node int) {
	t.Helper()
	c.rule(t, node, "")
	if err := cluster.Start(node); err != nil {
		t.Fatal(err)
	}
	c.ready(t, node)
}

func (c *crasher) ready(t *testing.T, node int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
	defer cancel()
	if err := cluster.Ready(ctx, node); err != nil {
		t.Fatal(err)
	}
}

// died waits until one of the nodes has ended and returns it, or nobody.
func (c *crasher) died(within time.Duration, nodes ...int) int {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	first := make(chan int, len(nodes))
	for _, node := range nodes {
		go func() {
			select {
			case <-cluster.Gone(node):
				first <- node
			case <-ctx.Done():
				first <- nobody
			}
		}()
	}
	return <-first
}

func (c *crasher) writing(t *testing.T, point string) {
	victim := awaitLeader(t)
	c.rule(t, victim, point+"=crash@3")
	for range 8 {
		c.burst(t, 200, nobody, cluster.Gone(victim))
		if c.died(time.Second, victim) == victim {
			c.burst(t, 20, nobody, nil)
			c.start(t, victim)
			return
		}
	}
	c.rule(t, victim, "")
	t.Fatal("the point was not reached")
}

// absent stops the leader until the others have truncated the log that it needs. When it
// returns, it or the node from which it copies the state crashes.
func (c *crasher) absent(t *testing.T, point string) {
	for range 3 {
		away := awaitLeader(t)
		if err := cluster.Kill(away); err != nil {
			t.Fatal(err)
		}
		c.outrun(t, away)
		victim := away
		if points[point] == whenAsked {
			victim = 3 - away - awaitLeader(t)
		}
		c.rule(t, victim, point+"=crash")
		if err := cluster.Start(away); err != nil {
			t.Fatal(err)
		}
		reached := c.died(time.Minute, victim) == victim
		c.rule(t, victim, "")
		if reached {
			c.start(t, victim)
		}
		c.ready(t, away)
		if reached {
			c.burst(t, 20, nobody, nil)
			return
		}
	}
	t.Fatal("the point was not reached")
}

// paused suspends a follower until Raft has to send it a snapshot.
func (c *crasher) paused(t *testing.T, point string) {
	for range 3 {
		first := awaitLeader(t)
		still := (first + 1) % 3
		if err := cluster.Signal(still, syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		c.outrun(t, still)
		victims := []int{still}
		if points[point] == whenSending {
			victims = []int{(still + 1) % 3, (still + 2) % 3} // the leader at that time
		}
		for _, node := range victims {
			c.rule(t, node, point+"=crash")
		}
		if err := cluster.Signal(still, syscall.SIGCONT); err != nil {
			t.Fatal(err)
		}
		dead := c.died(time.Minute, victims...)
		for _, node := range victims {
			c.rule(t, node, "")
		}
		if dead != nobody {
			c.start(t, dead)
		}
		c.ready(t, still)
		if dead != nobody {
			c.burst(t, 20, nobody, nil)
			return
		}
	}
	t.Fatal("the point was not reached")
}

// founding crashes a node that forms a new cluster, and forms it again from the remaining
// data.
func (c *crasher) founding(t *testing.T, point string) {
	data := filepath.Join(t.TempDir(), "data")
	listen := free(t, 1)[0]
	n := process.New("founder", "http://"+listen, filepath.Join(t.TempDir(), "founder.log"))
	run := func(rules string) {
		cmd := exec.Command(filepath.Join(dir, "weir"), "dev", "--data", data, "--listen", listen, "--min-free-share=0")
		cmd.Env = append(os.Environ(), "WEIR_FAILPOINTS="+rules, "WEIR_ROOT_KEY="+cluster.Root)
		if err := n.Start(cmd); err != nil {
			t.Fatal(err)
		}
	}
	defer func() { _ = n.Kill() }()
	run(point + "=crash")
	timer := time.NewTimer(30 * time.Second)
	defer timer.Stop()
	select {
	case <-n.Exited():
	case <-timer.C:
		t.Fatal("the point was not reached")
	}
	if said := n.Tail(); !strings.Contains(said, "crash at "+point) {
		t.Fatalf("the node exited for another reason: %s", said)
	}
	run("")
	until(t, "the store is founded", func(ctx context.Context) bool {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.URL+"/v1/cluster", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+cluster.Root)
		resp, err := web.Do(req)
		if err != nil {
			return false
		}
		_ = resp.Body.Close() // only the status matters
		return resp.StatusCode == http.StatusOK
	})
}
