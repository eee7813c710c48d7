//go:build e2e

package main

import (
	"path/filepath"
	"testing"
)

// The keyring of a development node has no wrapper, so it cannot be beside the backups of its sealed content.
func TestSealedBackupWithoutItsKeyring(t *testing.T) {
	t.Parallel()
	d := startDev(t)
	admin := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	place := filepath.Join(admin.home, "backups")
	admin.fails(0, "cannot be read without its keyring", "backup", "create", place)
	if stored, err := filepath.Glob(filepath.Join(place, "keyring*")); len(stored) > 0 || err != nil {
		t.Errorf("the place has %v: %v", stored, err)
	}
	restore := []string{"backup", "restore", place, "--data", filepath.Join(admin.home, "restored"), "--node-id", "dev"}
	admin.fails(2, "--keyring", restore...)
	admin.fails(2, "loses the content of all objects", append(restore, "--new-keyring")...)
	admin.fails(0, "loses the content of all objects", append(restore, "--new-keyring", "--yes")...)
}
