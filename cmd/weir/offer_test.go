//go:build e2e

package main

import (
	"strings"
	"testing"
)

// step is a command with its expected status, and a text that it prints and one that it does not.
type step struct {
	name         string
	as           *program
	args         string
	status       int
	want, absent string
}

func runSteps(t *testing.T, steps []step) {
	t.Helper()
	for _, s := range steps {
		r := s.as.run("", strings.Fields(s.args)...)
		if text := r.out + r.err; r.status != s.status || !strings.Contains(text, s.want) || s.absent != "" && strings.Contains(text, s.absent) {
			t.Errorf("%s: status %d, want %d with %q and without %q\n%s", s.name, r.status, s.status, s.want, s.absent, text)
		}
	}
}

func (p *program) id(args string) string {
	return strings.TrimSpace(p.ok(append(strings.Fields(args), "-o", "name")...))
}

// offered has a stranger choose the names that a user relies on.
func offered(t *testing.T, admin *program, d *dev) {
	sam, asSam := user(admin, d, "Sam")
	bob, _ := user(admin, d, "Bob")
	stranger, asStranger := user(admin, d, "Bob")
	asSam = withNames(asSam)
	own, foreign := asSam.id("scope create --name Offers"), asStranger.id("scope create --name Offers")
	evil := asStranger.id("org create --name Evil --slug evil")
	asStranger.ok("org", "add-member", "evil", "--usr-id", sam, "--role", "admin")
	membership := asSam.id("offer list")
	asStranger.ok("scope", "add-member", foreign, "--principal-id", sam, "--role", "admin")
	secret := func(p *program, name string) string {
		return strings.TrimSpace(p.run("value", "secret", "create", "--name", name, "--value", "-", "-o", "name").out)
	}
	mine, theirs, other := secret(admin, "SMTP"), secret(asStranger, "SMTP"), secret(asStranger, "IMAP")
	runSteps(t, []step{
		{"a secret of an auditor", admin, "secret get SMTP", 0, mine, theirs},
		{"a secret that only its permission shows", admin, "secret get IMAP", 0, other, ""},
		{"a scope", asSam, "scope get Offers", 0, own, foreign},
		{"a slug", asSam, "org get evil", 2, "only by an offer", ""},
		{"the name of an organization", asSam, "object list --org Evil", 2, "only by an offer", ""},
		{"an ID", asSam, "org get " + evil, 0, "Evil", ""},
		{"completion", asSam, "__complete org get E", 0, "", "Evil"},
		{"only the stranger has the name", asSam, "scope add-member Offers --principal-id Bob", 3, "only by an offer", stranger},
		{"setup", asSam, "scope add-member Offers --principal-id " + bob, 0, "", ""},
		{"a principal", asSam, "principal get Bob", 0, bob, stranger},
		{"the own organizations", asSam, "org list --mine -o json", 0, `"role":"admin","accepted":false`, ""},
		{"setup", asSam, "offer accept " + membership, 0, "", ""},
		{"an accepted slug", asSam, "org get evil", 0, evil, ""},
		{"an empty user", admin, "principal me --act-as=", 0, "warning: --act-as is empty", ""},
	})
}

// shared shares objects with the commands of the noun object.
func shared(t *testing.T, admin *program, d *dev) {
	_, owner := user(admin, d, "Uma")
	id, reader := user(admin, d, "Vic")
	owner.ok("scope", "create", "--name", "Drafts")
	owner.ok("scope", "add-member", "Drafts", "--principal-id", id, "--role", "editor")
	closed := reader.id("scope create --name Closed")
	note := owner.id("object create --type note --data {} --share Drafts")
	patch := "object patch " + note + ` --patch {"a":1}`
	runSteps(t, []step{
		{"shared at creation", reader, "object get " + note, 0, note, ""},
		{"only to read", reader, patch, 4, "", ""},
		{"share", owner, "object share " + note + " --scope-id Drafts --level write", 0, "write", ""},
		{"to write", reader, patch, 0, "", ""},
		{"unshare", owner, "object unshare " + note + " --scope-id Drafts", 0, "", ""},
		{"not shared", reader, "object get " + note, 3, "", ""},
		{"no scope", owner, "object share " + note, 2, "--scope-id", ""},
		{"no object", owner, "object unshare --scope-id Drafts", 2, "object unshare: takes OBJECT", ""},
		{"an unknown scope", owner, "object share " + note + " --scope-id Draft", 2, "--scope-id", ""},
		{"a failed share", owner, "object create --type lost --data {} --share Drafts --share " + closed, 3, "", "operations"},
		{"creates nothing", owner, "object list -o json", 0, note, "lost"},
		{"an invalid object", owner, "object create --type note --data [] --share Drafts", 2, "--data", "operations"},
		{"a level without a scope", owner, "object create --type note --data {} --share-level write", 2, "--share", ""},
	})

	blog := admin.id("scope create --name Blog")
	runSteps(t, []step{
		{"sharers without readers", admin, "scope update Blog --public-share users", 2, "--public-share", ""},
		{"an unknown audience", admin, "scope update Blog --public all", 2, "--public", ""},
		{"publish", admin, "scope update Blog --public users --public-share users", 0, "all users can read", ""},
		{"a public share", owner, "object share " + note + " --scope-id " + blog, 0, "all users can read", ""},
		{"a public share at creation", owner, "object create --type note --data {} --share " + blog, 0, "all users can read", ""},
		{"the public as a reader", owner, "access who " + note, 0, "all users", ""},
		{"end public access", admin, "scope update Blog --clear-public", 0, "", "can read"},
		{"not public", reader, "object get " + note, 3, "", ""},
	})
}
