package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/system"
)

// The three steps end the use of lines that earlier versions took for keys, without a
// moment in which nodes use a key that others do not accept.
func TestFormerKeysAreRotated(t *testing.T) {
	t.Parallel()
	key := strings.Repeat("k", 40)
	for _, row := range []struct{ name, file, used string }{
		{"comment", "# the key of the production cluster\n" + key, key},
		{"byte-order mark", "\uFEFF" + key, "\uFEFF" + key},
		{"quotes", `"` + key + `"`, `"` + key + `"`},
		{"word that begins with #", "#" + key, "#" + key},
		{"only a comment", "# the key of the production cluster", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "cluster.key")
			if err := os.WriteFile(file, []byte(row.file), 0o640); err != nil {
				t.Fatal(err)
			}
			group := fileGroup(t, file)
			// node is one that reads the file, and has run with an earlier version.
			node := func() (n system.Node, first string) {
				text, err := os.ReadFile(file)
				if err != nil {
					t.Fatal(err)
				}
				keys, _, err := trust.ReadKeys(text, true)
				if err != nil {
					t.Fatal(err)
				}
				identity, err := trust.FromKeys("n1", keys)
				if err != nil {
					t.Fatal(err)
				}
				n.ID = "n1"
				n.UsesKey, n.AcceptsKeys = identity.Fingerprints()
				return n, string(keys.Secrets()[0])
			}
			for _, step := range []string{stepAdd, stepUse, stepDrop} {
				before, first := node()
				err := changeKeys(file, step, []system.Node{before})
				if row.used == "" {
					if err == nil || !strings.Contains(err.Error(), "stop all nodes") {
						t.Errorf("%s: %v", step, err)
					}
					return
				}
				after, next := node()
				if err != nil || step == stepAdd && (first != row.used || next != first) || step == stepUse && next == first || step == stepDrop && len(after.AcceptsKeys) != 1 {
					t.Fatalf("%s: %v; the node uses %q, then %q", step, err, first, next)
				}
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if keys, err := trust.ParseKeys(text); err != nil || len(keys.Secrets()) != 1 || strings.Contains(string(text), key) {
				t.Errorf("the file has %d keys, %v", len(keys.Secrets()), err)
			}
			if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o640 || info.Sys().(*syscall.Stat_t).Gid != group {
				t.Errorf("nodes that read the file through its group lost access: %v, %v", info, err)
			}
		})
	}
}

// fileGroup gives a file another group than new files get, where the test may do that,
// and returns it.
func fileGroup(t *testing.T, file string) uint32 {
	t.Helper()
	groups, err := os.Getgroups()
	if err != nil {
		t.Fatal(err)
	}
	if os.Getuid() == 0 {
		groups = append(groups, 12345)
	}
	for _, group := range slices.Backward(groups) {
		if group != os.Getgid() && os.Chown(file, -1, group) == nil {
			return uint32(group)
		}
	}
	return uint32(os.Getgid())
}
