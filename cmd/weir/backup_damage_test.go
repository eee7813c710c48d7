//go:build e2e

package main

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
)

// rotatedPlace is a place with manual backups from before and after a rotation of the keyring.
type rotatedPlace struct {
	*program
	path, note, token, wrapper string
	// backups are newest first.
	backups []backupSummary
}

func newRotatedPlace(t *testing.T) *rotatedPlace {
	t.Helper()
	key := filepath.Join(t.TempDir(), "wrap.key")
	noError(t, os.WriteFile(key, []byte(strings.Repeat("5e", 32)), 0o600))
	d := startDev(t, "--keyring-wrap", "file:"+key)
	admin := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	p := &rotatedPlace{program: newProgram(t), path: filepath.Join(admin.home, "backups"), token: d.token(t), wrapper: key}
	p.note = admin.field("id", "object", "create", "--type", "note", "--data", `{"text":"kept"}`)
	admin.ok("backup", "create", p.path)
	admin.ok("keyring", "rotate", "--without-backup-keys", "--yes")
	for tries := 0; admin.field("state", "keyring", "status") != keys.Idle; tries++ {
		if tries == 600 {
			t.Fatal("the rotation does not end")
		}
		sleep.For(t.Context(), 100*time.Millisecond)
	}
	admin.fails(0, "keep both", "backup", "create", p.path, "--incremental")
	var list op.Page[backupSummary]
	noError(t, json.Unmarshal([]byte(p.ok("backup", "list", p.path, "-o", "json")), &list))
	p.backups = list.Items
	slices.SortFunc(p.backups, func(a, b backupSummary) int { return int(b.Revision) - int(a.Revision) })
	if len(p.backups) != 3 {
		t.Fatalf("the backups are %+v", p.backups)
	}
	return p
}

// restore runs verify and restore with the same flags, which must agree. It returns the directory, or "" if they fail.
func (p *rotatedPlace) restore(t *testing.T, flags ...string) string {
	t.Helper()
	data := filepath.Join(t.TempDir(), "data")
	verified := p.run("", append([]string{"backup", "verify", p.path}, flags...)...)
	restored := p.run("", append([]string{"backup", "restore", p.path, "--data", data, "--node-id", "dev"}, flags...)...)
	if (verified.status == 0) != (restored.status == 0) || strings.Contains(verified.out, "can be restored") != (restored.status == 0) {
		t.Errorf("verify gives %+v, but restore gives %+v", verified, restored)
	}
	if restored.status != 0 {
		return ""
	}
	return data
}

func TestAPlaceSurvivesTheLossOfAnyOneFile(t *testing.T) {
	t.Parallel()
	p := newRotatedPlace(t)
	var files []string
	noError(t, filepath.WalkDir(p.path, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files = append(files, name)
		}
		return err
	}))
	for _, file := range files {
		intact, err := os.ReadFile(file)
		noError(t, err)
		flipped := slices.Clone(intact)
		flipped[len(flipped)/2] ^= 1
		noError(t, os.WriteFile(file, flipped, 0o600))
		p.checkIntactBackups(t, file)
		noError(t, os.Remove(file))
		p.checkIntactBackups(t, file)
		noError(t, os.WriteFile(file, intact, 0o600))
	}
}

// checkIntactBackups restores the oldest backup that does not need a file, since that needs the most other files.
func (p *rotatedPlace) checkIntactBackups(t *testing.T, file string) {
	t.Helper()
	for _, b := range slices.Backward(p.backups) {
		needs := strings.Contains(file, b.ID) || b.Base != "" && strings.Contains(file, b.Base)
		if needs && filepath.Base(file) != "index.zst" {
			continue
		}
		if data := p.restore(t, "--id", b.ID); data == "" {
			t.Errorf("without %s, %s cannot be restored", file, b.ID)
		}
		return
	}
	t.Errorf("all backups need %s", file)
}

func TestVerifyAndRestoreAgree(t *testing.T) {
	t.Parallel()
	p := newRotatedPlace(t)
	newest, oldest := p.backups[0], p.backups[2]

	// The keys of the oldest backup come from the incremental one.
	noError(t, os.WriteFile(filepath.Join(p.path, newest.ID, "000001.zst"), []byte("damaged"), 0o600))
	p.fails(1, "use --id "+p.backups[1].ID, "backup", "restore", p.path, "--data", t.TempDir(), "--node-id", "dev")
	restored := startDev(t, "--data", p.restore(t, "--id", oldest.ID), "--keyring-wrap", "file:"+p.wrapper)
	if got := newProgram(t, "WEIR_SERVER="+restored.URL, "WEIR_TOKEN="+p.token).ok("object", "get", p.note); !strings.Contains(got, "kept") {
		t.Errorf("the object is %s", got)
	}

	// A damaged manifest matters only if it may belong to the selected backup.
	noError(t, os.WriteFile(filepath.Join(p.path, newest.ID, "manifest.json"), []byte("damaged"), 0o600))
	if p.restore(t) != "" || p.restore(t, "--revision", fmt.Sprint(oldest.Revision)) == "" {
		t.Error("the damaged manifest selects the wrong backups")
	}
	p.fails(2, "no matching", "backup", "verify", p.path, "--at", "2000-01-01 12:00 UTC")
	p.fails(2, "no time zone", "backup", "verify", p.path, "--at", "2000-01-01 12:00")
	noError(t, os.RemoveAll(filepath.Join(p.path, newest.ID)))
	if got := p.field("backup", "backup", "restore", p.path, "--data", t.TempDir(), "--node-id", "dev", "--at", "0s"); got != p.backups[1].ID {
		t.Errorf("the newest backup up to now is %s", got)
	}

	noError(t, os.Remove(p.wrapper))
	if out := p.ok("backup", "verify", p.path); !strings.Contains(out, "not checked: ") || strings.Contains(out, "can be restored") {
		t.Errorf("without a key, the report is %s", out)
	}
	keyrings, err := filepath.Glob(filepath.Join(p.path, "keyring-*"))
	noError(t, err)
	for _, file := range keyrings {
		noError(t, os.Remove(file))
	}
	if p.restore(t) != "" {
		t.Error("the backup is restored without a keyring")
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
