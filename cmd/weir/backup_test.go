//go:build e2e

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/loopback"
)

// A store is backed up while it runs, the copies are verified, and one of them
// becomes a store again, in which the past is what it was.
func TestBackups(t *testing.T) {
	t.Parallel()
	d := startDev(t)
	admin := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	place := filepath.Join(admin.home, "backups")
	note := admin.field("id", "object", "create", "--type", "note", "--data", `{"n":1}`)
	admin.ok("object", "update", note, "--data", `{"n":2}`)
	_, early := user(admin, d, "early")
	first := admin.field("id", "backup", "create", place)
	admin.ok("object", "update", note, "--data", `{"n":3}`)
	second := admin.field("id", "backup", "create", place, "--incremental")
	at := admin.ok("object", "get", note, "--output", "json")
	_, late := user(admin, d, "late")
	admin.ok("object", "update", note, "--data", `{"n":4}`)
	stale := newStaleClient(t, d.URL, d.token(t), note)

	offline := newProgram(t)
	for _, id := range []string{first, second} {
		var report struct {
			Valid bool `json:"valid"`
			Trail struct {
				Valid   bool   `json:"valid"`
				Checked uint64 `json:"checked"`
				Signed  uint64 `json:"signed"`
			} `json:"trail"`
		}
		out := offline.ok("backup", "verify", place, "--id", id, "-o", "json")
		if err := json.Unmarshal([]byte(out), &report); err != nil || !report.Valid || !report.Trail.Valid || report.Trail.Signed+3 < report.Trail.Checked {
			t.Errorf("%s: %+v %v", id, report, err)
		}
	}
	damagedBackup(t, offline, place, first)
	keyring, data := filepath.Join(d.dir, "keyring"), filepath.Join(offline.home, "restored")
	refusedRestores(t, offline, place, keyring, d.dir)
	offline.ok("backup", "restore", place, "--data", data, "--node-id", "dev", "--keyring", keyring)

	r := startDev(t, "--data", data)
	again := newProgram(t, "WEIR_SERVER="+r.URL, "WEIR_TOKEN="+d.token(t))
	if got := again.ok("object", "get", note, "--output", "json"); got != at {
		t.Errorf("restored is %s, want %s", got, at)
	}
	for _, revision := range []string{"9", "12", "20"} {
		was, is := admin.run("", "object", "get", note, "--at", revision, "-o", "json"), again.run("", "object", "get", note, "--at", revision, "-o", "json")
		if was.out != is.out || was.status != is.status {
			t.Errorf("at revision %s it was %+v, and is %+v", revision, was, is)
		}
	}
	if status := again.ok("cluster", "status", "-o", "json"); !strings.Contains(status, `"incarnation":2`) {
		t.Errorf("the cluster is %s", status)
	}
	again.ok("object", "update", note, "--data", `{"n":5}`)
	stale.checkRestored(t, r.URL)
	checkRestoredTag(t, again, r.URL, d.token(t), note)
	early.env[0], late.env[0] = "WEIR_SERVER="+r.URL, "WEIR_SERVER="+r.URL
	early.ok("object", "list")
	if res := late.run("", "object", "list"); res.status == 0 || !strings.Contains(res.err, "api-key-invalid") {
		t.Errorf("a key that was made after the backup opens: %+v", res)
	}
	if res := again.run("", "audit", "entries", "--action", "restore", "-o", "json"); !strings.Contains(res.out, `"backup":"`+second) || !strings.Contains(res.out, `"last_checkpoint":`) {
		t.Errorf("the trail tells of the restore: %s%s", res.out, res.err)
	}
	again.ok("audit", "verify")
	again.ok("cluster", "resume")
	if res := again.run("", "backup", "create", place, "--incremental"); res.status != 2 {
		t.Errorf("an increment of another incarnation is made: %+v", res)
	}
	third := again.field("id", "backup", "create", place)
	again.ok("object", "update", note, "--data", `{"n":7}`)
	again.ok("backup", "verify", place, "--id", again.field("id", "backup", "create", place, "--incremental", "--base", third))
	revokedRestore(t, offline, place, second, keyring, early, d.token(t))
	rememberedBackup(t, d)
}

