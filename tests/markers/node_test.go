//go:build e2e

package markers_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// The node has no identity provider and no partner, so it gets only the calls of records.txt.
func TestOnlyListedTextsSurviveInTheFilesOfANode(t *testing.T) {
	binary, err := built.Weir(t.TempDir())
	noError(t, err)
	dir := t.TempDir()
	node, err := nemesis.Launch(t.Context(), nemesis.Options{Binary: binary, Dir: dir, Nodes: 1, Env: []string{"WEIR_OUTBOUND_ALLOW=127.0.0.1/32"}})
	noError(t, err)
	t.Cleanup(func() { noError(t, node.Close()) })
	clients := map[string]op.Runner{}
	s := newScript(t, node.Root, func(token string) op.Runner {
		if clients[token] == nil {
			c, err := weirclient.New(node.Nodes(), token)
			noError(t, err)
			t.Cleanup(c.Close)
			clients[token] = c
		}
		return clients[token]
	})
	s.do("root", "cluster.configure", doc{"seal_content": true, "keyring_copied": true})
	s.fake = func(string) { s.awaitConstraint() } // the only such line in these files
	s.play("keys.txt")
	s.play("records.txt")
	files, rows := findings{}, findings{}
	s.searchFiles(files, dir)
	s.expectAtLeast(files, 100, "the files")
	s.searchNewBackup(rows, node)
	s.expectAtLeast(rows, 100, "the rows of a backup")

	id := s.erase()
	s.await(id, erasure.Erased)
	s.do("root", "keyring.rotate", doc{"without_backup_keys": true})
	s.await(id, erasure.Confirmed)
	found := findings{}
	s.searchFiles(found, dir)
	s.searchNewBackup(found, node)
	s.expectOnlyRemaining(found)
}

func (s *script) await(id any, status string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	for tick := time.Tick(100 * time.Millisecond); ; <-tick {
		e := s.do("root", "erasure.get", doc{"id": id})
		if e["status"] == status {
			return
		}
		if ctx.Err() != nil {
			s.t.Fatalf("the erasure is not %s: %v", status, e)
		}
	}
}

// awaitConstraint waits until the leader has built the unique constraint of the type card.
func (s *script) awaitConstraint() {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	for tick := time.Tick(50 * time.Millisecond); ; <-tick {
		c := s.do("root", "unique.list", doc{"type": "card"})["items"].([]any)[0].(map[string]any)
		if c["status"] == "active" {
			return
		}
		if ctx.Err() != nil {
			s.t.Fatalf("the constraint is not active: %v", c)
		}
	}
}

// searchFiles searches the files below a folder, which include the node's log. The engine stores markers unchanged.
func (s *script) searchFiles(found findings, dir string) {
	s.t.Helper()
	noError(s.t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			var content []byte
			content, err = os.ReadFile(path)
			s.search(found, path[len(dir):], content)
		}
		if errors.Is(err, fs.ErrNotExist) { // a running node deletes files
			return nil
		}
		return err
	}))
}

// searchNewBackup creates a backup, and searches its files and the rows in the compressed ones.
func (s *script) searchNewBackup(found findings, node *nemesis.Processes) {
	s.t.Helper()
	place := s.t.TempDir()
	noError(s.t, node.Backup(s.t.Context(), place))
	s.searchFiles(found, place)
	listed, err := backup.List(s.t.Context(), backup.Folder{Path: place})
	noError(s.t, err)
	chain, err := backup.Find(s.t.Context(), backup.Folder{Path: place}, listed[0].ID)
	noError(s.t, err)
	source, err := chain.Open(s.t.Context(), nil)
	noError(s.t, err)
	s.searchBackup(found, source, func([]byte) []byte { return nil })
}
