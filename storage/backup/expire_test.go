package backup_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/storage/memdb"
)

// place is a depot whose backups have chosen days, clusters and parts.
type place struct {
	backup.Folder
	t      *testing.T
	engine *memdb.DB
	node   *node
}

func newPlace(t *testing.T) *place {
	t.Helper()
	return &place{backup.Folder{Path: t.TempDir()}, t, memdb.New(), new(node).add(4, 2)}
}

func (p *place) ok(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func day(n int) time.Time { return time.Date(2026, 1, n, 0, 0, 0, 0, time.UTC) }

func (p *place) add(cluster string, on int, base *backup.Manifest, parts ...int) *backup.Manifest {
	p.t.Helper()
	h := backup.Header{ClusterID: cluster, Incarnation: 1, Revision: p.engine.Published() + 1}
	p.ok(p.engine.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: h.Revision, Writes: []storage.Write{{Key: []byte("\x01key"), Value: []byte{1}}}}}}))
	if base != nil {
		h.Since = base.Revision
	}
	var stream bytes.Buffer
	var listed []blobfs.Part
	for _, i := range parts {
		listed = append(listed, p.node.parts[i])
	}
	p.ok(backup.WriteParts(&stream, slices.Values(listed)))
	p.ok(backup.Write(p.t.Context(), &stream, p.engine, &h))
	c := backup.Creation{Depot: p, Base: base, Now: func() time.Time { return day(on) }, Chunks: p.node.open, Scheduled: true}
	m, err := c.Run(p.t.Context(), &stream)
	p.ok(err)
	return m
}

// expire runs the expiry of cluster a for backups before day 10, and checks which folders and parts remain.
func (p *place) expire(keep *backup.Manifest, folders []*backup.Manifest, parts ...int) {
	p.t.Helper()
	_, err := backup.Expiry{Depot: p, ClusterID: "a", Before: day(10), Keep: func(m *backup.Manifest) bool { return keep != nil && m.ID == keep.ID }}.Run(p.t.Context())
	p.ok(err)
	all, err := backup.List(p.t.Context(), p)
	p.ok(err)
	if !slices.EqualFunc(all, folders, func(l backup.Listed, m *backup.Manifest) bool { return l.ID == m.ID }) {
		p.t.Errorf("%d folders remain, want %d: %v", len(all), len(folders), all)
	}
	for i, part := range p.node.parts {
		absent := 0
		p.ok(backup.ReadChunks(p.t.Context(), p, backup.ChunksOf(slices.Values([]blobfs.Part{part})), func(blobfs.ChunkID, []byte) error { return nil }, func(blobfs.ChunkID, *backup.Damage) { absent++ }))
		if want := slices.Contains(parts, i); want && absent != 0 || !want && absent != part.Chunks() {
			p.t.Errorf("part %d lacks %d chunks; should it remain: %t", i, absent, want)
		}
	}
}

func TestExpiryKeepsWhatIsNeeded(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	old := p.add("a", 1, nil, 0, 1)
	p.add("a", 2, old, 0, 1, 2)
	other, good, base := p.add("b", 3, nil, 1), p.add("a", 4, nil), p.add("a", 5, nil, 2)
	middle := p.add("a", 6, base, 2)
	young := p.add("a", 11, middle, 3)
	p.ok(p.Put(t.Context(), "notes.txt", nil))
	p.expire(good, []*backup.Manifest{other, good, base, middle, young}, 1, 2, 3)
	_, err := p.Size(t.Context(), "notes.txt")
	p.ok(err)
}

func TestExpiryLeavesWhatIsNotItsOwn(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	annotated, own, foreign, unknown := p.add("a", 1, nil), p.add("a", 2, nil, 0), p.add("b", 3, nil, 1), p.add("a", 4, nil)
	p.ok(p.Put(t.Context(), annotated.ID+"/notes.txt", nil))
	for _, m := range []*backup.Manifest{own, foreign, unknown} { // as after an interruption
		p.ok(p.Delete(t.Context(), m.ID+"/"+backup.ManifestName))
	}
	p.ok(p.Delete(t.Context(), unknown.ID+"/index.zst"))
	p.expire(nil, []*backup.Manifest{annotated, foreign, unknown}, 1)
	if _, err := backup.Load(t.Context(), p, annotated.ID); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the expired backup has a manifest: %v", err)
	}
}

// A backup of an earlier release has no index, and a damaged index is worth no more.
func TestExpiryWaitsWhileChunksAreUnknown(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	old, young := p.add("a", 1, nil, 0, 1), p.add("a", 11, nil, 1)
	name := filepath.Join(p.Path, young.ID, "index.zst")
	index, err := os.ReadFile(name)
	p.ok(err)
	changed := bytes.Clone(index)
	changed[len(changed)/2] ^= 1
	p.ok(os.WriteFile(name, changed, 0o600))
	p.expire(nil, []*backup.Manifest{old, young}, 0, 1)
	p.ok(os.Remove(name))
	p.expire(nil, []*backup.Manifest{old, young}, 0, 1)
	p.ok(os.WriteFile(name, index, 0o600))
	p.expire(nil, []*backup.Manifest{young}, 1)
}

// FuzzIndexAndKeyring feeds the decoders of an index in the place, and of the keyring before a stream.
func FuzzIndexAndKeyring(f *testing.F) {
	f.Add([]byte("weir-keyring\n" + `{"cluster_id":"../a","file":"AA=="}` + "\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		p := newPlace(t)
		p.ok(p.Put(t.Context(), "20260101T000000Z-r1-000000/index.zst", data))
		p.expire(nil, []*backup.Manifest{{ID: "20260101T000000Z-r1-000000"}})
		c := backup.Creation{Depot: p, Now: time.Now, Scheduled: true}
		if _, err := c.Run(t.Context(), bytes.NewReader(append(data, small(t)...))); err == nil && c.Keyring != nil {
			_, err = backup.ReadKeyring(t.Context(), p, backup.KeyringFile{KeyringName: c.Keyring.KeyringName})
			p.ok(err)
		}
	})
}
