//go:build e2e

package browser_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFailingBackups(t *testing.T) {
	t.Parallel()
	place := filepath.Join(t.TempDir(), "backups")
	s := newStore(t, 1, "WEIR_BACKUP_TO="+place, "WEIR_BACKUP_EVERY=1s")
	until(t, "a backup", func() bool { return s.root.must(t, "GET", "/v1/admin/backups/health", nil)["last_success"] != nil })
	until(t, "a file in place of the folder", func() bool { return os.RemoveAll(place) == nil && os.WriteFile(place, nil, 0o600) == nil })

	p := newPage(t, s)
	p.signInWithKey(s.root, "/")
	p.waitText(".sentence", "Backups are failing")
	p.clickOn(".sentence a", "Cluster")
	p.waitText(".verdict", "Backups are failing")
	p.waitText(".facts", "Last failure")
	p.waitText(".facts", "not a directory")
	if text := p.text("main"); strings.Contains(text, "healthy") {
		t.Errorf("the screen calls the cluster healthy:\n%s", text)
	}
	p.inspect("cluster-failing-backups")

	p = newPage(t, s)
	p.signInWithKey(s.newUser(t, "Eve Novak"), "/cluster")
	p.waitText("main", "require the permission ops.read")
	if asked := p.requests("/v1/admin/"); len(asked) > 0 {
		t.Errorf("a user without ops.read sends %v", asked)
	}
}

func TestGoodBackupsAfterManyEntries(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1, "WEIR_BACKUP_TO="+t.TempDir())
	until(t, "a backup", func() bool { return s.root.must(t, "GET", "/v1/admin/backups/health", nil)["ok"] == true })
	owner := s.newUser(t, "Olga Berg")
	hidden := s.root.create(t, "/v1/objects", object{"type": "note", "data": object{}})
	owner.ask(t, "DELETE", "/v1/objects/"+hidden, nil) // is refused
	createRows(t, owner, 1, 2100, 1)

	p := newPage(t, s)
	p.signInWithKey(s.root, "/cluster")
	p.waitText(".sentence", "is healthy")
	p.waitText(".verdict", "Backups are up to date")
	p.waitText("table[aria-label='Disk space']", "full below")
	p.waitText("table[aria-label='Growth']", " of ")
	p.waitText("table[aria-label='Background tasks']", "signer")
	p.clickOn("h2", "Background tasks")
	p.inspect("cluster-growth-and-tasks")

	p.visit("/")
	p.click("Skip these steps")
	p.waitText("table[aria-label='Newest refusals']", owner.name)

	if node := owner.must(t, "GET", "/v1/cluster", nil)["nodes"].([]any)[0].(object); node["disk"] != nil {
		t.Errorf("a user without ops.read sees the disk: %v", node)
	}
}

func TestStatesOfBackups(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.admin, "/cluster")
	p.waitText(".verdict", "No backups are scheduled")
	const past = "2026-01-01T00:00:00Z"
	for _, row := range []struct {
		health object
		want   string
	}{
		{object{"ok": false, "reasons": []string{"no_backup"}, "every_seconds": 60, "failures": 0}, "warning No scheduled backup has succeeded yet."},
		{object{"ok": false, "reasons": []string{"no_backup"}, "every_seconds": 60, "failures": 3}, "error Backups are failing."},
		{object{"ok": true, "reasons": []string{}, "every_seconds": 60, "failures": 1, "last_success": past}, "error Backups are failing."},
		{object{"ok": false, "reasons": []string{"verify_failed"}, "every_seconds": 60, "failures": 0, "last_success": past}, "error Backups are failing."},
		{object{"ok": false, "reasons": []string{"too_old"}, "every_seconds": 60, "failures": 0, "last_success": past}, "error Backups are overdue."},
		{object{"ok": false, "reasons": []string{"too_old"}, "failures": 0, "last_success": past}, "warning Backups are overdue: they are no longer scheduled."},
		{object{"ok": true, "reasons": []string{}, "every_seconds": 60, "failures": 0, "last_success": past, "last_error": "mended"}, "ok Backups are up to date."},
		{object{"reasons": []string{"forked"}, "last_success": past}, "error Backups have forked."},
		{object{"reasons": []string{"backup_missing"}, "last_success": past}, "error The last backup is missing."},
		{
			object{"reasons": []string{"place_not_shared"}, "last_success": past},
			"error The nodes do not share the backup location.",
		},
		{object{"ok": false, "reasons": []string{"no_backup"}, "last_error": "of an earlier release"}, "error Backups are failing."},
	} {
		got := eval[string](p, module("ui/health.js")+`.then((m) => m.backupState($1)).then(({ tone, text }) => tone + " " + text)`, row.health)
		if got != row.want {
			t.Errorf("%v: %q, want %q", row.health, got, row.want)
		}
	}
}

// module returns an expression that imports a module of the console.
func module(name string) string {
	return `import(new URL("` + name + `", document.getElementById("app").href))`
}
