package backup_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/feature"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/backup"
)

// withLocalFolders adds the member n2, whose folder does not exist, and lets the node take the first backup.
func (n *node) withLocalFolders() *backup.Scheduler {
	const id = "n2.01890a5d"
	members := []string{testkit.Server, id}

	n.scheduler.Servers = func() (string, []string) { return testkit.Server, members }
	n.scheduler.Leading = func() bool { return false }

	other := *n.scheduler
	other.Servers = func() (string, []string) { return id, members }
	other.Place = depot.Folder{Path: filepath.Join(n.t.TempDir(), "backups")}

	n.pass(0)
	n.step(&other)

	return &other
}

func TestAFolderThatIsNotShared(t *testing.T) {
	t.Parallel()
	for name, mend := range map[string]func(n *node, other *backup.Scheduler){
		"the folder is shared": func(n *node, other *backup.Scheduler) {
			other.Place = n.scheduler.Place
			n.step(other)
		},
		"both get a new folder": func(n *node, other *backup.Scheduler) {
			n.scheduler.Place = other.Place
			must(n.scheduler.Step(n.t.Context()))
			n.health(backups.BackupMissing)
		},
		"the member is removed": func(n *node, _ *backup.Scheduler) { n.scheduler.Servers = n.Servers },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t, recipient)
			other := n.withLocalFolders()

			health := n.health(backups.PlaceNotShared)
			want := "n2 does not find " + health.LastBackup
			if got := health.Findings[0].Detail; !strings.Contains(got, want) {
				t.Errorf("the finding is %q, want %q", got, want)
			}

			n.Clock.Advance(time.Minute)
			mend(n, other)
			n.pass(0)
			n.health()

			if got := n.kinds(); got != "F" {
				t.Errorf("the place has the backups %q, want one full backup", got)
			}
		})
	}
}

func TestEarlierLevelsRecordNoInspection(t *testing.T) {
	t.Parallel()
	n := nodeOf(t, testkit.At(t, feature.BackupInspection.Level()-1), recipient)
	n.withLocalFolders()
	n.health()
}

func TestAnUnreadablePlaceIsNotAMissingBackup(t *testing.T) {
	t.Parallel()
	n := newNode(t, recipient)
	n.pass(0)

	n.scheduler.Place = depot.Folder{Path: n.path(n.pass(0), depot.ManifestName)} // a file, not a folder
	n.pass(time.Minute)
	n.health()
}

func TestAMissingBackupIsReplacedOnceInAnInterval(t *testing.T) {
	t.Parallel()
	n := newNode(t, recipient)
	last := n.pass(0)

	for round, wantNew := range []bool{true, false} {
		n.ok(os.RemoveAll(n.path(last)))

		next := n.pass(time.Minute)
		if (next != last) != wantNew {
			t.Errorf("after removal %d, the last backup is %s instead of %s; want a new one: %t", round+1, next, last, wantNew)
		}

		last = next
	}

	n.health(backups.BackupMissing)
}
