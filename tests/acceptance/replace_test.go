//go:build e2e

package acceptance_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
)

const replacedDisk = 384 << 20

// leaveFree fills the disk of a node up to a number of free bytes, or frees space.
func (r *rig) leaveFree(t *testing.T, i int, free int64) {
	t.Helper()
	filler := filepath.Join(r.Means().Data(i), "filler")
	var disk syscall.Statfs_t
	err := errors.Join(os.RemoveAll(filler), syscall.Statfs(r.Means().Data(i), &disk))
	if err == nil {
		err = os.WriteFile(filler, make([]byte, int64(disk.Bavail)*disk.Bsize-free), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A lost node is replaced while the others accept writes with disks that are 80 % full. The state is
// larger than the space above their limit, and fits on the new disk only once.
func TestReplacementWithFullDisks(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{
		Binary: filepath.Join(dir, "weir"), Disk: replacedDisk,
		Env: []string{"WEIR_LOG_ENTRIES=64", "WEIR_COMPARE_EVERY=10s", "WEIR_SLOW_SYNC=1m"},
	})
	large := fmt.Sprintf(`{"type":"note","data":{"a":%q}}`, strings.Repeat("x", 200<<10))
	for range 256 { // 50 MiB
		r.until(t, 201, 0, "POST", "/v1/objects", large)
	}
	leader := r.leader(t)
	lost, other := (leader+1)%3, (leader+2)%3
	if err := r.Kill(lost); err != nil {
		t.Fatal(err)
	}
	r.until(t, 200, leader, "DELETE", "/v1/cluster/nodes/"+r.Name(lost), "")
	if err := os.RemoveAll(filepath.Join(r.Means().Data(lost), "node")); err != nil {
		t.Fatal(err)
	}
	for _, i := range []int{leader, other} {
		r.until(t, 200, i, "POST", "/v1/cluster/snapshot", "{}")
		r.leaveFree(t, i, replacedDisk/5)
	}

	var status map[string]any
	underLoad := func(what string, done func() bool) {
		t.Helper()
		r.await(t, func() bool {
			for _, i := range []int{leader, other} {
				r.until(t, 201, i, "POST", "/v1/objects", memo)
			}
			status = r.until(t, 200, leader, "GET", "/v1/cluster", "")
			return done()
		}, func() string { return fmt.Sprintf("never: %s; %v", what, status) })
	}

	r.leaveFree(t, lost, 48<<20)
	if err := r.Start(lost); err != nil {
		t.Fatal(err)
	}
	lacks := "node " + r.Name(lost) + " lacks disk space"
	underLoad("the status and the log name the node", func() bool {
		return strings.Contains(fmt.Sprint(status["copy_failures"]), lacks) && strings.Contains(r.tail(lost), lacks)
	})
	r.leaveFree(t, lost, 120<<20)
	underLoad("the new node votes", func() bool {
		return nodeOf(status, "id", r.Name(lost))["role"] == "follower" && status["copy_failures"] == nil
	})
	underLoad("the new node stores the same rows as the others", func() bool {
		_, scrubs := r.ask(leader, "GET", "/v1/cluster/scrub", "")
		return nodeOf(scrubs, "node_id", r.Name(lost))["compared_at"] != nil
	})
	r.agree(t)
	// The term is not compared, because a busy machine can cause an election.
	for _, i := range []int{leader, other} {
		log, err := os.ReadFile(filepath.Join(r.dir, r.Name(i)+".log"))
		if found := regexp.MustCompile(`.*(disk-full|transferring the leadership).*`).Find(log); found != nil || err != nil {
			t.Errorf("%s: %s, %v", r.Name(i), found, err)
		}
	}
}

// nodeOf returns the element of the nodes of a reply that has a name; nil if there is none.
func nodeOf(reply map[string]any, field, name string) map[string]any {
	nodes, _ := reply["nodes"].([]any)
	for _, n := range nodes {
		if m, _ := n.(map[string]any); m[field] == name {
			return m
		}
	}
	return nil
}
