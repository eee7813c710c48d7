//go:build e2e

package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// teams runs the commands for teams as the owner of an organization, in a script.
func teams(t *testing.T, admin *program, d *dev) {
	_, owner := user(admin, d, "Ottilie")
	member, asMember := user(admin, d, "Theo")
	org := strings.TrimSpace(owner.ok("org", "create", "--slug", "hooli", "-o", "name"))
	host := newProgram(t, "WEIR_SERVER="+d.URL)
	host.ok("org", "add-member", org, "--usr-id", member, "--role", "member", "--token-file", filepath.Join(d.dir, "host.key"))
	for _, row := range []struct {
		as           *program
		args         string
		status       int
		want, absent string
	}{
		{owner, "team create --name Sales --org-id hooli -o json", 0, org, ""},
		{owner, "team create --display-name Support --org hooli -o json", 0, org, ""},
		{owner, "team add Sales Theo", 0, member, ""},
		{asMember, "team members Sales", 0, "Theo", ""},
		{owner, "team remove Support Theo", 3, "not a member", ""},
		{owner, "team remove Sales Theo", 0, "", ""},
		{owner, "team members Sales", 0, "", "Theo"},
		{owner, "team add Sales Theo --org hooli", 0, member, ""},
		{asMember, "team remove Sales Theo", 0, "", ""},
		{owner, "team members Sales", 0, "", "Theo"},
		{owner, "team add Sales", 2, "MEMBER", ""},
		{owner, "team members " + member, 2, "not a team", ""},
		{admin, "team create --id crew", 0, "crew", ""},
		{admin, "team add crew " + member, 0, member, ""},
	} {
		r := row.as.run("", strings.Fields(row.args)...)
		if out := r.out + r.err; r.status != row.status || !strings.Contains(out, row.want) || row.absent != "" && strings.Contains(out, row.absent) {
			t.Errorf("%s: status %d, want %d with %q and without %q:\n%s", row.args, r.status, row.status, row.want, row.absent, out)
		}
	}
}
