package backup_test

import (
	"context"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/tests/testkit"
)

func TestWeeksAndExpiry(t *testing.T) {
	t.Parallel()
	n := newNode(t, "")
	n.scheduler.Keep = 8*day + time.Hour
	n.health(backups.NoBackup, backups.KeyringNotStored)
	testkit.Refused(t, fault.PermissionDenied, n.User("alice"), backups.Health.Name, in{})
	first := n.pass(0)
	verified := n.health(backups.KeyringNotStored).VerifiedAt
	if n.pass(day-time.Second) != first || n.pass(time.Second) == first || n.health(backups.KeyringNotStored).VerifiedAt != verified {
		t.Error("the second backup is not an unverified one after a day")
	}
	for days := 2; days <= 12; days++ {
		n.pass(day)
		// The first chain stays until its last backup, of day 3, is more than 8 days old.
		if want, known := map[int]string{4: "FiiiF", 11: "FiiiFiiiiiiF", 12: "FiiiiiiFi"}[days]; known && n.kinds() != want {
			t.Errorf("day %d has the backups %s, want %s", days, n.kinds(), want)
		}
	}
	if n.health(backups.KeyringNotStored).VerifiedAt == verified || len(n.keyrings()) > 0 || read(n, backups.StoresKeyring) {
		t.Error("no later backup is verified, or a plain keyring is stored")
	}
	n.Call(n.Admin(), "cluster.pause", in{})
	n.pass(2*day - time.Second)
	n.health(backups.KeyringNotStored)
	n.pass(100 * day)
	n.health(backups.TooOld, backups.KeyringNotStored)
	n.Call(n.Admin(), "cluster.resume", in{})
	n.pass(0)
	if n.kinds() != "F" {
		t.Errorf("after a long pause the backups are %s", n.kinds())
	}
}

// rotting changes each file of a stream that is written while it is on.
type rotting struct {
	depot.Depot
	on bool
}

func (r *rotting) Put(ctx context.Context, name string, content []byte) error {
	if r.on && path.Base(name) == "000001.zst" {
		content = append([]byte{content[0] ^ 1}, content[1:]...)
	}
	return r.Depot.Put(ctx, name, content)
}

func TestDamageIsReportedAndMended(t *testing.T) {
	t.Parallel()
	n := newNode(t, recipient)
	place := &rotting{Depot: n.scheduler.Place}
	n.scheduler.Place = place
	first := n.pass(0)
	n.health()
	n.damage(first, "000001.zst")
	n.Clock.Advance(day)
	must(n.scheduler.Step(t.Context()))
	n.health(backups.VerifyFailed)
	good := n.pass(0)
	if !strings.Contains(n.health().LastError, first) {
		t.Error("the error does not name the damaged backup")
	}
	if n.kinds() != "FF" {
		t.Errorf("the backups are %s", n.kinds())
	}
	// While verifications fail, nothing expires and no epoch is retired.
	place.on = true
	n.Call(n.Admin(), keys.Rotate.Name, in{})
	for range 3 {
		must(n.rotator.Step(t.Context()))
		n.pass(20 * day)
	}
	n.health(backups.TooOld, backups.VerifyFailed)
	if read(n, keys.Load).Previous.Number != 1 {
		t.Error("the epoch was retired without a verified backup")
	}
	n.mustRestore(good, nil)
	place.on = false
	n.pass(day)
	n.health()
}

func TestUnreachablePlace(t *testing.T) {
	t.Parallel()
	n := newNode(t, recipient)
	n.ok(os.Remove(n.path()))
	n.ok(os.WriteFile(n.path(), nil, 0o600))
	n.pass(0)
	if n.health(backups.NoBackup, backups.KeyringNotStored).LastError == "" {
		t.Error("the health has no error")
	}
	n.ok(os.Remove(n.path()))
	if n.pass(time.Second) != "" || n.pass(time.Minute) == "" || n.health().LastError != "" {
		t.Errorf("the backup was not repeated after a pause: %+v", read(n, backups.Load))
	}
}

func TestAFollowerTakesTheBackup(t *testing.T) {
	t.Parallel()
	n := newNode(t, recipient)
	const other = "n2.01890a5d"
	members := []string{testkit.Server, other}
	leader, follower := n.scheduler, *n.scheduler
	leader.Servers = func() (string, []string) { return testkit.Server, members }
	follower.Servers, follower.Leading = func() (string, []string) { return other, members }, func() bool { return false }
	must(follower.Step(t.Context()))
	if n.pass(0) != "" {
		t.Fatal("the leader did not leave the backup to the follower")
	}
	n.step(&follower)
	first := n.pass(time.Minute)
	if by := read(n, backups.Load).Keyring.ServerID; by != other || n.kinds() != "F" {
		t.Fatalf("%s took the backups %s", by, n.kinds())
	}

	// The follower claims the next one and fails. The leader takes it when the claim has ended.
	n.Clock.Advance(day)
	report := func(step, server string) error {
		_, err := backups.Report.Call(t.Context(), n.Gateway.System(), backups.ReportInput{Step: step, Node: backups.Node{ServerID: server}})
		return err
	}
	n.ok(report(backups.StepClaim, other))
	if err := report(backups.StepClaim, testkit.Server); !fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("a second claim: %v", err)
	}
	if n.pass(0) != first || n.pass(backups.Lease) != first || n.pass(time.Minute) == first {
		t.Error("the leader did not take over after the lease and its own wait")
	}
	if err := report(backups.StepEnd, other); !fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("a late report: %v", err)
	}

	// The schedule ends with the last node that has it.
	members, leader.Place = members[:1], nil
	n.pass(time.Second)
	if read(n, backups.StoresKeyring) {
		t.Error("the schedule remains")
	}
	n.health(backups.TooOld)
}
