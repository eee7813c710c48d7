//go:build e2e

package acceptance_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback"
)

var tusMiB = flag.Int64("tus-mib", 165, "size of the upload whose node is killed; at least 160, so that a part is complete")

const partSize = 64 * chunkSize

// tusScript begins or continues an upload with tuspy, also after an election. Each attempt prints the path of the upload and its offset.
const tusScript = `
import os, sys, time, urllib.parse
from tusclient.client import TusClient
from tusclient.exceptions import TusCommunicationError
node, upload, path, parent, step = sys.argv[1:]
client = TusClient(node + "/v1/uploads", headers={"Authorization": "Bearer " + os.environ["WEIR_TOKEN"]})
for left in reversed(range(30)):
    try:
        uploader = client.uploader(path, url=upload and node + upload, chunk_size=int(step), metadata={"object_id": parent, "key": os.path.basename(path)})
        uploader.set_url(uploader.url or uploader.create_url())
        upload = urllib.parse.urlparse(uploader.url).path
        print(upload, uploader.offset, flush=True)
        uploader.upload()
        break
    except TusCommunicationError as e:
        if not left or e.status_code not in (None, 408, 502, 503, 504):
            raise
        time.sleep(1)
`

// streaming does not keep the bodies of responses, as web does.
var streaming = loopback.NewClient(nil)

// tusFile is a file on disk that tuspy uploads.
type tusFile struct {
	*rig
	path, parent string
	digest       []byte
}

func newTusFile(t *testing.T, r *rig, size int64) *tusFile {
	t.Helper()
	f := &tusFile{rig: r, path: filepath.Join(t.TempDir(), "file"), parent: r.until(t, 201, 0, "POST", "/v1/objects", memo)["id"].(string)}
	out, err := os.Create(f.path)
	noError(t, err)
	sum := sha256.New()
	_, err = io.CopyN(io.MultiWriter(out, sum), rand.NewChaCha8([32]byte{}), size)
	noError(t, err)
	noError(t, out.Close())
	f.digest = sum.Sum(nil)
	return f
}

// command returns tuspy, which sends requests of at most step bytes. upload is empty for a new one.
func (f *tusFile) command(t *testing.T, node, upload string, step int64) *exec.Cmd {
	t.Helper()
	c := exec.CommandContext(t.Context(), built.Python(t), "-c", tusScript, node, upload, f.path, f.parent, strconv.FormatInt(step, 10))
	c.Env = []string{"WEIR_TOKEN=" + f.Root}
	return c
}

// check downloads the file from a node.
func (f *tusFile) check(t *testing.T, node int) {
	t.Helper()
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, f.Nodes()[node]+"/v1/objects/"+f.parent+"/files/file", nil) // the URL is valid
	req.Header.Set("Authorization", "Bearer "+f.Root)
	sum := sha256.New()
	var resp *http.Response
	var err error
	f.await(t, func() bool { // an election can refuse or interrupt it
		if resp, err = streaming.Do(req); err != nil {
			return false
		}
		defer func() { _ = resp.Body.Close() }()
		sum.Reset()
		_, err = io.Copy(sum, resp.Body)
		return err == nil && resp.StatusCode < http.StatusServiceUnavailable
	}, func() string { return fmt.Sprint(resp, err) })
	if stated := resp.Header.Get("Repr-Digest"); !bytes.Equal(sum.Sum(nil), f.digest) || !strings.Contains(stated, base64.StdEncoding.EncodeToString(f.digest)) {
		t.Errorf("%s returns the status %d and other bytes with the digest %s", f.Name(node), resp.StatusCode, stated)
	}
}

func TestTusUploadContinuesOnAnotherNode(t *testing.T) {
	startsNodes(t)
	built.Python(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: steadyNodes})
	size := *tusMiB * chunkSize
	f, victim, cut := newTusFile(t, r, size), r.leader(t), size*4/10

	// The file is one request, of which a proxy passes on 40 %.
	rest, stalled := io.Pipe()
	var path atomic.Value
	target, _ := url.Parse(r.Nodes()[victim]) // the URL is valid
	proxy := httptest.NewServer(&httputil.ReverseProxy{Transport: streaming.Transport, Rewrite: func(p *httputil.ProxyRequest) {
		p.SetURL(target)
		if p.In.Method == http.MethodPatch {
			path.Store(p.In.URL.Path)
			p.Out.Body = io.NopCloser(io.MultiReader(io.LimitReader(p.In.Body, cut-(size-p.In.ContentLength)), rest))
		}
	}, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)})
	defer proxy.Close()
	defer func() { _ = stalled.Close() }()
	first := f.command(t, proxy.URL, "", size)
	noError(t, first.Start())
	defer func() { _, _ = first.Process.Kill(), first.Wait() }() // it has failed, or is still trying
	r.await(t, func() bool { return int64(len(nemesis.Chunks(r.Means().Data(victim)))) >= cut/chunkSize }, func() string { return "the chunks did not arrive" })
	other, upload := (victim+1)%3, path.Load().(string)
	offset := func() int64 { return int64(r.until(t, 200, other, "GET", upload, "")["offset"].(float64)) }
	r.await(t, func() bool { return offset() >= cut-partSize }, func() string { return fmt.Sprint("the offset is ", offset()) })
	noError(t, errors.Join(r.Kill(victim), first.Process.Kill()))

	kept := offset()
	r.until(t, 404, other, "GET", "/v1/objects/"+f.parent+"/files/file", "")
	out, err := f.command(t, r.Nodes()[other], upload, size).CombinedOutput()
	if want := fmt.Sprintln(upload, kept); err != nil || kept < cut-partSize || !strings.HasPrefix(string(out), want) {
		t.Fatalf("after %d bytes tuspy prints %s, want %s: %v", cut, out, want, err)
	}
	f.check(t, (victim+2)%3)

	noError(t, r.Start(victim))
	r.until(t, 200, victim, "GET", upload, "")
	f = newTusFile(t, r, 10_500)
	if out, err := f.command(t, r.Nodes()[other], "", 1000).CombinedOutput(); err != nil {
		t.Fatalf("requests of 1,000 bytes: %v\n%s", err, out)
	}
	f.check(t, victim)
}
