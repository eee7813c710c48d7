//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFindingsAreNotDamage(t *testing.T) {
	t.Parallel()
	d := startDev(t)
	admin := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	scope := admin.field("id", "scope", "create", "--name", "keys", "--description=-----BEGIN PRIVATE KEY-----")
	admin.ok("backup", "create", "backups")
	for format, want := range map[string]string{"table": "\nfinding: ", "json": `"damage":[],"findings":["`} {
		if out := admin.ok("backup", "verify", "backups", "-o", format); !strings.Contains(out, want+"secret_hygiene: scope "+scope) {
			t.Errorf("the report lacks the finding:\n%s", out)
		}
	}
	admin.ok("compliance", "run")
}

func TestBrokenChainIsRefused(t *testing.T) {
	t.Parallel()
	d := startDev(t)
	admin := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	for place, damage := range map[string]func(full string) error{
		"gone":     os.RemoveAll,
		"cut":      func(full string) error { return os.Truncate(filepath.Join(full, "000001.zst"), 5) },
		"manifest": func(full string) error { return os.Truncate(filepath.Join(full, "manifest.json"), 5) },
	} {
		full := admin.field("id", "backup", "create", place)
		last := admin.field("id", "backup", "create", place, "--incremental")
		if err := damage(filepath.Join(admin.home, place, full)); err != nil {
			t.Fatal(err)
		}
		for _, args := range [][]string{
			{"create", place, "--incremental"},
			{"create", place, "--incremental", "--base", last},
			{"verify", place},
			{"restore", place, "--data", "restored", "--node-id", "dev", "--keyring", filepath.Join(d.dir, "keyring")},
		} {
			if r := admin.run("", append([]string{"backup"}, args...)...); r.status != 1 || !strings.Contains(r.out+r.err, full+"/") {
				t.Errorf("%q: status %d\n%s%s", args, r.status, r.out, r.err)
			}
		}
		if _, err := os.Stat(filepath.Join(admin.home, "restored")); !os.IsNotExist(err) {
			t.Errorf("%s: the restore wrote something: %v", place, err)
		}
		if out := admin.ok("backup", "list", place, "-o", "json"); !strings.Contains(out, last+`","state":"broken"`) || strings.Contains(out, `"finished"`) {
			t.Errorf("%s: listed as %s", place, out)
		}
		admin.ok("backup", "create", place)
		admin.ok("backup", "create", place, "--incremental")
	}
}
