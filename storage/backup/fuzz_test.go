package backup_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"testing"
	"time"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/memdb"
)

// depot stores backups in memory.
type depot map[string][]byte

func (d depot) Put(_ context.Context, name string, content []byte) error {
	d[name] = bytes.Clone(content)
	return nil
}

func (d depot) Get(_ context.Context, name string) (io.ReadCloser, error) {
	if content, ok := d[name]; ok {
		return io.NopCloser(bytes.NewReader(content)), nil
	}
	return nil, fs.ErrNotExist
}

func (d depot) Size(_ context.Context, name string) (int64, error) { return int64(len(d[name])), nil }

func (d depot) Walk(context.Context, string, func(string)) error { return nil }

func (d depot) List(context.Context) ([]string, error) { return nil, nil }
func (d depot) String() string                         { return "memory" }

func (d depot) Delete(context.Context, string) error { return nil }

var _ backup.Depot = depot{}

// small returns the stream of an engine with two versions.
func small(tb testing.TB) []byte {
	tb.Helper()
	engine := memdb.New()
	for revision := uint64(1); revision < 3; revision++ {
		err := engine.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: revision, Writes: []storage.Write{{Key: []byte("\x01key"), Value: []byte{byte(revision)}}}}}})
		if err != nil {
			tb.Fatal(err)
		}
	}
	var b bytes.Buffer
	if err := backup.Write(tb.Context(), &b, engine, &backup.Header{ClusterID: "c", Revision: 2, Incarnation: 1}); err != nil {
		tb.Fatal(err)
	}
	return b.Bytes()
}

// FuzzStream reads streams. If one is accepted, changing any byte must be detected.
func FuzzStream(f *testing.F) {
	good := small(f)
	f.Add(good, 0, byte(0))
	f.Add(good, len(good)/2, byte(1))
	f.Add(good[:len(good)-1], 0, byte(0))
	f.Add([]byte{}, 0, byte(0))
	f.Fuzz(func(t *testing.T, stream []byte, at int, flip byte) {
		drain := func(b []byte) error {
			r, err := backup.NewReader(bytes.NewReader(b))
			if err != nil {
				return err
			}
			return r.Drain()
		}
		err := drain(stream)
		if err != nil {
			if !errors.Is(err, backup.ErrFormat) {
				t.Fatal(err)
			}
			return
		}
		changed := bytes.Clone(stream)
		changed[int(uint(at)%uint(len(changed)))] ^= flip
		if flip != 0 && drain(changed) == nil {
			t.Errorf("byte %d of %q was changed by %#x, and nothing is wrong", at, stream, flip)
		}
	})
}

// FuzzManifest loads manifests. If one is accepted, it must have the requested id, and
// changing any byte must be detected.
func FuzzManifest(f *testing.F) {
	d := depot{}
	made, err := (&backup.Creation{Depot: d, FileSize: 1000, Now: time.Now}).Run(f.Context(), bytes.NewReader(small(f)))
	if err != nil {
		f.Fatal(err)
	}
	good := d[path.Join(made.ID, backup.ManifestName)]
	f.Add(good, 0, byte(0))
	f.Add(good, 100, byte(2))
	f.Add(bytes.ReplaceAll(good, []byte("\n"), []byte("\r\n")), 0, byte(0))
	f.Add([]byte(`{"format":1,"id":"a","digest":""}`), 0, byte(0))
	f.Fuzz(func(t *testing.T, text []byte, at int, flip byte) {
		load := func(text []byte) (*backup.Manifest, error) {
			return backup.Load(t.Context(), depot{path.Join(made.ID, backup.ManifestName): text}, made.ID)
		}
		m, err := load(text)
		if err != nil {
			if damage := (*backup.Damage)(nil); !errors.As(err, &damage) {
				t.Fatal(err)
			}
			return
		}
		if m.ID != made.ID {
			t.Errorf("%q is the manifest of %s", text, m.ID)
		}
		changed := bytes.Clone(text)
		changed[int(uint(at)%uint(len(changed)))] ^= flip
		if flip != 0 {
			if _, err := load(changed); err == nil {
				t.Errorf("byte %d of %q was changed by %#x, and nothing is wrong", at, text, flip)
			}
		}
	})
}
