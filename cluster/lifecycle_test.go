package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply/applytest"
	"github.com/weir-store/weir/cluster/bootstrap"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
)

// A cluster with the real engine restarts, and a new node copies its state.
func TestOnDisk(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.disk = func(dir string) (storage.Engine, error) {
		return badgerdb.Open(dir, badgerdb.Options{MemTableSize: 4 << 20})
	}
	w.form("a", "b", "c")
	leader := w.leader()
	for i := range 200 {
		leader.write(t, fmt.Sprint("k", i%10), fmt.Sprint(i))
	}
	var stopped []*testNode
	for _, r := range w.nodes {
		stopped = append(stopped, r)
	}
	for _, r := range stopped {
		w.stop(r)
	}
	for _, r := range stopped {
		w.restart(r)
	}
	for _, r := range w.nodes {
		r.awaitReady()
		if got := r.read(t, "k9"); got != "199" {
			t.Errorf("%s reads %q after the restart", r.name, got)
		}
	}
	leader = w.leader()
	if err := errors.Join(leader.Node.engine.Flush(), leader.group.Raft.Snapshot().Error()); err != nil {
		t.Fatal(err)
	}
	if first, err := leader.raftLog.FirstIndex(); err != nil || first == 1 {
		t.Fatalf("the log begins at %d, %v: nothing was cut", first, err)
	}
	d := w.start("d", 0)
	d.awaitReady()
	if got := d.read(t, "k9"); got != "199" {
		t.Errorf("the new node reads %q", got)
	}
	old, err := d.machine.Engine.Snapshot(leader.machine.Position().Revision / 2)
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	if _, err := old.Get(applytest.Key("k9")); err != nil {
		t.Errorf("the new node has no history: %v", err)
	}
}

// If Raft stops before it completes a command, the outcome is unknown.
func TestCallsUnderWayEndWithTheNode(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	leader := w.leader()
	for name := range w.nodes {
		if name != leader.name {
			w.net.Path(leader.name, name).HoldRequests()
		}
	}
	before := leader.group.Raft.LastIndex()
	result := make(chan error, 1)
	go func() { _, err := leader.Propose(t.Context(), []byte("x=1")); result <- err }()
	eventually(t, "the command is in the log", func() bool {
		for index := leader.group.Raft.LastIndex(); index > before; index-- { // the leader also appends entries of its own
			var entry raft.Log
			if leader.raftLog.GetLog(index, &entry) == nil && entry.Type == raft.LogCommand {
				return true
			}
		}
		return false
	})
	w.stop(leader)
	if err := <-result; !fault.Is(err, fault.OutcomeUnknown) {
		t.Errorf("the call ended with %v, want outcome-unknown", err)
	}
	if _, err := leader.Propose(t.Context(), []byte("x=2")); !fault.Is(err, fault.Draining) {
		t.Errorf("a call of a stopped node ended with %v, want draining", err)
	}
}

// Requests wait for a flush, so a log is cut without one if the engine has written enough by itself.
func TestLongLogIsCut(t *testing.T) {
	t.Parallel()
	for _, written := range []bool{false, true} {
		w := newTestCluster(t)
		tuning := quick
		tuning.LogBytes = 512 << 10
		tuning.SnapshotThreshold = 1 << 20 // never by itself
		tuning.TrailingLogs = 10_240       // of 4 KiB each that is far beyond the bound
		engine := newTestEngine()
		engine.overstates = written
		r := w.startIn("a", t.TempDir(), engine, 1, tuning)
		r.awaitReady()
		before := engine.durable.Load()
		value := strings.Repeat("v", 4<<10)
		for i := range 150 {
			r.write(t, "x", fmt.Sprint(i, value))
		}
		eventually(t, "the log is cut", func() bool { return r.raftLog.Bytes() <= tuning.LogBytes })
		eventually(t, "as many entries trail as before", func() bool {
			return r.group.Raft.ReloadableConfig().TrailingLogs == tuning.TrailingLogs
		})
		if flushed := engine.durable.Load() > before; flushed == written {
			t.Errorf("the engine has written everything: %v; it was flushed: %v", written, flushed)
		}
	}
}

// A node that is killed after its log was cut can start again, unless the log was cut past what
// the engine had flushed.
func TestCutAgainstKill(t *testing.T) {
	for _, row := range []struct {
		name       string
		overstates bool
		err        error
	}{
		{"clamped", false, nil},
		{"fault: not clamped", true, raftlog.ErrGap},
	} {
		t.Run(row.name, func(t *testing.T) {
			w := newTestCluster(t)
			engine := newTestEngine()
			engine.overstates = row.overstates
			r := w.startIn("a", t.TempDir(), engine, 1, quick)
			r.awaitReady()
			for i := range 200 {
				r.write(t, "x", fmt.Sprint(i))
				if i == 50 {
					if err := engine.Flush(); err != nil {
						t.Fatal(err)
					}
				}
			}
			if err := r.group.Raft.Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
			dead := w.kill(r)
			r, err := w.tryStart("a", dead.dir, dead.engine, 0, quick)
			if !errors.Is(err, row.err) {
				t.Fatalf("start: %v, want %v", err, row.err)
			}
			if err != nil {
				return
			}
			r.awaitReady()
			if got := r.read(t, "x"); got != "199" {
				t.Errorf("read %q, want the last write", got)
			}
		})
	}
}

