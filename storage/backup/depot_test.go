package backup_test

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/memdb"
)

// keep makes a backup of an engine, incremental if a base is given.
func keep(t *testing.T, d backup.Depot, e storage.Engine, base *backup.Manifest) *backup.Manifest {
	t.Helper()
	h := backup.Header{ClusterID: "c", Incarnation: 1, Revision: e.Published()}
	if base != nil {
		h.Since = base.Revision
	}
	c := backup.Creation{Depot: d, Base: base, FileSize: 1000, Now: time.Now}
	m, err := c.Run(t.Context(), stream(t, e, h))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// restore reads a backup to its end.
func restore(ctx context.Context, d backup.Depot, id string) ([]storage.Version, error) {
	chain, err := backup.Find(ctx, d, id)
	if err != nil {
		return nil, err
	}
	found, err := chain.Check(ctx, nil)
	if err != nil {
		return nil, err
	}
	if len(found) > 0 {
		return nil, found[0]
	}
	r, err := chain.Open(ctx, nil)
	if err != nil {
		return nil, err
	}
	all, err := versions(r)
	if err != nil {
		return nil, err
	}
	return all, r.Finish()
}

// two creates a depot with a full and an incremental backup.
func two(t *testing.T) (d backup.Folder, e *memdb.DB, ids []string) {
	t.Helper()
	d, e = backup.Folder{Path: filepath.Join(t.TempDir(), "depot")}, memdb.New()
	draw := rand.New(rand.NewPCG(7, 0)).IntN
	change(t, e, draw, 60)
	base := keep(t, d, e, nil)
	change(t, e, draw, 30)
	return d, e, []string{base.ID, keep(t, d, e, base).ID}
}

func TestBackupsAreWhatWasThere(t *testing.T) {
	d, e, ids := two(t)
	for i, id := range ids {
		m, err := backup.Load(t.Context(), d, id)
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 && (len(m.Files) < 2 || m.Incremental()) || i == 1 && !m.Incremental() {
			t.Errorf("%s has %d files, incremental %v", id, len(m.Files), m.Incremental())
		}
	}
	got, err := restore(t.Context(), d, ids[1])
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(dump(t, e, e.Published()), got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("what is restored differs:\n%s", diff)
	}
	all, err := backup.List(t.Context(), d)
	if err != nil || len(all) != 2 {
		t.Fatalf("%d are listed: %v", len(all), err)
	}
	if newest := backup.Newest(all, nil); newest.ID != ids[1] {
		t.Errorf("the newest is %s", newest.ID)
	}
	all[0].Manifest.ClusterID = "d"
	if newest := backup.Newest(all, nil); newest != nil {
		t.Errorf("the newest of two clusters is %s", newest.ID)
	}
}

// A cluster that was recovered from a node without the newest entries reaches the revision of
// a backup a second time, with another state. Incremental backups must detect this.
func TestIncrementsGoOnFromTheStateOfTheirBase(t *testing.T) {
	d, e := backup.Folder{Path: filepath.Join(t.TempDir(), "depot")}, memdb.New()
	change(t, e, rand.New(rand.NewPCG(7, 0)).IntN, 5)
	create := func(base *backup.Manifest, h backup.Header) (*backup.Manifest, error) {
		h.ClusterID, h.Incarnation, h.Revision = "c", 1, e.Published()
		c := backup.Creation{Depot: d, Base: base, Now: time.Now}
		return c.Run(t.Context(), stream(t, e, h))
	}
	base, err := create(nil, backup.Header{Head: "aa"})
	if err != nil {
		t.Fatal(err)
	}
	change(t, e, rand.New(rand.NewPCG(8, 0)).IntN, 5)
	if m, err := create(base, backup.Header{Since: base.Revision, SinceHead: "bb", Head: "cc"}); err == nil || !strings.Contains(err.Error(), "make a full backup") {
		t.Errorf("an increment of another past is made: %v, %v", m, err)
	}
	if m, err := create(base, backup.Header{Since: base.Revision, SinceHead: "aa", Head: "dd"}); err != nil {
		t.Errorf("an increment is refused: %v, %v", m, err)
	}
}

func TestBrokenOffBackupsAreNone(t *testing.T) {
	d, e, ids := two(t)
	b := stream(t, e, backup.Header{ClusterID: "c", Incarnation: 1, Revision: e.Published()}).Bytes()
	c := backup.Creation{Depot: d, FileSize: 500, Now: time.Now}
	if _, err := c.Run(t.Context(), iotest.OneByteReader(bytes.NewReader(b[:len(b)-1]))); !errors.Is(err, backup.ErrFormat) {
		t.Errorf("a stream that breaks off is kept: %v", err)
	}
	all, err := backup.List(t.Context(), d)
	if err != nil || len(all) != 3 || all[2].Manifest != nil && all[1].Manifest != nil && all[0].Manifest != nil {
		t.Errorf("%+v is listed: %v", all, err)
	}
	for _, id := range ids {
		if _, err := restore(t.Context(), d, id); err != nil {
			t.Errorf("%s: %v", id, err)
		}
	}
	for _, row := range []struct {
		name string
		base *backup.Manifest
		h    backup.Header
	}{
		{"of another cluster", &backup.Manifest{Header: backup.Header{ClusterID: "x", Incarnation: 1, Revision: 3}}, backup.Header{ClusterID: "c", Incarnation: 1, Revision: 9, Since: 3}},
		{"of another incarnation", &backup.Manifest{Header: backup.Header{ClusterID: "c", Incarnation: 1, Revision: 3}}, backup.Header{ClusterID: "c", Incarnation: 2, Revision: 9, Since: 3}},
		{"of another revision", &backup.Manifest{Header: backup.Header{ClusterID: "c", Incarnation: 1, Revision: 3}}, backup.Header{ClusterID: "c", Incarnation: 1, Revision: 9, Since: 4}},
		{"none", nil, backup.Header{ClusterID: "c", Incarnation: 1, Revision: 9, Since: 4}},
	} {
		c := backup.Creation{Depot: d, Base: row.base, Now: time.Now}
		if _, err := c.Run(t.Context(), stream(t, e, row.h)); err == nil {
			t.Errorf("changes are put on a base that is %s", row.name)
		}
	}
}

func TestTwoFilesOfOneNameAreRefused(t *testing.T) {
	d := backup.Folder{Path: t.TempDir()}
	if err := d.Put(t.Context(), "a/b", []byte("first")); err != nil {
		t.Fatal(err)
	}
	if err := d.Put(t.Context(), "a/b", []byte("second")); err == nil {
		t.Error("a file was written over")
	}
	if b, err := os.ReadFile(filepath.Join(d.Path, "a", "b")); err != nil || string(b) != "first" {
		t.Errorf("%q %v", b, err)
	}
}

// If any byte of any file is changed, the error contains the file, and no wrong data is
// restored.
func TestDamageIsNamed(t *testing.T) {
	d, e, ids := two(t)
	want := dump(t, e, e.Published())
	var files []string
	err := filepath.WalkDir(d.Path, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, path)
		}
		return err
	})
	if err != nil || len(files) < 6 {
		t.Fatalf("%d files: %v", len(files), err)
	}
	draw := rand.New(rand.NewPCG(3, 0))
	named := func(t *testing.T, path, how string) {
		t.Helper()
		got, err := restore(t.Context(), d, ids[1])
		var damage *backup.Damage
		if !errors.As(err, &damage) {
			t.Fatalf("%s %s: %v, and restored is what was there: %v", path, how, err, cmp.Equal(want, got, cmpopts.EquateEmpty()))
		}
		if name, err := filepath.Rel(d.Path, path); err != nil || damage.File != filepath.ToSlash(name) {
			t.Fatalf("%s %s: blamed is %s", path, how, damage)
		}
	}
	for _, path := range files {
		good, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		write := func(b []byte) {
			t.Helper()
			if err := os.WriteFile(path, b, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for range 150 {
			bad := bytes.Clone(good)
			bad[draw.IntN(len(bad))] ^= 1 << draw.IntN(8)
			write(bad)
			named(t, path, "with a flipped bit")
		}
		write(good[:draw.IntN(len(good))])
		named(t, path, "cut off")
		write(append(bytes.Clone(good), 'x'))
		named(t, path, "with more behind it")
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		named(t, path, "removed")
		write(good)
	}
	// The undamaged manifest of another backup is rejected too.
	manifests := slices.DeleteFunc(slices.Clone(files), func(p string) bool { return !strings.HasSuffix(p, backup.ManifestName) })
	good, err := os.ReadFile(manifests[1])
	if err != nil {
		t.Fatal(err)
	}
	other, err := os.ReadFile(manifests[0])
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(manifests[1], other, 0o600); err != nil {
		t.Fatal(err)
	}
	named(t, manifests[1], "replaced by the manifest of another")
	if err := os.WriteFile(manifests[1], good, 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := restore(t.Context(), d, ids[1]); err != nil || !cmp.Equal(want, got, cmpopts.EquateEmpty()) {
		t.Errorf("after all that the backup is not what it was: %v", err)
	}
}

// Each way to break a chain is named by the check of its newest backup and by the list.
func TestBrokenChains(t *testing.T) {
	t.Parallel()
	cut := func(file string) error { return os.Truncate(file, 5) }
	for name, row := range map[string]struct {
		backup       int
		file, reason string
		damage       func(string) error
	}{
		"base removed":      {0, backup.ManifestName, "is missing", func(file string) error { return os.RemoveAll(filepath.Dir(file)) }},
		"base manifest cut": {0, backup.ManifestName, "is not a backup manifest", cut},
		"base file removed": {0, "000002.zst", "is missing", os.Remove},
		"base file cut":     {0, "000001.zst", "has 5 of the", cut},
		"base file longer":  {0, "000001.zst", "is larger", func(file string) error { return os.Truncate(file, 1<<20) }},
		"own file cut":      {1, "000001.zst", "has 5 of the", cut},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, e, ids := two(t)
			intact := keep(t, d, e, nil).ID
			if err := row.damage(filepath.Join(d.Path, ids[row.backup], row.file)); err != nil {
				t.Fatal(err)
			}
			want := ids[row.backup] + "/" + row.file + " " + row.reason
			chain, err := backup.Find(t.Context(), d, ids[1])
			if err == nil {
				err = chain.CheckSizes(t.Context())
			}
			if err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("got %v, want %s", err, want)
			}
			all, err := backup.List(t.Context(), d)
			if err != nil {
				t.Fatal(err)
			}
			broken, err := backup.Broken(t.Context(), d, all)
			if err != nil || broken[ids[1]] == nil || !strings.HasPrefix(broken[ids[1]].Error(), want) || broken[intact] != nil {
				t.Errorf("listed as broken: %v, %v", broken, err)
			}
		})
	}
}
