//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/nemesis"
)

// mirrorRig is a cluster of its own, and a PostgreSQL server in which the role mirror owns the database copy.
type mirrorRig struct {
	*rig
	t  *testing.T
	db *postgres
}

// mirrorUser is a principal with an API key.
type mirrorUser struct{ id, keyID, token string }

const mirrorPassword = "planted-password"

func newMirrorRig(t *testing.T, nodes int) *mirrorRig {
	t.Helper()
	db := startPostgres(t)
	succeeds(t, db.run(t.Context(), "postgres", db.password, "CREATE ROLE mirror LOGIN PASSWORD '"+mirrorPassword+"'; "+
		"CREATE DATABASE copy OWNER mirror ENCODING 'UTF8' TEMPLATE template0"))

	return &mirrorRig{newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Nodes: nodes}), t, db}
}

// call sends a request such as "POST /v1/objects", which must succeed.
func (m *mirrorRig) call(token, request, body string, arguments ...any) object {
	m.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	status, out := m.askAs(token, 0, method, path, fmt.Sprintf(body, arguments...))
	if status < 200 || status > 299 {
		m.t.Fatalf("%s: got %d %v, want success", request, status, out)
	}

	return out
}

// create is call for a POST, and returns the ID in the response.
func (m *mirrorRig) create(token, path, body string, arguments ...any) string {
	m.t.Helper()

	return fmt.Sprint(m.call(token, "POST "+path, body, arguments...)["id"])
}

func (m *mirrorRig) user(name string) mirrorUser {
	m.t.Helper()
	id := m.create(m.Root, "/v1/principals", `{"kind":"user","display_name":%q}`, name)
	key := m.call(m.Root, "POST /v1/principals/"+id+"/keys", `{"name":"test"}`)

	return mirrorUser{id, fmt.Sprint(key["key"].(object)["id"]), fmt.Sprint(key["token"])}
}

// psql runs statements in the database copy, and returns a line for each row.
func (m *mirrorRig) psql(statements string) (string, error) {
	c := exec.CommandContext(m.t.Context(), filepath.Join(m.db.bin, "psql"), "-XwqAt", "-v", "ON_ERROR_STOP=1", "copy")
	c.Env = append(m.db.environment("mirror", mirrorPassword), "PGTZ=UTC", "PGCLIENTENCODING=UTF8")
	c.Stdin = strings.NewReader(statements)
	out, err := c.CombinedOutput()

	return strings.TrimSpace(string(out)), err
}

// expectSQL runs statements, and compares their output.
func (m *mirrorRig) expectSQL(statements, want string) {
	m.t.Helper()
	if got, err := m.psql(statements); err != nil || got != want {
		m.t.Fatalf("%s\ngot %q and the error %v, want %q", statements, got, err, want)
	}
}

func (m *mirrorRig) url(user string) string {
	return "postgres://" + user + "@127.0.0.1:" + m.db.port + "/copy"
}

// mirror returns the command weir mirror.
func (m *mirrorRig) mirror(token string, flags ...string) *exec.Cmd {
	c := m.Command(m.t.Context(), append([]string{"mirror", "--to", m.url("mirror")}, flags...)...)
	c.Env = append(c.Env, "WEIR_TOKEN="+token, "PGPASSWORD="+mirrorPassword)

	return c
}

// copyOnce runs weir mirror, which must end with a status, and returns what it prints.
func (m *mirrorRig) copyOnce(status int, token string, flags ...string) string {
	m.t.Helper()
	c := m.mirror(token, flags...)
	out, err := c.CombinedOutput()
	if c.ProcessState.ExitCode() != status || strings.Contains(string(out), mirrorPassword) {
		m.t.Fatalf("weir mirror %q: got %v, want the status %d and no password in:\n%s", flags, err, status, out)
	}

	return string(out)
}

// follow starts weir mirror --follow. Its periodic comparison is off unless the flags set an interval.
func (m *mirrorRig) follow(token string, flags ...string) *process.Node {
	m.t.Helper()
	p := process.New("mirror", "", filepath.Join(m.t.TempDir(), "mirror.log"))
	succeeds(m.t, p.Start(m.mirror(token, append([]string{"--follow", "--interval", "1h"}, flags...)...)))
	m.t.Cleanup(func() {
		_ = p.Kill() // it may have ended
		if m.t.Failed() {
			m.t.Logf("weir mirror %q has printed:\n%s", flags, p.Tail())
		}
	})

	return p
}

// awaitOutput waits until a mirror has printed a text.
func (m *mirrorRig) awaitOutput(p *process.Node, want string) {
	m.t.Helper()
	settle(m.t, func() string {
		if got, _ := os.ReadFile(p.Log); !strings.Contains(string(got), want) { // the next attempt reads it again
			return fmt.Sprintf("the mirror has printed %q, want %q in it", got, want)
		}

		return ""
	})
}

// awaitEqual waits until a table has the list of notes that a caller gets with a parameter, and returns its length.
// The column title must have the field title, or else name.
func (m *mirrorRig) awaitEqual(after, table, token, parameter string) (rows int) {
	m.t.Helper()
	settle(m.t, func() string {
		want, problem := m.listedNotes(token, parameter)
		got, err := m.psql(`SELECT json_build_array(id, owner_id, version, data, title) FROM ` + table + ` ORDER BY id`)
		if problem != "" || err != nil {
			return fmt.Sprintf("after %s: the list fails with %q, and psql with %v: %.300s", after, problem, err, got)
		}

		var stored []string
		for line := range strings.Lines(got) {
			var row any
			succeeds(m.t, json.Unmarshal([]byte(line), &row))
			stored = append(stored, fmt.Sprint(row))
		}

		rows = len(want)
		if !slices.Equal(stored, want) {
			return fmt.Sprintf("after %s: only %s has %q, and only the list has %q", after, table,
				notIn(stored, want), notIn(want, stored))
		}

		return ""
	})

	return rows
}

func (m *mirrorRig) listedNotes(token, parameter string) (rows []string, problem string) {
	for cursor := ""; ; {
		status, page := m.askAs(token, 0, "GET", "/v1/objects?type=note&limit=200&"+parameter+"=true"+cursor, "")
		items, ok := page["items"].([]any)
		if !ok {
			return nil, fmt.Sprint(status, page)
		}

		for _, item := range items {
			o := item.(object)
			data, _ := o["data"].(object)
			title := data["title"]
			if title == nil {
				title = data["name"]
			}

			rows = append(rows, fmt.Sprint([]any{o["id"], o["owner_id"], o["version"], o["data"], title}))
		}

		next, more := page["next_cursor"].(string)
		if !more {
			return rows, ""
		}

		cursor = "&cursor=" + url.QueryEscape(next)
	}
}

func notIn(rows, others []string) []string {
	return slices.DeleteFunc(slices.Clone(rows), func(row string) bool { return slices.Contains(others, row) })
}
