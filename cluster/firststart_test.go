package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/storage"
)

// halfBootstrapped returns the directory of a node that crashed between Raft's two writes of a bootstrap.
func halfBootstrapped(t *testing.T, node string, kind raftlog.Kind) string {
	t.Helper()
	path := t.TempDir()
	dir, err := datadir.Open(path, node)
	if err != nil {
		t.Fatal(err)
	}
	log, err := raftlog.Open(path, kind, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	if err := errors.Join(dir.BeginForming(), log.SetUint64(raftlog.TermKey, 1), log.Close()); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestInterruptedBootstrapFormsAgain(t *testing.T) {
	t.Parallel()
	for _, kind := range []raftlog.Kind{raftlog.Bolt, raftlog.WAL} {
		r := newTestCluster(t).startIn("a", halfBootstrapped(t, "a", kind), newTestEngine(), 1, quick)
		r.awaitReady()
		r.write(t, "x", "1")
	}
}

func TestInterruptedBootstrapYieldsToAnotherNode(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	b := w.startIn("b", halfBootstrapped(t, "b", raftlog.Bolt), newTestEngine(), 2, quick)
	a := w.start("a", 2)
	a.awaitReady()
	b.awaitReady()

	if got, want := b.ClusterID(), a.ClusterID(); got != want {
		t.Errorf("b joined the cluster of a and has the id %s, want %s", got, want)
	}
}

// A founding member stores entries before the id of its cluster, and can win the election after a crash.
func TestInterruptedJoinOfTheNextLeader(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b")
	a, b := w.follower(), w.leader() // the log of b is at least as long
	want := a.ClusterID()
	w.stop(a)
	w.stop(b)

	owner := fmt.Appendf(nil, `{"server_id":%q}`, b.group.Self)
	if err := os.WriteFile(filepath.Join(b.dir, datadir.ServerFile), owner, 0o600); err != nil {
		t.Fatal(err)
	}
	a.tuning.Election = 10 * time.Second // so that b stands first
	w.restart(a)
	b = w.restart(b)

	eventually(t, "the leader learns the id of its cluster", func() bool { return b.ClusterID() == want })
}

func TestInterruptedCreationOfTheLog(t *testing.T) {
	t.Parallel()
	for _, name := range []string{raftlog.FileName, filepath.Join(raftlog.DirName, raftlog.FileName)} {
		w, dir := newTestCluster(t), t.TempDir()
		w.logStore = ""
		file := filepath.Join(dir, name)
		torn := make([]byte, 4*os.Getpagesize())
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, torn, 0o600)); err != nil {
			t.Fatal(err)
		}

		w.startIn("a", dir, newTestEngine(), 1, quick).awaitReady()
	}
}

func TestEmptiedLogOfAMemberIsDamage(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.logStore = raftlog.Bolt
	w.form("a")
	r := w.kill(w.leader())
	if err := os.Truncate(filepath.Join(r.dir, raftlog.FileName), 0); err != nil {
		t.Fatal(err)
	}

	_, err := w.tryStart(r.name, r.dir, r.engine, 0, quick)
	if _, damaged := errors.AsType[*storage.Corruption](err); !damaged {
		t.Errorf("start of a member without its votes: got %v, want a Corruption", err)
	}
}
