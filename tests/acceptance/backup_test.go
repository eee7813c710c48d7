//go:build e2e

package acceptance_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/s3test"
)

// newRecoveryKey returns the setting with a new recipient, and the file with its identity.
func newRecoveryKey(t *testing.T) (setting, file string) {
	t.Helper()
	key, err := age.GenerateX25519Identity()
	noError(t, err)
	return "WEIR_KEYRING_RECOVERY=" + key.Recipient().String(), save(t, "recovery.key", key.String())
}

// backupHealth waits until a node reports these reasons.
func (r *rig) backupHealth(t *testing.T, i int, reasons string) (health map[string]any) {
	t.Helper()
	r.await(t, func() bool {
		_, health = r.ask(i, "GET", "/v1/admin/backups/health", "")
		return fmt.Sprint(health["reasons"]) == reasons
	}, func() string { return fmt.Sprint("the health is ", health, ", want ", reasons) })
	return health
}

func TestA7_04BackupHealth(t *testing.T) {
	startsNodes(t)
	place := t.TempDir()
	recovery, _ := newRecoveryKey(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: []string{
		"WEIR_BACKUP_TO=" + place, "WEIR_BACKUP_EVERY=2s", recovery,
	}})
	var first map[string]any
	for i := range 3 {
		if first = r.backupHealth(t, i, "[]"); first["ok"] != true || first["verified_at"] == nil {
			t.Fatalf("the health is %v", first)
		}
	}
	response, err := web.Get(r.Nodes()[0] + "/metrics")
	noError(t, err)
	defer func() { noError(t, response.Body.Close()) }()
	if page, _ := io.ReadAll(response.Body); !regexp.MustCompile(`\nbackup_last_success_timestamp_seconds [1-9]`).Match(page) {
		t.Error("the metrics lack the time of the backup")
	}

	// Files are damaged until one is found, because a new week begins a new chain.
	var health map[string]any
	r.await(t, func() bool {
		if _, health = r.ask(0, "GET", "/v1/admin/backups/health", ""); strings.Contains(fmt.Sprint(health["reasons"]), "verify_failed") {
			return true
		}
		if id, ok := health["last_backup"].(string); ok {
			noError(t, os.WriteFile(filepath.Join(place, id, "000001.zst"), []byte("damaged"), 0o600))
		}
		return false
	}, func() string { return fmt.Sprint("the damage is not reported: ", health) })
	if health["ok"] != false || !strings.Contains(fmt.Sprint(health["last_error"]), "000001.zst") {
		t.Errorf("the health is %v", health)
	}
	if again := r.backupHealth(t, 1, "[]"); again["verified_at"] == first["verified_at"] {
		t.Errorf("the health is good again without a verification: %v", again)
	}
}

// A person is erased, which rotates the keyring. Then all nodes are lost, and a backup from before the erasure is restored from a bucket.
func TestRestoreWithTheRecoveryKeyAlone(t *testing.T) {
	startsNodes(t)
	const place = "s3://" + s3test.Bucket + "/backups"
	s3 := s3test.Start(t)
	recovery, identity := newRecoveryKey(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: append(s3.Env(), "WEIR_BACKUP_TO="+place, recovery)})
	weir := func(token string, args ...string) (string, error) {
		c := r.Command(t.Context(), args...)
		c.Env = append(append(c.Env, s3.Env()...), "WEIR_TOKEN="+token)
		out, err := c.CombinedOutput()
		return strings.TrimSpace(string(out)), err
	}
	must := func(token string, args ...string) string {
		t.Helper()
		out, err := weir(token, args...)
		if err != nil {
			t.Fatalf("weir %v: %v\n%s", args, err, out)
		}
		return out
	}
	r.backupHealth(t, 0, "[]")
	kept := r.until(t, http.StatusCreated, 0, "POST", "/v1/objects", `{"type":"note","data":{"text":"kept"}}`)["id"]
	sam := r.until(t, http.StatusCreated, 0, "POST", "/v1/principals", `{"kind":"user","display_name":"Sam Planted"}`)["id"].(string)
	token := r.until(t, http.StatusCreated, 0, "POST", "/v1/principals/"+sam+"/keys", `{"name":"laptop"}`)["token"].(string)
	private := must(token, "object", "create", "--type", "note", "--data", `{"text":"private"}`, "-o", "name")
	older := must(r.Root, "backup", "create", place, "-o", "jsonpath=.id")

	erasure := fmt.Sprint("/v1/erasures/", must(r.Root, "erasure", "create", "--subject-id", sam, "--reason", "test", "--yes", "-o", "name"))
	reaches := func(status string) {
		t.Helper()
		var e map[string]any
		r.await(t, func() bool {
			_, e = r.ask(0, "GET", erasure, "")
			return e["status"] == status
		}, func() string { return fmt.Sprint("the erasure is ", e, ", want ", status) })
	}
	reaches("confirmed")
	r.await(t, func() bool { // the place has only the two files of the keyring without the old epoch
		current := r.storedKeyring(t, 0).Fingerprint()
		files, _ := filepath.Glob(filepath.Join(s3.Dir, "backups", "keyring-*")) // the pattern is valid
		content, _ := os.ReadFile(append(files, "")[0])                          // it may just have been replaced
		return len(files) == 2 && strings.Contains(string(content), current) && !strings.Contains(string(content), `"key"`)
	}, func() string { return "the place lacks the current keyring" })

	for i := range 3 {
		noError(t, r.Kill(i))
		noError(t, os.RemoveAll(filepath.Join(r.dir, r.Name(i))))
	}
	restore := []string{"backup", "restore", place, "--data", filepath.Join(r.dir, r.Name(0)), "--node-id", r.Name(0), "--id", older}
	for want, flags := range map[string][]string{"--identity": nil, "--yes": {"--new-keyring"}} {
		if out, err := weir("", append(restore, flags...)...); err == nil || !strings.Contains(out, want) {
			t.Fatalf("a restore with %v: %v\n%s", flags, err, out)
		}
	}
	expect(t, must("", "backup", "verify", place, "--identity", identity), "sampled versions opened", "can be restored")
	expect(t, must("", append(restore, "--identity", identity)...), "keys_from", "erasures")
	noError(t, r.Start(0))
	if got := r.until(t, http.StatusOK, 0, "GET", fmt.Sprint("/v1/objects/", kept), ""); !strings.Contains(fmt.Sprint(got), "kept") {
		t.Errorf("the other object is %v", got)
	}
	if out, err := weir(token, "object", "get", private, "--server", r.Nodes()[0]); err == nil || strings.Contains(out, "private") {
		t.Errorf("the erased person reads %s", out)
	}
	reaches("erased") // the next automatic rotation is due a day after the last
	r.until(t, http.StatusOK, 0, "POST", "/v1/cluster/resume", "{}")
	if got := r.until(t, http.StatusOK, 0, "GET", "/v1/principals/"+sam, ""); strings.Contains(fmt.Sprint(got), "Planted") {
		t.Errorf("the person is %v", got)
	}
	r.backupHealth(t, 0, "[]")
}