func TestTransferThatNeverEndsStopsTheProcess(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a")
	r := w.nodes["a"]
	r.members.NoteTransfer(true)
	r.members.NoteTransfer(false) // it ended
	r.members.NoteTransfer(true)
	if len(r.fatal) != 0 {
		t.Fatalf("a new transfer stopped the node: %v", <-r.fatal)
	}
	eventually(t, "the node stops", func() bool {
		r.members.NoteTransfer(true)
		return len(r.fatal) > 0
	})
	if err := <-r.fatal; !errors.Is(err, membership.ErrStuckTransfer) {
		t.Errorf("the node stops because of %v", err)
	}
}

// A node that crashed between storing the cluster's id and writing the first configuration is
// still empty.
func TestHalfFormedNodeFormsAgain(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	dir := t.TempDir()
	half, err := json.Marshal(datadir.Owner{Server: "a.01234567", Cluster: "half", Forming: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, datadir.ServerFile), half, 0o600); err != nil {
		t.Fatal(err)
	}
	r := w.startIn("a", dir, newTestEngine(), 1, quick)
	r.awaitReady()
	if id := r.ClusterID(); id == "half" || id == "" {
		t.Errorf("the cluster is %q", id)
	}
	r.write(t, "x", "1")
}

// A node without others does not wait for a leader: the election time is an hour.
func TestLoneNodeLeadsAtOnce(t *testing.T) {
	t.Parallel()
	w, patient := newTestCluster(t), quick
	patient.Election = time.Hour
	r := w.startIn("a", t.TempDir(), newTestEngine(), 1, patient)
	r.awaitReady()
	w.stop(r)
	w.restart(r).awaitReady()
}

func TestMemberThatMovedIsFoundAgain(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	r := w.follower()
	w.stop(r)

	// This write also ends the leader's pipeline to the node. Raft logs the failure of a pipeline with an unlocked read
	// of the address, which would race with the change of the address.
	w.leader().write(t, "missed", "1")

	w.addr[r.name] = r.name + "-moved"
	r = w.restart(r)
	r.awaitReady()
	if got := r.read(t, "missed"); got != "1" {
		t.Errorf("read %q for a key that was written during the move, want 1", got)
	}

	r.write(t, "x", "1")
	if got := r.read(t, "x"); got != "1" {
		t.Errorf("read %q", got)
	}
	eventually(t, "the configuration has the new address", func() bool {
		return slices.ContainsFunc(w.leader().Status().Members, func(m Member) bool { return m.Address == w.addr[r.name] })
	})
}

func TestOtherNodesCannotCall(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a")
	r := w.nodes["a"]
	answers := r.handlers()
	for _, method := range []string{methodPropose, methodIndex, bootstrap.MethodKeyring} {
		if _, err := answers[method](t.Context(), "stranger", []byte("x=1")); !fault.Is(err, fault.PermissionDenied) {
			t.Errorf("%s: %v, want permission-denied", method, err)
		}
	}
	forged := []byte(`{"server":"b.01234567","address":"b"}`)
	if _, err := answers[bootstrap.MethodJoin](t.Context(), "stranger", forged); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("joined for another node: %v", err)
	}
	// It was a member while this node was away, and is not any more.
	r.admission.Vouch(trust.Name{Node: "a"}, []raft.ServerID{"stranger.01234567"}, nil)
	if err := r.admission.AdmitRaft(trust.Name{Node: "stranger"}); err == nil {
		t.Error("a stranger may speak Raft")
	}
}

// All nodes come back at other addresses, some of them at the former address of another node.
func TestAllMembersMove(t *testing.T) {
	t.Parallel()
	for name, addr := range map[string]map[string]string{
		"to new addresses": {"a": "a2", "b": "b2", "c": "c2"},
		"in a circle":      {"a": "b", "b": "c", "c": "a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestCluster(t)
			w.form("a", "b", "c")
			w.leader().write(t, "x", "1")
			var stopped []*testNode
			for _, r := range w.nodes {
				stopped = append(stopped, r)
			}
			for _, r := range stopped {
				w.stop(r)
			}
			w.seeds, w.addr = nil, addr
			for _, r := range stopped {
				w.restart(r)
			}
			for _, r := range w.nodes {
				r.awaitReady()
				if got := r.read(t, "x"); got != "1" {
					t.Errorf("%s reads %q", r.name, got)
				}
			}
			eventually(t, "the configuration has the new addresses", func() bool {
				return !slices.ContainsFunc(w.leader().Status().Members, func(m Member) bool { return m.Address != addr[m.Node] })
			})
		})
	}
}
