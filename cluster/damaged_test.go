package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/damage"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/integrity"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/tests/size"
)

// onDisk makes the nodes store their states on disk.
func (w *testCluster) onDisk() {
	w.disk = func(dir string) (storage.Engine, error) {
		db, err := badgerdb.Open(dir, badgerdb.Options{MemTableSize: 4 << 20})
		if err != nil {
			return nil, err // not db, which would be no nil interface
		}
		return db, nil
	}
}

// flipIn changes a bit in the middle of the newest file that matches a pattern.
func flipIn(t *testing.T, pattern string) {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("files of %s: %v, %v", pattern, files, err)
	}
	path := files[len(files)-1]
	b, err := os.ReadFile(path)
	if err == nil {
		b[len(b)/2] ^= 0x04
		err = os.WriteFile(path, b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A node that finds damage reports it, and reports the same at the next start without reading
// the data.
func TestDamageIsNotedAndRefused(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		name, file, says string
		part             damage.Part
	}{
		{"a table", datadir.EngineDir + "/gen-*/*.sst", ".sst: ", damage.State},
		{"the list of tables", datadir.EngineDir + "/gen-*/MANIFEST", "MANIFEST: ", damage.State},
		{"the pointer", datadir.EngineDir + "/CURRENT", "CURRENT: ", damage.State},
		{"who the server is", datadir.ServerFile, datadir.ServerFile + ": ", damage.Server},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			w := newTestCluster(t)
			w.onDisk()
			w.form("a")
			r := w.nodes["a"]
			for i := range 100 {
				r.write(t, fmt.Sprint("k", i), "v")
			}
			w.stop(r)
			flipIn(t, filepath.Join(r.dir, row.file))
			w.seeds = nil
			_, first := w.tryStart("a", r.dir, r.engine, 0, quick)
			if !fault.Is(first, fault.DataDamaged) || !strings.Contains(first.Error(), row.says) {
				t.Fatalf("start: %v, want one that says %q", first, row.says)
			}
			note, err := damage.Read(r.dir)
			if err != nil || note == nil || note.Part != row.part || time.Since(note.At) > time.Hour {
				t.Fatalf("note %+v, %v", note, err)
			}
			if err := os.RemoveAll(filepath.Join(r.dir, datadir.EngineDir)); err != nil {
				t.Fatal(err)
			}
			_, again := w.tryStart("a", r.dir, r.engine, 0, quick)
			if !fault.Is(again, fault.DataDamaged) || again.Error() != note.Fault().Error() {
				t.Errorf("second start: %v, want %v", again, note.Fault())
			}
		})
	}
}

