//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/tests/skip"
)

// crowdedDisk mounts a disk of 100 GiB that counts as 85 % full for uploads. It uses up inodes, since bytes would take memory.
func crowdedDisk(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "nr_inodes=2000,size=100G"); err != nil {
		skip.Unsupported(t, "the right to mount small disks", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	for i := range 1700 {
		if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// putOnCrowdedDisk starts weir dev with a value of --min-free-share, which may be empty, and uploads a file.
func putOnCrowdedDisk(t *testing.T, share string) result {
	t.Helper()
	data := filepath.Join(crowdedDisk(t), "data")
	address := freeAddresses(t, 1)[0]
	p := newProgram(t, "WEIR_MIN_FREE_SHARE="+share)
	node := p.start("dev", address, "dev", "--data", data, "--listen", address)
	token, err := os.ReadFile(filepath.Join(data, "root.key"))
	if err != nil {
		t.Fatal(err)
	}
	p.env = []string{"WEIR_SERVER=" + node.URL, "WEIR_TOKEN=" + strings.TrimSpace(string(token))}
	id := p.field("id", "object", "create", "--type", "note", "--data", "{}")
	return p.run("hello", "file", "put", id, "-", "--key", "a.txt")
}

func TestDevKeepsOnlyAFixedReserve(t *testing.T) {
	t.Parallel()
	if r := putOnCrowdedDisk(t, ""); r.status != 0 {
		t.Errorf("with its defaults: status %d: %s", r.status, r.err)
	}
	if r := putOnCrowdedDisk(t, "0.1"); r.status == 0 || !strings.Contains(r.err, "--min-free-share") {
		t.Errorf("with the default of weir serve: status %d: %s", r.status, r.err)
	}
}
