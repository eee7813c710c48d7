//go:build e2e

package main

import (
	"bufio"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/tests/skip"
)

func TestLoginWithPassword(t *testing.T) {
	t.Parallel()
	const email, password = "ann@example.com", "Correct-Horse-7\r\n"
	d := startDev(t, "--dev-expose-tokens")
	p := newProgram(t, "WEIR_SERVER="+d.URL)
	feed := func(stdin string, args ...string) string {
		t.Helper()
		r := p.run(stdin, args...)
		if r.status != 0 {
			t.Fatalf("%s: status %d\n%s", args, r.status, r.err)
		}
		return r.out
	}
	feed(feed(password, "auth", "register", "--email", email, "--password", "-", "-o", "jsonpath=.verification_token"), "auth", "verify", "--token", "-")
	feed(password, "login", "--email", email)

	saved := remote.Contexts{Path: filepath.Join(p.home, "weir", "contexts.json")}
	before, err := saved.Load("")
	if err != nil {
		t.Fatal(err)
	}
	before.Session.Expires = time.Now()
	if err := saved.Save("default", before); err != nil {
		t.Fatal(err)
	}
	p.ok("principal", "me")
	after, err := saved.Load("")
	if err != nil || after.Token == before.Token {
		t.Fatalf("the session was not renewed: %v", err)
	}

	(&program{t, p.home, []string{"WEIR_TOKEN=" + d.token(t)}}).ok("logout")
	if r := p.run(after.Token, "login"); r.status != 4 {
		t.Errorf("the token after the logout: status %d", r.status)
	}
	if err := saved.Save("default", after); err != nil {
		t.Fatal(err)
	}
	p.ok("logout") // of a session that has ended
}

// terminalProgram returns the path of script from util-linux, which runs a command in a terminal.
func terminalProgram(t *testing.T) string {
	t.Helper()
	if runtime.GOOS != "linux" {
		skip.Unsupported(t, "Linux", "other systems have another program script")
	}
	return skip.Without(t, "script")
}

// confirmed revokes keys in a terminal.
func confirmed(t *testing.T, admin *program) {
	script := terminalProgram(t)
	tess := admin.field("id", "principal", "create", "--kind", "user", "--display-name", "Tess")
	for _, row := range []struct {
		name, line, answer string
		asks               bool
		status             string
	}{
		{"yes", "exec $revoke", "y\n", true, "revoked"},
		{"no", "exec $revoke", "\n", true, "active"},
		{"--yes", "exec $revoke --yes", "\n", false, "revoked"},
		{"a typed name", "exec $revoke --yes --act-as Tess", "\n", false, "revoked"},
		{"a name in a script", "$revoke --act-as Tess; true", "\n", false, "active"},
		{"in a script", "$revoke; true", "\n", false, "revoked"},
	} {
		id := strings.TrimSpace(admin.ok("key", "create", tess, "--name", row.name, "-o", "name"))
		c := admin.command(row.answer)
		c.Env = append(c.Env, "revoke="+c.Path+" key revoke "+id)
		c.Path, c.Args = script, []string{script, "-qc", row.line, os.DevNull}
		out, err := c.CombinedOutput()
		if status := admin.field("status", "key", "get", id); err != nil || status != row.status || strings.Contains(string(out), "[y/N]") != row.asks {
			t.Errorf("%s: the key is %s, %v\n%s", row.name, status, err, out)
		}
	}
}

// watched runs a command that prints the ids of new objects; its last argument is their type.
func watched(t *testing.T, admin *program, args ...string) {
	create := func() string {
		return admin.field("id", "object", "create", "--type", args[len(args)-1], "--data", "{}")
	}
	first := create()
	c := admin.command("", args...)
	out, err := c.StdoutPipe()
	if err != nil || c.Start() != nil {
		t.Fatal("failed to start the watch", err)
	}
	lines := bufio.NewScanner(out)
	next := func(want string) {
		if !lines.Scan() || lines.Text() != want {
			t.Errorf("printed %q, want %s", lines.Text(), want)
		}
	}
	next(first)
	next(create())
	if err := errors.Join(c.Process.Signal(os.Interrupt), c.Wait()); err != nil {
		t.Error(err)
	}
}