// Damage that only a read finds stops the node as well.
func TestDamageFoundByAReadStopsTheNode(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.onDisk()
	w.form("a")
	r := w.nodes["a"]
	r.write(t, "k", strings.Repeat("value ", 1000))
	if err := r.Node.engine.Flush(); err != nil {
		t.Fatal(err)
	}
	tables, err := filepath.Glob(filepath.Join(r.dir, datadir.EngineDir, "gen-*", "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatal(tables, err)
	}
	for _, path := range tables {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if at := bytes.Index(b, []byte("value value")); at > 0 {
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := f.WriteAt([]byte{'V'}, int64(at)); err != nil {
				t.Fatal(err)
			}
			if err := f.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if got, err := r.machine.Get("k"); err == nil {
		t.Fatalf("the read answers %.20q", got)
	}
	select {
	case err := <-r.fatal:
		if !fault.Is(err, fault.DataDamaged) || !strings.Contains(err.Error(), "value of key") {
			t.Errorf("the node stops with %v", err)
		}
	case <-time.After(30 * time.Second):
		t.Fatal("the node goes on")
	}
	if note, err := damage.Read(r.dir); err != nil || note == nil || note.Index == 0 {
		t.Errorf("note %+v, %v", note, err)
	}
}

func TestNoteOfDamage(t *testing.T) {
	if n := damage.Of(os.ErrNotExist, 1); n != nil {
		t.Errorf("an error that tells of no damage gives %+v", n)
	}
	n := damage.Of(fmt.Errorf("read: %w", &storage.Corruption{Where: raftlog.FileName + ", entry 7", What: "w"}), 5, raftlog.FileName)
	if n == nil || n.Part != damage.Server || n.Index != 5 {
		t.Errorf("damage to the log gives %+v", n)
	}
	n = damage.Of(&damage.Divergence{Where: "a range", What: "differs"}, 5)
	if n == nil || !n.Diverged || n.Part != damage.State {
		t.Errorf("a divergence gives %+v", n)
	}
	dir := t.TempDir()
	if err := os.WriteFile(damage.Path(dir), []byte(`{"part":`), 0o600); err != nil {
		t.Fatal(err)
	}
	if n, err := damage.Read(dir); err != nil || n == nil {
		t.Errorf("half a note is %+v, %v: the node would start", n, err)
	}
}

// damagedCluster returns three nodes whose logs were cut. One of them is stopped.
func damagedCluster(t *testing.T) (w *testCluster, stopped *testNode) {
	t.Helper()
	return damagedClusterOf(t, raftlog.Kind(*logStore))
}

func damagedClusterOf(t *testing.T, kind raftlog.Kind) (w *testCluster, stopped *testNode) {
	t.Helper()
	w = newTestCluster(t)
	w.logStore = kind
	w.onDisk()
	w.form("a", "b", "c")
	for i := range 200 {
		w.leader().write(t, fmt.Sprint("k", i%10), fmt.Sprint(i))
	}
	w.settle()
	for _, r := range w.nodes {
		eventually(t, "the log is cut", func() bool {
			if err := errors.Join(r.Node.engine.Flush(), r.group.Raft.Snapshot().Error()); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
				t.Fatal(err)
			}
			first, err := r.raftLog.FirstIndex()
			return err == nil && first > 1
		})
	}
	stopped = w.follower()
	w.stop(stopped)
	return w, stopped
}

func TestHealKeepsServerWithIntactLog(t *testing.T) {
	t.Parallel()
	w, r := damagedCluster(t)
	was := r.server()
	if _, err := integrity.Heal(r.dir, nil, false); !errors.Is(err, damage.ErrWhole) {
		t.Errorf("heal without damage: %v", err)
	}
	flipIn(t, filepath.Join(r.dir, datadir.EngineDir, "gen-*", "*.sst"))
	if _, err := w.tryStart(r.name, r.dir, r.engine, 0, quick); !fault.Is(err, fault.DataDamaged) {
		t.Fatalf("start: %v", err)
	}
	h, err := integrity.Heal(r.dir, nil, false)
	if err != nil || !h.Again || h.Node != r.name {
		t.Fatalf("heal: %+v, %v", h, err)
	}
	if tables, err := filepath.Glob(filepath.Join(h.Aside, datadir.EngineDir, "gen-*", "*.sst")); err != nil || len(tables) == 0 {
		t.Errorf("the evidence is gone: %v, %v", tables, err)
	}
	again := w.startIn(r.name, r.dir, r.engine, 0, quick)
	again.awaitReady()
	if got := again.read(t, "k9"); got != "199" {
		t.Errorf("the healed node reads %q", got)
	}
	if again.server() != was {
		t.Errorf("it comes back as %s, and was %s", again.server(), was)
	}
	if s := again.Status(); s.Copied != 1 {
		t.Errorf("%d states were copied", s.Copied)
	}
	again.write(t, "k9", "healed")
	if err := w.leader().consistency.Compare(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	eventually(t, "its state is found equal", func() bool { at, _ := again.consistency.Compared(); return !at.IsZero() })
}

// A crash while files are set aside keeps the note, and Heal can continue.
func TestHealContinuesAfterCrash(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	note, err := damage.Of(&storage.Corruption{Where: datadir.ServerFile, What: "w"}, 0, datadir.ServerFile).Encode()
	if err != nil {
		t.Fatal(err)
	}
	writeFiles(t, dir, map[string]string{damage.FileName: string(note)}) // all else was moved
	if h, err := integrity.Heal(dir, nil, false); err != nil || h.Again {
		t.Errorf("heal: %+v, %v", h, err)
	}
	if note, err := damage.Read(dir); err != nil || note != nil {
		t.Errorf("note %+v, %v", note, err)
	}
	if _, err := integrity.Heal(dir, nil, true); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("healing what is no data directory: %v", err)
	}
}

// The vote of the healed node is needed to elect a leader, so it must not wait for one.
func TestHealedNodeElects(t *testing.T) {
	t.Parallel()
	w, r := damagedCluster(t)
	if _, err := integrity.Heal(r.dir, nil, true); err != nil {
		t.Fatal(err)
	}

	// The remaining node has no quorum, and may step down before stop returns.
	w.stop(w.follower())
	for _, last := range w.nodes {
		eventually(t, "one of three does not lead", func() bool { return !last.Status().Leading })
	}

	again := w.startIn(r.name, r.dir, r.engine, 0, quick)
	again.awaitReady()
	if got := again.read(t, "k9"); got != "199" {
		t.Errorf("the healed node reads %q", got)
	}
}

func TestHealReplacesServerWithDamagedLog(t *testing.T) {
	size.Long(t)
	t.Parallel()
	for _, harm := range []struct {
		name string
		kind raftlog.Kind
		file string
		do   func(t *testing.T, path string)
	}{
		{"a page is damaged", raftlog.Bolt, raftlog.FileName, damagePage},
		{"it is missing", raftlog.Bolt, raftlog.FileName, remove},
		{"a page of the votes is damaged", raftlog.WAL, raftlog.DirName + "/" + raftlog.FileName, damagePage},
		{"the votes are missing", raftlog.WAL, raftlog.DirName + "/" + raftlog.FileName, remove},
		{"entries are missing", raftlog.WAL, raftlog.DirName + "/*.wal", remove},
	} {
		t.Run(harm.name, func(t *testing.T) {
			t.Parallel()
			w, r := damagedClusterOf(t, harm.kind)
			was := r.server()
			found, err := filepath.Glob(filepath.Join(r.dir, harm.file))
			if err != nil || len(found) == 0 {
				t.Fatal(found, err)
			}
			for _, path := range found {
				harm.do(t, path)
			}
			if _, err := w.tryStart(r.name, r.dir, r.engine, 0, quick); !fault.Is(err, fault.DataDamaged) || !strings.Contains(err.Error(), ": raft.") {
				t.Fatalf("start: %v", err)
			}
			h, err := integrity.Heal(r.dir, nil, false)
			if err != nil || h.Again {
				t.Fatalf("heal: %+v, %v", h, err)
			}
			again := w.startIn(r.name, r.dir, r.engine, 0, quick)
			if again.server() == was {
				t.Error("it comes back under an id whose votes are forgotten")
			}
			if err := w.leader().remove(t.Context(), r.name); err != nil {
				t.Fatal(err)
			}
			again.awaitReady()
			if got := again.read(t, "k9"); got != "199" {
				t.Errorf("the healed node reads %q", got)
			}
		})
	}
}

func damagePage(t *testing.T, path string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err == nil {
		b[0x40] ^= 1 // within a meta page
		err = os.WriteFile(path, b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

// server returns the server id of a node.
func (r *testNode) server() string { return string(r.Node.dir.Server) }
