package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/trust"
)

func TestRestoreNeedsEmptyDirectory(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"lost+found", "files/lost+found", "files/0a"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := BeginRestore(dir, "a"); !errors.Is(err, ErrOccupied) {
		t.Errorf("a state goes beside the chunks of another: %v", err)
	}
	if err := os.Remove(filepath.Join(dir, "files", "0a")); err != nil {
		t.Fatal(err)
	}
	h, err := BeginRestore(dir, "a")
	if err != nil {
		t.Fatal(err)
	}
	// Until it is complete, nothing may start there, nor be restored.
	if _, err := Open(dir, "a"); !errors.Is(err, errHalfRestored) {
		t.Errorf("a node starts on half a state: %v", err)
	}
	if _, err := BeginRestore(dir, "a"); !errors.Is(err, errHalfRestored) {
		t.Errorf("a second state goes into the directory: %v", err)
	}
	if err := os.Mkdir(h.EngineDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := h.Complete("c/2", 7, []byte("keys")); err != nil {
		t.Fatal(err)
	}
	if !trust.HasStrictKeys(dir) {
		t.Error("the directory is complete without the mark for strict cluster keys")
	}
	d, err := Open(dir, "a")
	if err != nil || d.Cluster != "c/2" || d.Server != h.server || d.Forming {
		t.Errorf("the directory is of %+v: %v", d, err)
	}
	if _, err := BeginRestore(dir, "a"); !errors.Is(err, ErrOccupied) {
		t.Errorf("a state goes into a directory in use: %v", err)
	}
	c := raft.DecodeConfiguration(h.Configuration())
	if len(c.Servers) != 1 || c.Servers[0].ID != h.server || c.Servers[0].Suffrage != raft.Voter {
		t.Errorf("the members are %+v", c.Servers)
	}
}
