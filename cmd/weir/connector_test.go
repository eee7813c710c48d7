//go:build e2e

package main

import (
	"bufio"
	"os"
	"strings"
	"testing"
)

// owner starts a node that serves partners, and returns the program of a user who owns an organization there.
func owner(t *testing.T, org string) *program {
	t.Helper()
	d := startDev(t, "--federation-listen", freeAddresses(t, 1)[0], "--outbound-allow", "127.0.0.1/32")
	root := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	user := root.field("id", "principal", "create", "--kind", "user", "--display-name", "Owner")
	p := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+root.field("token", "key", "create", user, "--name", "test"))
	p.ok("org", "create", "--name", org)
	return p
}

// TestPairingMistakes covers what the guide does not: wrong input, and unconfirmed approvals.
func TestPairingMistakes(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts processes")
	}
	acme, beta := owner(t, "Acme"), owner(t, "Beta")
	acme.ok("org", "create", "--name", "Other")
	file := acme.ok("connector", "invite", "--org", "Acme", "--send", "invoice,quote", "--receive", "order", "--allow-internal")
	_, secret, found := strings.Cut(file, `"secret":"`)
	if !found || strings.Count(file, "\n") != 1 {
		t.Fatalf("the output is not only the invitation: %s", file)
	}
	for _, row := range []struct {
		p           *program
		line, stdin string
		status      int
		says        string
	}{
		{acme, "invite --send invoice", "", 2, "--org: must be set; you administer org_"},
		{beta, "accept", "", 2, "takes FILE"},
		{beta, "accept -- " + secret, "", 2, "no such file"}, // one secret in 64 begins with a hyphen
		{beta, "accept -", file[:len(file)-9], 2, "invitation-damaged"},
		{beta, "accept -", strings.Replace(file, "quote", "quota", 1), 2, "invitation-damaged"},
		{beta, "accept -", "\xFF\xFE{\x00", 2, "is UTF-16 text"},
		{beta, "accept -", file, 6, "(dependency-unavailable)\n  this cluster cannot pair"},
		{beta, "accept - --allow-internal --clear-send", "\uFEFF" + strings.ReplaceAll(file, `,"`, ",\r\n  \""), 0, "you send       nothing"},
		{beta, "approve Acme", "y\n", 2, "requires a terminal"},
		{beta, "approve Acme --agreement-digest 00", "", 5, "agreement-changed"},
		{beta, "get Acme", "", 0, "no side yet"},
		{beta, "doctor Acme", "", 1, "not healthy"},
		{beta, "repin Acme - --words a", "{", 2, "is not a JSON object"},
		{beta, "repin Acme - --words a", acme.ok("connector", "identity", "-o", "json"), 2, "--words: do not match this identity"},
		{beta, "verify Acme --peer -", "", 4, "audit.read"},
	} {
		r := row.p.run(row.stdin, strings.Fields("connector "+row.line)...)
		if r.status != row.status || !strings.Contains(r.out+r.err, row.says) || strings.Contains(r.out+r.err, secret[:30]) {
			t.Errorf("%s: status %d, want %d and %q without the secret\n%s%s", row.line, r.status, row.status, row.says, r.out, r.err)
		}
	}

	script := terminalProgram(t)
	for _, row := range []struct{ answer, approved string }{{"\n", "false"}, {"y\n", "true"}} {
		c := beta.command(row.answer)
		c.Path, c.Args = script, []string{script, "-qc", c.Path + " connector approve Acme", os.DevNull}
		out, err := c.CombinedOutput()
		approved := strings.TrimSpace(beta.ok("connector", "get", "Acme", "-o", "jsonpath=.agreement.approved.local"))
		if err != nil || approved != row.approved || !strings.Contains(string(out), acme.field("words", "connector", "identity")) {
			t.Errorf("after the answer %q, approved is %s, %v\n%s", row.answer, approved, err, out)
		}
	}
}

func TestFederationTour(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel() // it mostly waits for a lease
	p := newProgram(t)
	c := p.command("", "tour", "--federation", "--keep")
	out, err := c.StdoutPipe()
	c.Stderr = c.Stdout
	if err != nil || c.Start() != nil {
		t.Fatal("failed to start the tour", err)
	}
	var text string
	for lines := bufio.NewScanner(out); lines.Scan(); {
		text += lines.Text() + "\n"
		if strings.Contains(lines.Text(), "weir login --name tour-beta") {
			if r := p.run("", strings.Fields(lines.Text())[1:]...); r.status != 0 {
				t.Errorf("the kept cluster does not answer: %s", r.err)
			}
			if err := c.Process.Signal(os.Interrupt); err != nil {
				t.Error(err)
			}
		}
	}
	if err := c.Wait(); err != nil || !strings.Contains(text, "the purge is confirmed") || !strings.Contains(text, "All checks passed") {
		t.Errorf("%v\n%s", err, text)
	}
	p.requireNoTourFiles()
}
