package bucket_test

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"io"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/loopback"
)

// serverModule is an S3-compatible service for the tests. It is built on demand, so that it is
// not a dependency of Weir.
const serverModule = "github.com/versity/versitygw/cmd/versitygw@v1.8.0"

var (
	install = flag.Bool("s3", false, "install "+serverModule+" and run the tests against it; takes minutes the first time")
	binary  = flag.String("s3-server", "", "run the tests against this binary of it instead")
)

const (
	user   = "tester"
	secret = "not a secret of anybody"
)

// serve starts the service for a test.
func serve(t *testing.T) (endpoint, dir string) {
	t.Helper()
	server := *binary
	if server == "" {
		if !*install {
			t.Skip("without -s3 there is no service to talk to")
		}
		bin := t.TempDir()
		c := exec.CommandContext(t.Context(), "go", "install", serverModule)
		c.Env = append(os.Environ(), "GOBIN="+bin, "GOFLAGS=-mod=mod")
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		server = filepath.Join(bin, "versitygw")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	ctx, stop := context.WithCancel(context.Background())
	c := exec.CommandContext(ctx, server, "--access", user, "--secret", secret, "--port", addr, "posix", "--sidecar", t.TempDir(), dir)
	var logs bytes.Buffer
	c.Stdout, c.Stderr = &logs, &logs
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stop()
		_ = c.Wait() // it is killed
		if t.Failed() {
			t.Log(logs.String())
		}
	})
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for range 600 {
		if answer, err := loopback.Client.Get("http://" + addr + "/"); err == nil {
			if err := answer.Body.Close(); err != nil {
				t.Fatal(err)
			}
			return "http://" + addr, dir
		}
		<-tick.C // there is nothing else to hear it by
	}
	t.Fatalf("the service does not answer:\n%s", logs.String())
	return "", ""
}

func open(t *testing.T, endpoint, place string) *bucket.Bucket {
	t.Helper()
	t.Setenv("WEIR_S3_ACCESS_KEY_ID", user)
	t.Setenv("WEIR_S3_SECRET_ACCESS_KEY", secret)
	b, err := bucket.Open(place, bucket.Options{Endpoint: endpoint, Region: "us-east-1"}.WithEnvironment())
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Backups in a bucket work like backups in a folder.
func TestBackupsInABucket(t *testing.T) {
	endpoint, dir := serve(t)
	if err := os.Mkdir(filepath.Join(dir, "weir"), 0o700); err != nil { // the service has a folder for each bucket
		t.Fatal(err)
	}
	ctx := t.Context()
	b := open(t, endpoint, "weir/some/prefix")
	if all, err := backup.List(ctx, b); err != nil || len(all) != 0 {
		t.Fatalf("%d backups in an empty bucket: %v", len(all), err)
	}
	e := memdb.New()
	random := rand.NewChaCha8([32]byte{})
	fill := func(n int) {
		for range n {
			value := make([]byte, 4096)
			_, _ = random.Read(value) // never fails
			r := e.Published() + 1
			w := storage.Write{Key: key.New(key.Registry).Uint64(r), Value: value}
			if err := e.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: r, Writes: []storage.Write{w}}}}); err != nil {
				t.Fatal(err)
			}
		}
	}
	keep := func(base *backup.Manifest) *backup.Manifest {
		h := backup.Header{ClusterID: "c", Incarnation: 1, Revision: e.Published()}
		if base != nil {
			h.Since = base.Revision
		}
		var stream bytes.Buffer
		if err := backup.Write(ctx, &stream, e, &h); err != nil {
			t.Fatal(err)
		}
		m, err := (&backup.Creation{Depot: b, Base: base, FileSize: 1 << 20, Now: time.Now}).Run(ctx, &stream)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	fill(1000)
	whole := keep(nil)
	fill(100)
	last := keep(whole)
	all, err := backup.List(ctx, b)
	if err != nil || len(all) != 2 || len(whole.Files) < 4 {
		t.Fatalf("%d backups, the first of %d files: %v", len(all), len(whole.Files), err)
	}
	chain, err := backup.Find(ctx, b, last.ID)
	if err != nil {
		t.Fatal(err)
	}
	if found, err := chain.Check(ctx, nil); err != nil || len(found) > 0 {
		t.Fatalf("damage %v: %v", found, err)
	}
	r, err := chain.Open(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	for err == nil {
		_, err = r.Next()
	}
	if !errors.Is(err, io.EOF) || r.Finish() != nil {
		t.Errorf("%v, then %v", err, r.Finish())
	}
	// Damage in the bucket is reported with the file.
	file := filepath.Join(dir, "weir", "some", "prefix", whole.ID, whole.Files[1].Name)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if found, err := chain.Check(ctx, nil); err != nil || len(found) != 1 || found[0].File != whole.ID+"/"+whole.Files[1].Name {
		t.Errorf("damage %v: %v", found, err)
	}
}

func TestNothingInABucketIsWrittenOver(t *testing.T) {
	endpoint, dir := serve(t)
	if err := os.Mkdir(filepath.Join(dir, "weir"), 0o700); err != nil {
		t.Fatal(err)
	}
	b := open(t, endpoint, "weir")
	if err := b.Put(t.Context(), "a/b", []byte("first")); err != nil {
		t.Fatal(err)
	}
	if err := b.Put(t.Context(), "a/b", []byte("second")); err == nil {
		t.Error("a file was written over")
	}
	in, err := b.Get(t.Context(), "a/b")
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(in)
	if err = errors.Join(err, in.Close()); err != nil || string(got) != "first" {
		t.Errorf("%q %v", got, err)
	}
	if _, err := b.Get(t.Context(), "a/c"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("what is not there: %v", err)
	}
	if _, err := open(t, endpoint, "nowhere").List(t.Context()); err == nil {
		t.Error("a bucket that is not there is listed")
	}
}

func TestOpenRefuses(t *testing.T) {
	t.Setenv("WEIR_S3_ACCESS_KEY_ID", user)
	t.Setenv("WEIR_S3_SECRET_ACCESS_KEY", secret)
	for name, row := range map[string]struct {
		place string
		o     bucket.Options
		taken bool
	}{
		"no bucket":                  {"", bucket.Options{Endpoint: "http://127.0.0.1:9"}, false},
		"an endpoint without scheme": {"b", bucket.Options{Endpoint: "s3.example.com"}, false},
		"a key in the endpoint":      {"b", bucket.Options{Endpoint: "https://k:s@s3.example.com"}, false},
		"plain, elsewhere":           {"b", bucket.Options{Endpoint: "http://s3.example.com"}, false},
		"plain, as is allowed":       {"b", bucket.Options{Endpoint: "http://s3.localhost:9", AllowPlain: true}, true},
		"plain, here":                {"b/p", bucket.Options{Endpoint: "http://127.0.0.1:9"}, true},
	} {
		if _, err := bucket.Open(row.place, row.o.WithEnvironment()); (err == nil) != row.taken {
			t.Errorf("%s: %v", name, err)
		}
	}
}