// rememberedBackup restarts a store, which must report its last backup all the same.
func rememberedBackup(t *testing.T, d *dev) {
	t.Helper()
	last := func(url string) string {
		answer, err := loopback.Client.Get(url + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		if err := errors.Join(err, answer.Body.Close()); err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`(?m)^backup_ended_seconds .*`).FindString(string(text))
	}
	before := last(d.URL)
	if err := d.Kill(); err != nil {
		t.Fatal(err)
	}
	if after := last(startDev(t, "--data", d.dir).URL); after != before || after == "backup_ended_seconds 0" {
		t.Errorf("the last backup was %q, and is %q after a restart", before, after)
	}
}

// revokedRestore restores into a store that nobody can enter who could before: some of
// them may have been shut out since the backup.
func revokedRestore(t *testing.T, p *program, place, id, keyring string, early *program, root string) {
	t.Helper()
	data := filepath.Join(p.home, "revoked")
	out := p.ok("backup", "restore", place, "--id", id, "--data", data, "--node-id", "dev", "--keyring", keyring, "--revoke-all", "-o", "json")
	var restored struct {
		Keys int64  `json:"revoked_keys"`
		Root string `json:"root_key"`
	}
	if err := json.Unmarshal([]byte(out), &restored); err != nil || restored.Keys < 2 {
		t.Fatalf("%s: %v", out, err)
	}
	token, err := os.ReadFile(restored.Root)
	if err != nil {
		t.Fatal(err)
	}
	r := startDev(t, "--data", data)
	newProgram(t, "WEIR_SERVER="+r.URL, "WEIR_TOKEN="+strings.TrimSpace(string(token))).ok("audit", "verify")
	early.env[0] = "WEIR_SERVER=" + r.URL
	for name, old := range map[string]*program{"a user": early, "the administrator": newProgram(t, "WEIR_SERVER="+r.URL, "WEIR_TOKEN="+root)} {
		if res := old.run("", "object", "list"); res.status == 0 || !strings.Contains(res.err, "api-key-invalid") {
			t.Errorf("%s comes in by an old key: %+v", name, res)
		}
	}
}

// damagedBackup flips a byte, and has it named.
func damagedBackup(t *testing.T, p *program, place, id string) {
	t.Helper()
	file := filepath.Join(place, id, "000001.zst")
	good, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	bad := append([]byte{}, good...)
	bad[len(bad)/2] ^= 1
	for _, content := range [][]byte{bad, good[:len(good)-1], good} {
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		r, whole := p.run("", "backup", "verify", place), bytes.Equal(content, good)
		if (r.status == 0) != whole || r.status > 1 || strings.Contains(r.out, id+"/000001.zst") == whole {
			t.Errorf("whole %v: status %d\n%s%s", whole, r.status, r.out, r.err)
		}
	}
}

// refusedRestores are those that must leave everything as it is.
func refusedRestores(t *testing.T, p *program, place, keyring, occupied string) {
	t.Helper()
	other := filepath.Join(p.home, "other-keyring")
	if err := os.WriteFile(other, []byte(`{"format":1,"secret":"`+strings.Repeat("A", 43)+`=","log_seed":"`+strings.Repeat("A", 43)+`="}`), 0o600); err != nil {
		t.Fatal(err)
	}
	data := filepath.Join(p.home, "refused")
	for name, args := range map[string][]string{
		"no keyring":       {place, "--data", data, "--node-id", "dev"},
		"another keyring":  {place, "--data", data, "--node-id", "dev", "--keyring", other},
		"no node":          {place, "--data", data, "--keyring", keyring},
		"no directory":     {place, "--node-id", "dev", "--keyring", keyring},
		"one in use":       {place, "--data", occupied, "--node-id", "dev", "--keyring", keyring},
		"no such place":    {filepath.Join(p.home, "nowhere"), "--data", data, "--node-id", "dev", "--keyring", keyring},
		"no such kind":     {"ftp://x/y", "--data", data, "--node-id", "dev", "--keyring", keyring},
		"no such backup":   {place, "--id", "nothing", "--data", data, "--node-id", "dev", "--keyring", keyring},
		"a bucket, no key": {"s3://bucket", "--s3-endpoint", "http://127.0.0.1:9", "--data", data, "--node-id", "dev", "--keyring", keyring},
	} {
		if r := p.run("", append([]string{"backup", "restore"}, args...)...); r.status != 2 {
			t.Errorf("%s: status %d\n%s%s", name, r.status, r.out, r.err)
		}
		if _, err := os.Stat(data); !os.IsNotExist(err) {
			t.Errorf("%s: something is there: %v", name, err)
		}
	}
}
