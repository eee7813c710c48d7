//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/tests/kmstest"
)

// fails runs a command line that must end with a status and print a text.
func (p *program) fails(status int, text string, args ...string) {
	p.t.Helper()
	if r := p.run("", args...); r.status != status || !strings.Contains(r.err, text) {
		p.t.Fatalf("weir %s: status %d, want %d and %q\n%s", strings.Join(args, " "), r.status, status, text, r.err)
	}
}

// keyringUser is an operator with a development node, whose secret db has the value hunter2.
type keyringUser struct {
	*program
	node  *dev
	admin *program
	token string
}

// serve stops the node, and starts one with these flags.
func (u *keyringUser) serve(args ...string) {
	u.t.Helper()
	u.stop()
	u.use(u.startDev(args...))
}

// use makes a node the current one. The first one gets the secret.
func (u *keyringUser) use(node *dev) {
	u.t.Helper()
	u.node = node
	first := u.token == ""
	if first {
		u.token = u.node.token(u.t)
	}
	u.admin = newProgram(u.t, "WEIR_SERVER="+u.node.URL, "WEIR_TOKEN="+u.token)
	if first {
		u.admin.ok("secret", "grant", u.admin.field("id", "secret", "create", "--name", "db", "--value", "@"+u.save("value", "hunter2")), "--holder-id", "root")
	}
}

func (u *keyringUser) stop() {
	u.t.Helper()
	if u.node != nil {
		if err := u.node.Stop(); err != nil {
			u.t.Fatal(err)
		}
		u.node = nil
	}
}

func (u *keyringUser) save(name, content string) string {
	u.t.Helper()
	path := filepath.Join(u.home, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		u.t.Fatal(err)
	}
	return path
}

// copyKeyring copies the keyring of a data directory, which must be wrapped.
func (u *keyringUser) copyKeyring(data, name string) {
	u.t.Helper()
	content, err := os.ReadFile(filepath.Join(u.home, data, "keyring"))
	if err != nil {
		u.t.Fatal(err)
	}
	if f, err := keyring.ParseFile(content); err != nil || !f.Wrapped() {
		u.t.Fatalf("the keyring in %s is not wrapped: %v", data, err)
	}
	u.save(name, string(content))
}

func (u *keyringUser) resolves() {
	u.t.Helper()
	if got := u.admin.field("value", "secret", "resolve", "--name", "db"); got != "hunter2" {
		u.t.Errorf("the secret is %q", got)
	}
}

