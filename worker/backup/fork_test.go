package backup_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/offline"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/tests/testkit"
)

// restoreBeside restores a backup a minute from now, and returns a paused node with the same place and the same time.
func (n *node) restoreBeside(id string) *node {
	n.t.Helper()
	n.Clock.Advance(time.Minute)

	restored, _ := n.mustRestore(id, nil)
	restored.catchUp(n)

	return restored
}

// catchUp sets the clock to a minute after another node's.
func (n *node) catchUp(other *node) {
	n.Clock.Advance(other.Clock.Now().Sub(n.Clock.Now()) + time.Minute)
}

// begin resumes a restored node, and returns its first backup.
func (n *node) begin() string {
	n.t.Helper()
	n.Call(n.Admin(), "cluster.resume", in{})

	return n.pass(0)
}

// restoreNewest restores the backup that the command line selects without --id.
func (n *node) restoreNewest() error {
	n.t.Helper()
	newest := depot.Newest(must(depot.List(n.t.Context(), n.scheduler.Place)), nil)
	_, _, err := n.restore(newest.ID, func(r *offline.Restoration) { r.Chain.NewestIn = &depot.Limit{} })

	return err
}

// forked checks that an error is about a fork with these candidates.
func (n *node) forked(err error, want ...string) {
	n.t.Helper()
	fork, ok := errors.AsType[*depot.ForkError](err)
	if !ok {
		n.t.Fatalf("the restore returns %v, want a fork of %v", err, want)
	}

	var got []string
	for _, m := range fork.Candidates {
		got = append(got, m.ID)
	}

	if !slices.Equal(got, want) {
		n.t.Errorf("the candidates are %v, want %v", got, want)
	}
}

// storedBy returns the names of the backups and keyrings of an incarnation.
func (n *node) storedBy(incarnation uint64) (names []string) {
	ctx, cluster := n.t.Context(), read(n, backupsource.NameOf).ClusterID
	for _, m := range depot.Finished(must(depot.List(ctx, n.scheduler.Place)), cluster) {
		if m.Incarnation == incarnation {
			names = append(names, m.ID)
		}
	}

	for _, f := range must(depot.Keyrings(ctx, n.scheduler.Place, cluster)) {
		if f.Incarnation == incarnation {
			names = append(names, f.String())
		}
	}

	return names
}

func TestARehearsalForksThePlaceUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	first := n.pass(0)
	rehearsal := n.restoreBeside(first)
	rehearsed := rehearsal.begin()

	n.catchUp(rehearsal)
	early := n.pass(0)
	if early == first {
		t.Fatal("production takes no backup when the rehearsal appears, so a restore cannot see the fork")
	}
	if again := n.pass(time.Hour); again != early {
		t.Errorf("production has taken %s too, want only one early backup", again)
	}
	n.forked(n.restoreNewest(), rehearsed, early)

	for chosen, other := range map[string]string{rehearsed: early, early: rehearsed} {
		if _, out := n.mustRestore(chosen, nil); !strings.Contains(strings.Join(out.Warnings, " "), other) {
			t.Errorf("the restore of %s warns %q, want a warning about %s", chosen, out.Warnings, other)
		}
	}

	rehearsal.pass(time.Hour)
	for side, want := range map[*node]string{n: rehearsed, rehearsal: early} {
		if f := side.health(backups.Forked).Findings[0]; !strings.Contains(f.Detail, want) || f.Fix == "" {
			t.Errorf("the finding is %+v, want the backup %s and a fix", f, want)
		}
	}

	for _, name := range n.storedBy(2) {
		n.ok(os.RemoveAll(n.path(name)))
	}
	n.pass(time.Minute)
	n.health()
	n.ok(n.restoreNewest())
}

func TestEachRehearsalCausesAnEarlyBackup(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	last := n.pass(0)

	for round := range 2 {
		rehearsal := n.restoreBeside(last)
		rehearsal.begin()
		n.catchUp(rehearsal)

		early := n.pass(0)
		if early == last {
			t.Fatalf("production takes no backup after rehearsal %d", round+1)
		}

		for _, name := range n.storedBy(2) {
			n.ok(os.RemoveAll(n.path(name)))
		}

		last = n.pass(time.Minute)
	}
}

