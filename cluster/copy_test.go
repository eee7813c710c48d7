package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
)

// cut has every node delete the old entries of its log.
func (w *testCluster) cut() {
	w.t.Helper()
	leader := w.leader()
	for i := range 200 {
		leader.write(w.t, fmt.Sprint("k", i%7), fmt.Sprint(i))
	}
	w.settle() // a follower that lags behind the cut would get the state, and have an empty log
	for _, r := range w.nodes {
		if err := r.engine.Flush(); err != nil {
			w.t.Fatal(err)
		}
		if err := r.group.Raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			w.t.Fatal(err)
		}
		eventually(w.t, "the log is cut", func() bool {
			first, err := r.raftLog.FirstIndex()
			return err == nil && first > 1
		})
	}
}

// transfers returns how many states all nodes have received and written.
func (w *testCluster) transfers() (copied, installed, exported uint64) {
	for _, r := range w.nodes {
		s := r.Status()
		copied, installed, exported = copied+s.Copied, installed+s.Installed, exported+s.Exported
	}
	return copied, installed, exported
}

func (w *testCluster) same(key string) {
	w.t.Helper()
	want := w.leader().read(w.t, key)
	for _, r := range w.nodes {
		if got := r.read(w.t, key); got != want {
			w.t.Errorf("%s reads %s = %q, the leader %q", r.name, key, got, want)
		}
	}
}

// A voter that was away for longer than the log reaches back copies the state once. Raft, which
// remembers the voter's old position, sends it no other state.
func TestAbsentVoterCopiesTheState(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	away := w.follower()
	away.write(t, "x", "before")
	w.stop(away)
	w.cut()
	away = w.restart(away)
	away.awaitReady()
	away.write(t, "x", "after")
	w.same("x")
	w.same("k3")
	if copied, installed, exported := w.transfers(); copied != 1 || installed != 0 || exported != 1 {
		t.Errorf("%d states were copied, %d sent by Raft, %d written", copied, installed, exported)
	}
	if n := len(w.leader().Status().Members); n != 3 {
		t.Errorf("there are %d members", n)
	}
	// It is an ordinary member again: it can restart and lead.
	away = w.restart(w.kill(away))
	away.awaitReady()
	w.same("x")
}

// Entries are written and logs are cut while a node copies the state. The entries after the
// copied state must still exist when the node needs them.
func TestCopyUnderLoadIsDoneOnce(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	w.cut()

	ctx, cancel := context.WithCancel(t.Context())
	nodes := []*testNode{w.nodes["a"], w.nodes["b"], w.nodes["c"]}
	var load sync.WaitGroup
	for n, r := range nodes {
		load.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				_, _ = r.Propose(ctx, fmt.Appendf(nil, "l%d=%d", n, i)) // what becomes of it does not matter
				if i%50 == 0 {
					_ = r.engine.Flush() // never fails
				}
			}
		})
	}

	d := w.start("d", 0)
	d.awaitReady()
	eventually(t, "the new node has a vote", func() bool {
		return slices.ContainsFunc(d.Status().Members, func(m Member) bool { return m.Node == "d" && m.Voter })
	})
	cancel()
	load.Wait()
	w.same("k3")
	eventually(t, "what was still under way is everywhere", func() bool { return d.read(t, "l0") == w.leader().read(t, "l0") })

	// Another follower that stalls under this load can need a state too, so only the new node counts.
	if s := d.Status(); s.Copied != 1 || s.Installed != 0 {
		t.Errorf("the new node has copied %d states, and Raft has sent it %d", s.Copied, s.Installed)
	}
}

// A node that comes back does not know members that joined while it was away. One of them may lead.
func TestAbsentNodeAmongNewMembers(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	away := w.follower()
	w.stop(away)
	d := w.start("d", 0)
	d.awaitReady()
	eventually(t, "the new node has a vote", func() bool {
		return slices.ContainsFunc(w.leader().Status().Members, func(m Member) bool { return m.Node == "d" && m.Voter })
	})
	eventually(t, "the new node leads", func() bool {
		_, err := w.leader().HandOver(t.Context(), "d", 0)
		return err == nil && d.Status().Leading
	})
	for _, r := range w.nodes {
		eventually(t, "all follow it", func() bool { return r.Status().Leader == "d" })
	}
	away = w.restart(away)
	away.awaitReady()
	away.write(t, "x", "1")
	w.same("x")
}

// The files of a copy that an earlier release did not complete take no space after an upgrade.
func TestFilesOfEarlierCopiesAreRemoved(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	r := w.start("a", 1)
	w.stop(r)
	left := []string{filepath.Join(r.dir, "copy", "in"), filepath.Join(r.dir, "spool")}
	for _, dir := range left {
		writeFiles(t, dir, map[string]string{"state": "half"})
	}
	w.restart(r)
	for _, dir := range left {
		if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: %v", dir, err)
		}
	}
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// Before Raft runs, a node rejects calls instead of leaving them unanswered.
func TestCallsBeforeRaftRuns(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	r := w.start("a", 0) // it waits to be joined to a cluster, and there is none
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if _, err := r.Propose(ctx, []byte("x=1")); !fault.Is(err, fault.NoLeader) {
		t.Errorf("a write: %v, want no-leader", err)
	}
	if err := r.Confirm(ctx); !fault.Is(err, fault.NoLeader) {
		t.Errorf("a read: %v, want no-leader", err)
	}
	if _, err := r.HandOver(t.Context(), "b", 0); !fault.Is(err, fault.NoLeader) {
		t.Errorf("a transfer: %v, want no-leader", err)
	}
	if err := r.admission.AdmitRaft(trust.Name{Node: "b"}); !errors.Is(err, mux.ErrRefused) {
		t.Errorf("Raft's protocol: %v, want a refusal", err)
	}
	for method, answer := range r.handlers() {
		if method == methodStatus {
			continue
		}
		if _, err := answer(t.Context(), "b", nil); !fault.Is(err, fault.NoLeader) {
			t.Errorf("%s: %v, want no-leader", method, err)
		}
	}
	if s := r.Status(); !s.Preparing || s.Term != 0 {
		t.Errorf("status %+v", s)
	}
}

// An empty voter starts Raft even without a leader: its vote may be needed to elect one.
func TestEmptyVoterElects(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	empty := w.follower()
	w.stop(empty)
	w.cut()
	leader := w.leader()
	for _, r := range w.nodes {
		if r != leader {
			w.stop(r) // one voter with everything is left
		}
	}
	// The state after a crash right after the cluster was formed.
	for _, name := range raftlog.Names() {
		if err := os.RemoveAll(filepath.Join(empty.dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	blank, err := raftlog.Open(empty.dir, w.logStore, hclog.NewNullLogger())
	if err == nil {
		err = blank.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	empty.engine = newTestEngine()
	empty = w.restart(empty)
	empty.awaitReady()
	empty.write(t, "x", "1")
	w.same("x")
	w.same("k3")
}
