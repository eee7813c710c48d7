//go:build e2e

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/tests/loopback"
)

// grownCluster is the recorded member of a released cluster, with two new nodes.
type grownCluster struct {
	*program
	*recording
	at    func(string) string
	ports []string
	nodes [3]*process.Node
}

var grownNames = []string{"killed", "second", "third"}

func (c *grownCluster) arguments(i int) []string {
	return []string{
		"serve", "--node-id", grownNames[i], "--data", c.at(grownNames[i]), "--cluster-key-file", c.at("cluster.key"),
		"--listen", c.ports[3*i], "--cluster-listen", c.ports[3*i+1], "--gossip-listen", c.ports[3*i+2], "--join", c.ports[2] + "," + c.ports[5] + "," + c.ports[8],
	}
}

// await repeats a command until its output has a text.
func (c *grownCluster) await(attempts int, text string, count int, args ...string) {
	c.program.t.Helper()
	var r result
	for range attempts {
		if r = c.run("", append(args, "-o", "json")...); strings.Count(strings.Join(strings.Fields(r.out), ""), text) >= count {
			return
		}
		<-time.After(100 * time.Millisecond)
	}
	c.program.t.Fatalf("weir %s never shows %s:\n%s%s", args, text, r.out, r.err)
}

// sealingTask is the status of the task that seals earlier content.
type sealingTask struct {
	Name, State string
	NodeID      string `json:"node_id"`
	Progress    uint64
}

// awaitSealing asks the nodes in turn until the task has sealed more than some rows, or is done.
func (c *grownCluster) awaitSealing(rows uint64) sealingTask {
	t := c.program.t
	t.Helper()
	for i := range 20_000 {
		var all struct{ Tasks []sealingTask }
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.ports[3*(i%3)]+"/v1/admin/tasks", nil) // the URL is valid
		r.Header.Set("Authorization", "Bearer "+c.Names["root"])
		if answer, err := loopback.Client.Do(r); err == nil {
			_ = json.NewDecoder(answer.Body).Decode(&all) // a node that starts has no tasks
			_ = answer.Body.Close()
		}
		for _, task := range all.Tasks {
			if task.Name == "sealing" && (task.Progress > rows || task.State == "done") {
				return task
			}
		}
		<-time.After(5 * time.Millisecond)
	}
	t.Fatalf("the sealing does not pass %d rows", rows)
	return sealingTask{}
}

// TestReleasedDataAreSealed upgrades the stores of the first and the last release, and kills three leaders while they are sealed.
func TestReleasedDataAreSealed(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts processes")
	}
	for _, release := range []string{"b4788ed", "8e3c1824"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			dir := unpack(t, "testdata/released/"+release+".tar.gz")
			c := &grownCluster{program: newProgram(t), ports: freeAddresses(t, 9), at: func(name string) string { return filepath.Join(dir, name) }}
			c.recording = recorded(t, c.at("killed.json"), "http://"+c.ports[0])
			c.ok("cluster", "recover", "--data", c.at("killed"), "--accept-loss", c.field("cluster_id", "cluster", "recover", "--data", c.at("killed")))
			c.env = []string{"WEIR_TOKEN=" + c.Names["root"], "WEIR_SERVER=http://" + c.ports[0] + ",http://" + c.ports[3] + ",http://" + c.ports[6]}
			for i := range c.nodes {
				c.nodes[i] = c.start(grownNames[i], c.ports[3*i], c.arguments(i)...)
			}
			c.ok("db", "migrate")
			const planted = "back again" // the title of an object of the release
			for range sealedRows / 500 {
				c.ask(call{As: "root", Method: "POST", Path: "/v1/objects/bulk", Input: `{"items":[` + strings.Repeat(`{"type":"filler","data":{"a":"`+planted+`"}},`, 499) + `{"type":"filler","data":{}}]}`})
			}
			c.await(200, `"role":"follower"`, 2, "cluster", "status")
			before := c.contentReads()

			c.ok("cluster", "configure", "--seal-content", "--keyring-copied")
			var task sealingTask
			for range 3 {
				task = c.awaitSealing(task.Progress + 500)
				t.Logf("killing the leader: %+v", task)
				leader := slices.Index(grownNames, task.NodeID)
				if err := errors.Join(c.nodes[leader].Kill(), c.nodes[leader].Start(c.command("", c.arguments(leader)...))); err != nil {
					t.Fatal(err)
				}
			}
			c.awaitSealing(math.MaxUint64)
			c.ok("keyring", "rotate", "--without-backup-keys")
			// A node that was the source of a copy keeps that state open for over two minutes, and only then rewrites its tables.
			c.await(2000, `"state":"idle"`, 1, "keyring", "status")

			for _, was := range before {
				c.same(was)
			}
			c.Answers = slices.DeleteFunc(c.Answers, func(a answered) bool { return strings.HasPrefix(a.Path, "/v1/limits") })
			c.unchanged()
			c.ok("backup", "create", c.at("later"))
			c.ok("backup", "restore", c.at("later"), "--data", c.at("unpacked"), "--node-id", "dev", "--keyring", c.at("killed/keyring"))
			for _, name := range append([]string{"unpacked"}, grownNames...) {
				requireInNoFile(t, c.at(name), planted)
			}
			rolledBack := c.ask(call{As: "alice_key", Method: "POST", Path: "/v1/rollbacks", Input: `{"target":"$back","at":"1"}`})
			restored := c.ask(call{As: "alice_key", Method: "POST", Path: "/v1/objects/$back/restore", Input: `{}`})
			if !strings.Contains(string(restored.Body), planted) {
				t.Errorf("a rollback answers %s, and the restore %s", rolledBack.Body, restored.Body)
			}
		})
	}
}

// sealedRows is the number of objects that keep the leaders busy.
const sealedRows = 8000

// contentReads returns the answers to the reads of content that the recordings lack.
func (c *grownCluster) contentReads() (all []answered) {
	for _, path := range []string{
		"/v1/objects/$note/versions", "/v1/objects/$note/diff?from=1&to=2", "/v1/objects?search=again", "/v1/objects?search=draft&at=$before",
		"/v1/objects/$note/versions?at=$before", "/v1/objects/$gone?include=tombstoned",
	} {
		a := c.ask(call{As: "alice_key", Method: "GET", Path: path})
		all = append(all, a)
		if a.Status != 200 {
			c.program.t.Fatalf("%s: %s", path, a.Body)
		}
	}
	return all
}

func requireInNoFile(t *testing.T, dir, text string) {
	t.Helper()
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error { // running nodes delete files
		if err == nil && d.Type().IsRegular() {
			if content, _ := os.ReadFile(path); bytes.Contains(content, []byte(text)) {
				t.Errorf("%s contains %q", path, text)
			}
		}
		return nil
	})
}
