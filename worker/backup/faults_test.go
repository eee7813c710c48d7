package backup_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/offline"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// tables lets a rotation rewrite the engine of a node.
type tables struct{ *badgerdb.DB }

func (t tables) Verify(ctx context.Context) error  { return t.Scrub(ctx, nil) }
func (t tables) Rewrite(ctx context.Context) error { return t.DB.Rewrite(ctx, nil) }

// newOnDisk returns a sealed node whose engine drops the earlier versions of volatile rows.
func newOnDisk(t *testing.T) *node {
	t.Helper()
	engine := must(badgerdb.Open(t.TempDir(), badgerdb.Options{}))
	t.Cleanup(func() {
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	})
	n := nodeOf(t, testkit.Over(t, engine), recipient)
	n.member.Files = tables{engine}
	n.Call(n.Admin(), "cluster.configure", in{"seal_content": true, "keyring_copied": true})
	return n
}

var errRefused = errors.New("refused by the place")

// faulty is a place that asks a function before each request.
type faulty struct {
	depot.Depot
	mu    sync.Mutex
	fault func(method, name string) error
}

func (n *node) faultyPlace() *faulty {
	f := &faulty{Depot: n.scheduler.Place}
	n.scheduler.Place = f
	return f
}

// refuse fails the requests with one method, and all others work.
func (f *faulty) refuse(refused string) {
	f.fault = func(method, _ string) error {
		if method == refused {
			return errRefused
		}
		return nil
	}
}

func (f *faulty) ask(method, name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fault == nil {
		return nil
	}
	return f.fault(method, name)
}

func (f *faulty) Put(ctx context.Context, name string, content []byte) error {
	if err := f.ask("put", name); err != nil {
		return err
	}
	return f.Depot.Put(ctx, name, content)
}

func (f *faulty) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := f.ask("get", name); err != nil {
		return nil, err
	}
	return f.Depot.Get(ctx, name)
}

func (f *faulty) Delete(ctx context.Context, name string) error {
	if err := f.ask("delete", name); err != nil {
		return err
	}
	return f.Depot.Delete(ctx, name)
}

func (n *node) verify(id string) *offline.Report {
	n.t.Helper()
	v := offline.Verification{Chain: must(depot.Find(n.t.Context(), n.scheduler.Place, id)), Dir: n.t.TempDir(), Keyrings: n.keyrings()}
	return must(v.Run(n.t.Context()))
}

func TestIncrementalBackupsSurviveARewrite(t *testing.T) {
	t.Parallel()
	n := newOnDisk(t)
	n.scheduler.Every = time.Hour
	n.pass(0)
	note := n.note("later")
	n.ok(n.member.Files.Rewrite(t.Context()))
	last := n.pass(time.Hour)
	if n.health().LastError != "" || n.kinds() != "Fi" {
		t.Fatalf("the backups are %s: %+v", n.kinds(), n.health())
	}
	restored, _ := n.mustRestore(last, nil)
	restored.shows("later", "object.get", in{"id": note})
}

func TestAFullBackupReplacesAnImpossibleIncrementalOne(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(n *node, base string){
		"missing file": func(n *node, base string) { n.ok(os.Remove(n.path(base, "000001.zst"))) },
		"unreadable file": func(n *node, base string) { // as in an archive tier
			n.faultyPlace().fault = func(method, name string) error {
				if method == "get" && name == path.Join(base, "000001.zst") {
					return errRefused
				}
				return nil
			}
		},
		"pruned trail": func(n *node, _ string) {
			for range 300 {
				n.note("filler")
			}
			n.Clock.Advance(2 * day)
			n.pruneTrail()
			n.ok(n.member.Files.Rewrite(n.t.Context()))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newOnDisk(t)
			prepare(n, n.pass(0))
			n.pass(day)
			if !strings.Contains(n.health().LastError, "is a full one") || n.kinds() != "FF" {
				t.Errorf("the backups are %s: %+v", n.kinds(), n.health())
			}
		})
	}
}

// pruneTrail removes the first tile of the audit trail.
func (n *node) pruneTrail() {
	n.t.Helper()
	const last = 256
	n.Call(n.Admin(), "audit.set_retention", in{"prune_after_days": 1})
	n.ok(n.signer.Sign(n.t.Context()))
	var export bytes.Buffer
	n.ok(archive.Export(n.t.Context(), n.scheduler.Self, 1, last, &export, nil))
	head := must(chain.Export{To: last}.Verify(&export)).Head
	must(audit.Prune.Call(n.t.Context(), n.Admin(), audit.PruneInput{To: last, Head: head}))
}

func (n *node) files(pattern string) []string {
	var names []string
	n.ok(fs.WalkDir(os.DirFS(n.path()), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && strings.Contains(name, pattern) {
			names = append(names, name)
		}
		return err
	}))
	return names
}

func TestAFullBackupReplacesADamagedChunk(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	note := n.note("kept")
	n.attach(note)
	first := n.pass(0)
	n.damage(n.files("chunks/")[0])
	file := must(blob.List.Call(t.Context(), n.Admin(), blob.ListInput{ID: urn.ID(note.(string))})).Items[0].ID
	if r := n.verify(first); r.Valid || fmt.Sprint(r.Chunks.LostFiles) != fmt.Sprint([]urn.ID{file}) {
		t.Errorf("the report is %+v with %+v", r, r.Chunks)
	}
	n.pass(7 * day)
	if r := n.verify(first); !r.Valid || n.health().LastError != "" || n.kinds() != "FF" {
		t.Errorf("the backups are %s, and the report is %+v", n.kinds(), r)
	}
}