func TestAForkBeforeTheFirstBackupOfTheRehearsal(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	rehearsal := n.restoreBeside(n.pass(0))
	last := n.pass(day)

	rehearsal.catchUp(n)
	rehearsed := rehearsal.begin()
	n.forked(n.restoreNewest(), rehearsed, last)

	// The real restore continues production, and so ends the fork.
	n.catchUp(rehearsal)
	successor := n.restoreBeside(last)
	successor.resume()
	successor.ok(successor.restoreNewest())
}

func TestARestoreOfAnOlderBackupIsNoFork(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	older := n.pass(0)
	n.pass(day)

	successor := n.restoreBeside(older)
	successor.resume()
	successor.ok(successor.restoreNewest())

	successor.pass(40 * day)
	if left := successor.storedBy(1); len(left) > 0 {
		t.Errorf("after 40 days the place has %v of the original, want nothing", left)
	}
}

func TestTwoRestoresWithOneIncarnation(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	first := n.pass(0)
	one, other := n.restoreBeside(first), n.restoreBeside(first)

	one.catchUp(other)
	ofOne := one.begin()

	other.catchUp(one)
	for range 10 { // the later backup has the higher revision, as if it continued the other one
		other.note("text")
	}
	ofOther := other.begin()

	other.health(backups.Forked)
	other.forked(other.restoreNewest(), ofOther, ofOne)

	_, _, err := other.restore(first, nil)
	other.forked(err, ofOther, ofOne)
}

func TestAnOlderBackupTakesNoKeysFromARehearsal(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	kept, purged := n.note("kept"), n.note("purged")
	older := n.pass(0)

	rehearsal := n.restoreBeside(older)
	rehearsal.purge(kept)
	rehearsed := rehearsal.begin()

	n.purge(purged)
	newest := n.pass(day)

	_, _, err := n.restore(older, nil)
	n.forked(err, rehearsed, newest)
	if !errors.Is(err, offline.ErrForkedKeys) {
		t.Errorf("the restore returns %v, want %v", err, offline.ErrForkedKeys)
	}

	restored, _ := n.mustRestore(older, func(r *offline.Restoration) { r.KeysFrom = newest })
	restored.shows("kept", "object.get", in{"id": kept})
	restored.erased(purged)

	chain := must(depot.Find(t.Context(), n.scheduler.Place, newest))
	if first := must(chain.Keyrings(t.Context()))[0]; first.Incarnation != 1 {
		t.Errorf("a restore of production gets %s, want the keyring of incarnation 1", first)
	}
}

func TestNeitherSideOfAForkDeletesTheOther(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	n.pass(0)
	rehearsal := n.restoreBeside(n.pass(day))
	rehearsal.scheduler.Every, rehearsal.scheduler.Keep = time.Hour, time.Second

	keeps := func(when string, incarnation uint64, work func()) {
		t.Helper()
		before := n.storedBy(incarnation)
		work()

		if after := n.storedBy(incarnation); !slices.Equal(after, before) {
			t.Errorf("%s, incarnation %d has %v, want %v", when, incarnation, after, before)
		}
	}

	keeps("before production has written again", 1, func() {
		rehearsal.begin()
		rehearsal.rotate(func() {})
	})

	n.pass(day)
	keeps("long after production has written", 1, func() { rehearsal.pass(10 * day) })
	keeps("after the expiry of production", 2, func() { n.pass(60 * day) })
}

func TestAForkBelowTheLevelOfInspections(t *testing.T) {
	t.Parallel()
	n := nodeOf(t, testkit.At(t, feature.BackupInspection.Level()-1), recipient)
	rehearsal := n.restoreBeside(n.pass(0))
	rehearsed := rehearsal.begin()

	n.catchUp(rehearsal)
	n.pass(0)
	if got := n.health().LastError; !strings.Contains(got, rehearsed) {
		t.Errorf("the last error is %q, want the backup %s", got, rehearsed)
	}

	n.Call(n.Admin(), "cluster.raise_level", in{"level": feature.BackupInspection.Level()})
	n.pass(time.Minute)
	n.health(backups.Forked)

	n.scheduler.Place = nil
	n.pass(0)
	if fork := read(n, func(v state.View) *backups.Fork { return backups.Load(v).Fork }); fork != nil {
		t.Errorf("without a schedule the fork is %+v, want none", fork)
	}
}
