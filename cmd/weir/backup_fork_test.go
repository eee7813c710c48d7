//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

func TestAForkedPlaceNeedsAnID(t *testing.T) {
	t.Parallel()
	d := startDev(t)
	production := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	place, keyring := filepath.Join(production.home, "backups"), filepath.Join(d.dir, "keyring")
	data := filepath.Join(production.home, "restored")
	restore := []string{"backup", "restore", place, "--node-id", "dev", "--keyring", keyring}

	refused := func(candidates ...string) {
		t.Helper()
		for _, args := range [][]string{
			append(restore, "--data", data),
			append(restore, "--data", data, "--at", "0s"),
			append(restore, "--data", data, "--as-copy"),
			{"backup", "verify", place, "--keyring", keyring},
		} {
			r := production.run("", args...)
			for _, want := range append(candidates, "--id") {
				if r.status != 2 || !strings.Contains(r.err, want) {
					t.Errorf("%q has the status %d and prints %q, want 2 and %s", args, r.status, r.err, want)
				}
			}
		}

		if left, _ := os.ReadDir(data); len(left) > 0 {
			t.Errorf("the refused restores leave %v, want nothing", left)
		}
	}

	production.ok("backup", "create", place)
	production.ok(append(restore, "--data", "rehearsal")...)
	r := startDev(t, "--data", filepath.Join(production.home, "rehearsal"))
	rehearsal := newProgram(t, "WEIR_SERVER="+r.URL, "WEIR_TOKEN="+d.token(t))

	// Only the state of the rehearsal shows that it began before this backup of production.
	last := production.field("id", "backup", "create", place)
	rehearsed := rehearsal.field("id", "backup", "create", place)
	refused(last, rehearsed)

	last = production.field("id", "backup", "create", place)
	refused(last, rehearsed)

	revision := strings.TrimPrefix(strings.Split(last, "-")[1], "r") // the second part of an ID
	if r := production.run("", append(restore, "--data", data, "--revision", revision)...); r.status != 2 {
		t.Errorf("a restore up to the revision of production has the status %d, want 2", r.status)
	}

	list := production.run("", "backup", "list", place, "-o", "json")
	if strings.Count(list.out, `"forked":true`) != 2 || !strings.Contains(list.err, rehearsed) {
		t.Errorf("the list is %+v, want two forked backups and a warning", list)
	}

	production.ok("backup", "verify", place, "--id", last)
	noError(t, os.RemoveAll(filepath.Join(place, rehearsed)))
	if got := production.field("backup", append(restore, "--data", data)...); got != last {
		t.Errorf("without the rehearsal the restore selects %s, want %s", got, last)
	}
}

func TestBackupHealthPrintsTheFixOfAFork(t *testing.T) {
	t.Parallel()
	place := t.TempDir()
	d := startDev(t, "--backup-to", place, "--backup-every", "2s")
	production := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	await := func(done func() bool) {
		t.Helper()
		for tries := 0; !done(); tries++ {
			if tries == 600 {
				t.Fatalf("the health stays %+v", production.run("", "backup", "health"))
			}
			sleep.For(t.Context(), 100*time.Millisecond)
		}
	}

	await(func() bool { return strings.Contains(production.ok("backup", "health"), "last_backup") })
	keyring := filepath.Join(d.dir, "keyring")
	production.ok("backup", "restore", place, "--data", "rehearsal", "--node-id", "dev", "--keyring", keyring)
	r := startDev(t, "--data", filepath.Join(production.home, "rehearsal"))
	rehearsed := newProgram(t, "WEIR_SERVER="+r.URL, "WEIR_TOKEN="+d.token(t)).field("id", "backup", "create", place)

	await(func() bool { return strings.Contains(production.ok("backup", "health"), "forked") })
	printed := production.run("", "backup", "health").err
	if !strings.Contains(printed, rehearsed) || !strings.Contains(printed, "out of the location") {
		t.Errorf("the health prints %q, want the backup %s and the whole fix", printed, rehearsed)
	}
}
