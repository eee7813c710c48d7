//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// undone runs weir undo as an owner, an editor and a host.
func undone(t *testing.T, admin *program, d *dev) {
	_, ann := user(admin, d, "Una")
	edID, ed := user(admin, d, "Ed")
	host := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_ACT_AS="+edID)
	hostKey := " --token-file " + filepath.Join(d.dir, "host.key")
	note := ann.field("id", "object", "create", "--type", "memo", "--data", `{"n":"zero"}`)
	scope := ann.field("id", "scope", "create", "--name", "memos")
	ann.ok("scope", "add-member", scope, "--principal-id", edID, "--role", "editor")
	ann.ok("object", "share", note, "--scope-id", scope, "--level", "write")
	bot := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+ed.field("token", "agent", "create", "--name", "bot"))
	type row struct {
		as     *program
		args   string
		status int
		want   string
	}
	play := func(rows ...row) {
		t.Helper()
		for _, row := range rows {
			if r := row.as.run("", strings.Fields(row.args)...); r.status != row.status || !strings.Contains(r.out+r.err, row.want) {
				t.Fatalf("%s: status %d, want %d with %q:\n%s%s", row.args, r.status, row.status, row.want, r.out, r.err)
			}
		}
	}
	write := func(as *program, n string) row {
		return row{as, "object update " + note + ` --data {"n":"` + n + `"}`, 0, ""}
	}
	reads := func(n string) row { return row{ann, "object get " + note + " -o json", 0, `"` + n + `"`} }

	play(
		row{bot, "undo", 3, "none of your requests"},
		write(ed, "one"), write(ed, "two"),
		row{bot, "object create --type memo --data {}", 0, ""},
		row{ed, "undo --dry-run -o table", 0, note}, reads("two"),
		row{ed, "undo -o table", 0, "undone: 1 object"}, reads("one"),
	)
	second := ed.field("undo_request_id", "undo")
	play(
		reads("zero"),
		row{ed, "undo " + second, 0, ""}, reads("one"),
		row{ed, "undo " + second + " -o table", 0, "undone: 0 objects"}, reads("one"),
		write(ann, "later"),
		row{ed, "undo", 5, "rollback-conflict"},
		row{ann, "undo", 0, ""},
		row{host, write(host, "hosted").args + hostKey, 0, ""},
		row{ed, "undo", 4, "only through a host"},
		row{host, "undo" + hostKey, 0, ""}, reads("one"),
		row{bot, "undo -o table", 0, "undone: 1 object"},
		row{ed, "agent revoke bot", 0, ""},
		row{ed, "undo", 5, "agent.revoke"}, reads("one"),
		row{ed, "undo no-such-request", 3, ""},
		row{ed, "undo a b", 2, "one REQUEST_ID"},
		row{ed, "undo --request-id=", 2, ""},
		row{ann, "undo -o table", 0, "scope.project"},
		row{ed, "object get " + note, 3, ""},
	)

	script := terminalProgram(t)
	for answer, want := range map[string]string{"n\n": "typed", "y\n": "one"} {
		play(write(ann, "one"), write(ann, "typed"))
		c := ann.command(answer)
		c.Path, c.Args = script, []string{script, "-qc", "exec " + c.Path + " undo", os.DevNull}
		if out, _ := c.CombinedOutput(); !strings.Contains(string(out), "[y/N]") || !strings.Contains(string(out), note) {
			t.Errorf("no question with the changes:\n%s", out)
		}
		play(reads(want))
	}

	play(row{ann, "object share " + note + " --scope-id " + scope + " --level write", 0, ""}, row{ann, "object create --type memo --data {}", 0, ""})
	last := ann.field("request_id", "undo", "--dry-run")
	updateInRequest(t, d, admin.field("token", "key", "create", edID, "--name", "script"), last, note, `{"n":"added"}`)
	play(
		row{ann, "undo", 5, edID + " has also made changes"}, reads("added"),
		row{ann, "undo " + last + " -o table", 0, "undone: 2 objects"},
	)
}

// updateInRequest updates an object with a chosen request ID, for which the command line has no flag.
func updateInRequest(t *testing.T, d *dev, token, requestID, id, data string) {
	t.Helper()
	c, err := weirclient.New([]string{d.URL}, token)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	call := &op.Call{Op: objects.Update.Name, Operation: objects.Update.Operation, RequestID: requestID, Input: op.JSON(`{"id":"` + id + `","data":` + data + `}`)}
	if _, err := c.Run(t.Context(), call); err != nil {
		t.Fatal(err)
	}
}