func TestALostChunkIsNamedAndStopsNoBackup(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	note := n.note("kept")
	n.attach(note)
	file := must(blob.List.Call(t.Context(), n.Admin(), blob.ListInput{ID: urn.ID(note.(string))})).Items[0].ID
	part := read(n, func(v state.View) *blob.Part { p, _ := state.First(blob.PartsAfter(v, 0)); return p })
	id := blobfs.ChunkID{Part: blobfs.PartID(part.ID)}
	chunk := must(n.Config.Chunks.Get(t.Context(), id))
	n.ok(n.Config.Chunks.Delete(t.Context(), blobfs.Part{ID: id.Part, Size: part.Size}))
	n.pass(0)
	n.pass(day)
	n.rotate(func() {})
	n.pass(day)
	if h := n.health(backups.ChunksMissing); !strings.Contains(h.LastError, string(file)) || n.kinds() != "FiFFi" {
		t.Errorf("the backups are %s: %+v", n.kinds(), h)
	}
	n.ok(n.Config.Chunks.Put(t.Context(), id, chunk))
	n.pass(day)
	n.health()
}

// Older backups need the keys in a newer one after a rotation, so no single backup may have them alone.
func TestOlderBackupsSurviveTheLossOfAnyNewerOne(t *testing.T) {
	size.Long(t)
	t.Parallel()
	n := newSealed(t)
	kept, purged := n.note("kept"), n.note("purged")
	older := n.pass(0)
	n.purge(purged)
	n.rotate(func() {})
	n.pass(day)
	if r := n.verify(older); !r.Valid || r.Unopened != nil || r.KeysFrom == "" || r.Opened != 1 {
		t.Errorf("the older backup: %+v", r)
	}
	for _, l := range must(depot.List(t.Context(), n.scheduler.Place)) {
		if l.ID == older {
			continue
		}
		n.damage(l.ID, "000001.zst")
		restored, _ := n.mustRestore(older, nil)
		restored.shows("kept", "object.get", in{"id": kept})
		restored.erased(purged)
		n.damage(l.ID, "000001.zst") // the same bit again
	}
	if files := n.files("keyring-"); len(files) != 2 {
		t.Errorf("the keyrings are %v", files)
	}
}

func TestALeftoverOfACrashGoesWithItsKeyring(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	n.pass(0)
	name := n.files("keyring-")[0]
	leftover := n.path(fmt.Sprintf(".%.50s.123.tmp", name))
	n.ok(os.WriteFile(leftover, must(os.ReadFile(n.path(name))), 0o600))
	n.rotate(func() {})
	if left := must(filepath.Glob(n.path(".*"))); len(left) > 0 {
		t.Errorf("the place has %v", left)
	}
}

func TestADamagedChunkThatCannotBeDeletedStopsNoBackup(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	n.attach(n.note("first"))
	first := n.pass(0)
	n.damage(n.files("chunks/")[0])
	n.faultyPlace().refuse("delete")
	n.attach(n.note("second"))
	if n.pass(7*day) == first || len(n.files("chunks/")) != 2 || n.kinds() != "FF" {
		t.Errorf("the place has the backups %s and the chunks %v", n.kinds(), n.files("chunks/"))
	}
	if h := n.health(backups.ChunksMissing); !strings.Contains(h.LastError, "cannot delete them") {
		t.Errorf("the health is %+v", h)
	}
}

// unreachable is a store of chunks that fails while down is set.
type unreachable struct {
	blobfs.Store
	down bool
}

func (u *unreachable) Get(ctx context.Context, id blobfs.ChunkID) ([]byte, error) {
	if u.down {
		return nil, errors.New("no answer")
	}
	return u.Store.Get(ctx, id)
}

func TestAnUnreachableChunkIsNotLost(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	chunks := &unreachable{Store: s.Config.Chunks, down: true}
	s.Config.Chunks = chunks
	n := nodeOf(t, s, recipient)
	n.attach(n.note("kept"))
	if n.pass(0) != "" {
		t.Error("the backup counts although a repetition can complete it")
	}
	chunks.down = false
	n.pass(time.Minute)
	n.health()
}

func TestOnlyOneAttemptFollowsDamageAtOnce(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	n.damage(n.pass(0), "000001.zst")
	n.Clock.Advance(day)
	must(n.scheduler.Step(t.Context()))
	n.ok(errors.Join(os.RemoveAll(n.path()), os.WriteFile(n.path(), nil, 0o600)))
	n.pass(0) // comes to rest
	if s := read(n, backups.Load); s.Failures != 2 {
		t.Errorf("%d attempts have failed", s.Failures)
	}
}

func TestADamagedIndexIsAWarning(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	id := n.pass(0)
	n.damage(id, "index.zst")
	if r := n.verify(id); !r.Valid || len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "index.zst") {
		t.Errorf("the report is %+v", r)
	}
}
