//go:build e2e

package main

import (
	"strings"
	"testing"
)

// delegating runs the commands for agents.
func delegating(t *testing.T, admin *program, d *dev) {
	id, ann := user(admin, d, "Agnes")
	_, stranger := user(admin, d, "Sten")
	made := ann.run("", "agent", "create", "--name", "Writer", "-o", "jsonpath=.token")
	token := strings.TrimSpace(made.out)
	for _, want := range []string{" mcp --server " + d.URL, `"command": "/`, "Claude Desktop", "Cursor", "VS Code"} {
		if !strings.Contains(made.err, want) || strings.Contains(made.err, token) {
			t.Fatalf("want %q, and no token:\n%s", want, made.err)
		}
	}
	bot := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+token)
	first := bot.field("id", "principal", "me")
	kept := bot.field("id", "object", "create", "--type", "draft", "--data", "{}")
	gone := bot.field("id", "object", "create", "--type", "draft", "--data", "{}")
	org := strings.TrimSpace(ann.ok("org", "create", "--name", "Agency", "--owns-objects=false", "-o", "jsonpath=.org.id"))
	withOrg := func(org string) *program { return newProgram(t, append([]string{"WEIR_ORG=" + org}, ann.env...)...) }

	for _, row := range []struct {
		as           *program
		args         string
		status       int
		want, absent string
	}{
		{ann, "object update " + kept + ` --data {"by":"agnes"}`, 0, "", ""},
		{ann, "agent undo writer --dry-run -o table", 0, "would be undone: 1 object", gone},
		{ann, "object list --type draft", 0, gone, ""},
		{stranger, "agent undo Writer", 2, "none of your agents", ""},
		{stranger, "agent undo " + first, 3, "", kept},
		{stranger, "agent revoke " + first, 3, "", ""},
		{admin, "agent revoke Writer", 2, "none of your agents", ""},
		{ann, "agent undo " + id, 2, "none of your agents", ""},
		{ann, "agent undo " + token, 2, "none of your agents", token},
		{ann, "agent undo Writer --since soon", 2, "--since", ""},
		{ann, "agent undo", 2, "NAME", ""},
		{ann, "agent revoke Writer", 0, "", ""},
		{ann, "agent undo Writer -o table", 0, kept, gone},
		{ann, "object list --type draft", 0, kept, gone},
		{ann, "agent undo " + first + " -o json", 0, kept, ""},
		{ann, "agent create --name Writer", 0, "2 of your agents have this name", ""},
		{ann, "agent undo Writer", 2, first, ""},
		{ann, "agent revoke Writer", 0, "", ""},
		{ann, "agent list --status active", 0, "", "Writer"},
		{ann, "agent create --name Helper --org " + org + " -o json", 0, org, ""},
		{ann, "agent list -o table", 0, "ORG", ""},
		{ann, "agent create --name Helper --org=", 0, "--org is empty", ""},
		{ann, "agent create --name Helper --org none", 2, "--org", ""},
		{ann, "key issue --name ci --scopes object.read --org " + org + " -o json", 0, org, ""},
		{ann, "key create " + id + " --name ci --org Agency -o json", 0, org, ""},
		{ann, "key create " + id + " --name ci --org none", 0, "does not confine", ""},
		{withOrg(org), "key create " + id + " --name ci -o json", 0, "WEIR_ORG does not confine", org},
		{withOrg("none"), "key create " + id + " --name ci", 0, "", ""},
		{withOrg(org), "agent create --name Ambient -o json", 0, org, "not confined"},
		{withOrg("none"), "agent create --name Personal", 0, "the agent is not confined", ""},
		{ann, "org update " + org + " --agents propose -o json", 0, "propose", ""},
		{ann, "agent create --name Direct --org " + org, 0, "only propose changes", ""},
		{ann, "agent create --name Proposer --branch --org " + org, 0, "", "only propose changes"},
		{ann, "agent list --org-id Agency", 0, "Proposer", "Personal"},
	} {
		r := row.as.run("", strings.Fields(row.args)...)
		if out := r.out + r.err; r.status != row.status || !strings.Contains(out, row.want) || row.absent != "" && strings.Contains(out, row.absent) {
			t.Errorf("%s: status %d, want %d with %q and without %q:\n%s", row.args, r.status, row.status, row.want, row.absent, out)
		}
	}
}