func (u *keyringUser) rotate() {
	u.t.Helper()
	u.admin.ok("keyring", "rotate", "--without-backup-keys")
	for limit := time.After(time.Minute); u.admin.field("state", "keyring", "status") != "idle"; {
		select {
		case <-limit:
			u.t.Fatal("the rotation does not end")
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func TestWrappedKeyring(t *testing.T) {
	t.Parallel()
	kms := kmstest.Start(t, "weir", "other")
	u := &keyringUser{program: newProgram(t, kms.Environ()...)}
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	dev, transit, aws := []string{"dev", "--data", "data", "--listen", "127.0.0.1:0"}, "--keyring-wrap="+kms.Transit("weir"), "--keyring-wrap="+kms.AWS("weir")
	u.fails(2, "--keyring-wrap: "+kms.Transit("typo")+": unknown key", append(dev, "--keyring-wrap", kms.Transit("typo"))...)
	u.serve(transit, aws, "--keyring-recovery", identity.Recipient().String())
	u.copyKeyring("data", "before")
	place := filepath.Join(u.home, "backups")
	u.rotate()
	u.admin.ok("backup", "create", place)
	u.copyKeyring("data", "after")
	u.stop()
	u.fails(2, "--keyring-wrap: is missing", dev...)
	u.fails(2, "--keyring-wrap: "+kms.AWS("other"), append(dev, "--keyring-wrap", kms.AWS("other"))...)

	u.fails(1, "lacks the key of epoch", "backup", "verify", place, "--keyring", "before", aws)
	u.fails(1, "lacks the key of epoch", "audit", "verify", "--data", "data", "--keyring", "before", transit)
	u.fails(1, "the data has passed the check, but the keyring has not", "compliance", "run", "--data", "data", "--keyring", "before", transit)
	u.ok("compliance", "run", "--data", "data", "--keyring", "after", transit)
	restore := []string{"backup", "restore", place, "--node-id", "dev", "--data"}
	u.fails(2, "--keyring-wrap: is missing", append(restore, "restored", "--keyring", "after")...)
	u.fails(1, "--without-epoch-keys", append(restore, "restored", "--keyring", "before", transit)...)
	u.ok(append(restore, "restored", "--keyring", "before", "--keyring", "after", transit)...)
	u.ok(append(restore, "lossy", "--keyring", "before", "--without-epoch-keys", "--yes", transit)...)
	u.ok(append(restore, "new", "--new-keyring", "--yes", transit)...)
	for _, data := range []string{"restored", "lossy", "new"} {
		u.copyKeyring(data, "copy")
	}

	kms.SetAway(true)
	file := "--keyring-wrap=file:" + u.save("wrap.key", strings.Repeat("k", 32))
	u.fails(2, "--identity: is not an age identity", "keyring", "recover", "--data", "restored", "--identity", "wrap.key", file)
	u.ok("keyring", "recover", "--data", "restored", "--identity", u.save("identity", "\uFEFF"+identity.String()+"\r\n"), file)
	u.copyKeyring("restored", "copy")
	u.serve("--data", "restored", file)
	u.resolves()
}

func TestRotationInTheKMS(t *testing.T) {
	t.Parallel()
	kms := kmstest.Start(t, "weir", "next")
	u := &keyringUser{program: newProgram(t, kms.Environ()...)}
	transit, aws := "--keyring-wrap="+kms.Transit("weir"), "--keyring-wrap="+kms.Alias("weir", "weir")
	u.serve(transit, aws)
	place := filepath.Join(u.home, "backups")
	u.admin.ok("backup", "create", place)
	u.stop()
	u.copyKeyring("data", "copy")
	u.copyKeyring("data", "forgotten")
	u.ok("keyring", "check", "--keyring", "copy", transit, aws)

	kms.Rotate("weir")
	kms.Alias("weir", "next")
	u.fails(1, "copy is outdated", "keyring", "check", "--keyring", "copy", aws)
	u.fails(0, "copy is outdated", "backup", "verify", place, "--keyring", "copy", transit)
	u.fails(2, "is the keyring of a node", "keyring", "rewrap", "--keyring", "data/keyring", transit)
	u.fails(0, "was not asked and may be outdated", "keyring", "rewrap", "--keyring", "copy", transit)
	u.fails(1, "copy is outdated", "keyring", "check", "--keyring", "copy", transit, aws)
	u.ok("keyring", "rewrap", "--keyring", "copy", aws)
	u.serve(aws, transit)
	u.rotate()
	for limit := time.After(time.Minute); !strings.Contains(u.admin.run("", "keyring", "status").out, "v2"); {
		select {
		case <-limit:
			t.Fatal("the status does not show the new version")
		case <-time.After(100 * time.Millisecond):
		}
	}
	u.stop()

	kms.SetMinDecryptionVersion("weir", 2)
	u.ok("keyring", "check", "--data", "data", transit, aws)
	u.ok("backup", "verify", place, "--keyring", "copy", transit)
	u.fails(2, "below min_decryption_version; lower that to 1", "backup", "verify", place, "--keyring", "forgotten", transit)
	u.serve(transit)
	u.resolves()

	u.ok("backup", "restore", place, "--as-copy", "--data", "staging", "--node-id", "dev", "--keyring", "copy", transit)
	u.serve("--data", "staging", transit)
	u.resolves()
}

// serveWithFile starts a cluster of one node with --keyring-file, and returns its command line.
func (u *keyringUser) serveWithFile(file string) []string {
	u.t.Helper()
	addresses := freeAddresses(u.t, 3)
	serve := []string{
		"serve", "--node-id", "dev", "--data", "data", "--listen", addresses[0], "--cluster-listen", addresses[1], "--gossip-listen", addresses[2],
		"--bootstrap-expect", "1", "--cluster-key-file", u.save("cluster.key", strings.Repeat("0123456789abcdef", 4)), "--reserve-bytes", "0",
		"--min-free-bytes", "0", "--min-free-share", "0", "--shutdown-delay", "0s", "--keyring-file", file,
	}
	u.use(&dev{Node: u.start("dev", addresses[0], serve...), dir: filepath.Join(u.home, "data")})
	return serve
}

func TestKeyringIsNeverEncryptedByItself(t *testing.T) {
	t.Parallel()
	u, ring := &keyringUser{program: newProgram(t)}, keyring.Generate()
	if err := os.Mkdir(filepath.Join(u.home, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	own := u.save("data/keyring", string(ring.Encode()))
	serve := u.serveWithFile(own)
	u.stop()
	content, err := os.ReadFile(own)
	if err != nil {
		t.Fatal(err)
	}
	if f, err := keyring.ParseFile(content); err != nil || f.Wrapped() || f.Plain().ID() != ring.ID() {
		t.Fatalf("the keyring is lost: %v", err)
	}
	u.fails(2, "--keyring-wrap: data/keyring is the keyring itself", append(serve, "--keyring-wrap", "file:data/keyring")...)
	u.serve("--keyring-wrap", "file:"+u.save("wrap.key", strings.Repeat("k", 32)))
	u.resolves()
}

// A keyring file that the node cannot change opens all backups until the first rotation.
func TestExternalKeyring(t *testing.T) {
	t.Parallel()
	u := &keyringUser{program: newProgram(t)}
	content := string(keyring.Generate().Encode())
	external := u.save("external", content)
	serve := u.serveWithFile(external)
	early, late := filepath.Join(u.home, "early"), filepath.Join(u.home, "late")
	u.admin.ok("backup", "create", early)
	u.rotate()
	u.admin.ok("backup", "create", late)
	u.copyKeyring("data", "epochs")
	u.stop()
	if now, err := os.ReadFile(external); err != nil || string(now) != content {
		t.Errorf("the file was changed: %v", err)
	}
	u.fails(1, "lacks the key of epoch", "backup", "verify", late, "--keyring", external)
	u.ok("backup", "verify", late, "--keyring", "epochs")
	u.ok("backup", "restore", early, "--node-id", "dev", "--data", "restored", "--keyring", external)
	u.serve("--data", "restored")
	u.resolves()
	u.save("external", string(keyring.Generate().Encode()))
	u.fails(2, "--keyring-file: is not the keyring", serve...)
}
