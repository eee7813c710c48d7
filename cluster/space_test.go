package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/skip"
)

const smallDisk = 64 << 20

// mountDisk returns a directory on a disk of its own.
func mountDisk(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprint("size=", smallDisk)); err != nil {
		skip.Unsupported(t, "the right to mount small disks", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// leaveFree fills the disk under a directory up to a share of it, or frees space.
func leaveFree(t *testing.T, dir string, share float64) {
	t.Helper()
	filler := filepath.Join(dir, "filler")
	var s unix.Statfs_t
	err := os.RemoveAll(filler)
	if err == nil {
		err = unix.Statfs(dir, &s)
	}
	if err == nil {
		err = os.WriteFile(filler, make([]byte, int64(s.Bavail)*s.Bsize-int64(share*smallDisk)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// startOn starts a node that is degraded below a tenth of free space.
func (w *testCluster) startOn(name, dir string, expect int) *testNode {
	w.t.Helper()
	tuning := quick
	tuning.MinFreeBytes, tuning.MinFreeShare, tuning.ReserveBytes = 1, 0.1, -1
	tuning.Election = 4 * quick.Election // a busy machine must not change the leader
	return w.startIn(name, dir, newTestEngine(), expect, tuning)
}

// formOnSmallDisks forms a cluster of three.
func formOnSmallDisks(t *testing.T) *testCluster {
	t.Helper()
	w := newTestCluster(t)
	for _, name := range []string{"a", "b", "c"} {
		w.startOn(name, mountDisk(t), 3)
	}
	for _, r := range w.nodes {
		r.awaitReady()
	}
	return w
}

// grow makes the stream of the state larger than a fifth of a small disk, and cuts the logs.
func (w *testCluster) grow() {
	w.t.Helper()
	for i := range 100 {
		w.leader().write(w.t, fmt.Sprint("large", i), strings.Repeat("x", 100<<10))
	}
	w.cut()
}

// awaitFailure waits until the leader reports that a node lacks space.
func (w *testCluster) awaitFailure(node string) {
	w.t.Helper()
	eventually(w.t, "the leader names the node that lacks space", func() bool {
		failure := w.leader().Status().CopyFailures[node]
		return strings.Contains(failure, "node "+node+" lacks disk space") && strings.Contains(failure, "are needed")
	})
}

func TestNodeIsReplacedWithFullDisks(t *testing.T) {
	size.Long(t)
	t.Parallel()
	w := formOnSmallDisks(t)
	w.grow()
	leader, lost := w.leader(), w.follower()
	term := leader.Status().Term
	w.stop(lost)
	if err := leader.remove(t.Context(), lost.name); err != nil {
		t.Fatal(err)
	}
	others := []*testNode{leader, w.follower()}
	for _, r := range others {
		leaveFree(t, r.dir, 0.2)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer cancel()
	load.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			if _, err := leader.Propose(ctx, fmt.Appendf(nil, "load=%d", i)); err != nil && ctx.Err() == nil {
				t.Errorf("a write during the replacement: %v", err)
				return
			}
			for _, r := range others {
				if reasons := r.Health().Reasons(); health.Has(reasons, health.DiskFull) { // a busy machine can raise others
					t.Errorf("%s is degraded: %v", r.name, reasons)
					return
				}
			}
		}
	})
	dir := mountDisk(t)
	leaveFree(t, dir, 0.5) // for the state once, but not twice with the limit
	d := w.startOn("d", dir, 0)
	eventually(t, "the new node has a vote", func() bool {
		return slices.ContainsFunc(d.Status().Members, func(m Member) bool { return m.Node == "d" && m.Voter })
	})
	w.same("large7")
	if s := leader.Status(); !s.Leading || s.Term != term || d.Status().Copied != 1 {
		t.Errorf("%s leads in term %d, after %s in %d; %d states were copied", s.Leader, s.Term, leader.name, term, d.Status().Copied)
	}
}

func TestNewNodeWithoutRoomIsNamed(t *testing.T) {
	size.Long(t)
	t.Parallel()
	w := formOnSmallDisks(t)
	w.grow()
	dir := mountDisk(t)
	leaveFree(t, dir, 0.2)
	d := w.startOn("d", dir, 0)
	w.awaitFailure("d")
	if err := d.Ready(); err == nil || !strings.Contains(err.Error(), "node d lacks disk space") {
		t.Errorf("readiness: %v", err)
	}
	leaveFree(t, dir, 0.5)
	d.awaitReady()
	w.same("large7")
	if failures := w.leader().Status().CopyFailures; len(failures) > 0 {
		t.Errorf("the failure is still listed: %v", failures)
	}
}

// A follower that falls behind while it runs gets the state from Raft, with no file on either side.
func TestRaftSendsTheStateWithFullDisks(t *testing.T) {
	size.Long(t)
	t.Parallel()
	w := formOnSmallDisks(t)
	behind := w.follower()
	behind.write(t, "x", "old")
	w.same("x")
	delete(w.nodes, behind.name)
	others := []string{w.leader().name, w.follower().name}
	w.net.Cut([]string{behind.name}, others)
	w.grow()
	w.leader().write(t, "x", "new") // the leader repeats its first failed request, so that must not contain it
	for _, r := range w.nodes {
		leaveFree(t, r.dir, 0.2)
	}
	leaveFree(t, behind.dir, 0.2)
	if err := behind.disk.Measure(); err != nil { // or the leader could see the last measurement of an empty disk
		t.Fatal(err)
	}
	w.net.Heal([]string{behind.name}, others)
	w.awaitFailure(behind.name)
	if got, err := behind.machine.Get("x"); got != "old" || err != nil {
		t.Errorf("the old state has %q, %v", got, err)
	}
	leaveFree(t, behind.dir, 0.5)
	eventually(t, "Raft installs the state", func() bool { return behind.Status().Installed == 1 })
	w.nodes[behind.name] = behind
	// The node has applied no entry since the install, so it answers for the installed state.
	installed := time.Now()
	eventually(t, "the installed state is compared with the others", func() bool {
		if err := errors.Join(behind.consistency.CheckRead(), w.leader().consistency.Compare(t.Context(), true)); err != nil {
			t.Fatal(err)
		}
		at, _ := behind.consistency.Compared()
		return at.After(installed)
	})
	w.leader().write(t, "x", "newest")
	w.same("x")
	w.same("large7")
}
