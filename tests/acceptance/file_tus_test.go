//go:build e2e

package acceptance_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"flag"
	"fmt"
	"io"
	"log"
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
	"testing"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback"
)

var tusMiB = flag.Int64("tus-mib", 165, "size of the upload whose node is killed; at least 160, so that a part is complete")

const partSize = 64 * chunkSize

// tusScript begins or continues an upload with tuspy. It prints the path of the upload and the offset at which it starts.
const tusScript = `
import os, sys, urllib.parse
from tusclient.client import TusClient
node, upload, path, parent, step = sys.argv[1:]
client = TusClient(node + "/v1/uploads", headers={"Authorization": "Bearer " + os.environ["WEIR_TOKEN"]})
uploader = client.uploader(path, url=upload and node + upload, chunk_size=int(step), metadata={"object_id": parent, "key": os.path.basename(path)})
uploader.set_url(uploader.url or uploader.create_url())
print(urllib.parse.urlparse(uploader.url).path, uploader.offset, flush=True)
uploader.upload()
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
	req, _ := http.NewRequestWithContext(t.Context(), "GET", f.Nodes()[node]+"/v1/objects/"+f.parent+"/files/file", nil) // the URL is valid
	req.Header.Set("Authorization", "Bearer "+f.Root)
	resp, err := streaming.Do(req)
	noError(t, err)
	defer func() { _ = resp.Body.Close() }()
	sum := sha256.New()
	n, err := io.Copy(sum, resp.Body)
	if stated := resp.Header.Get("Repr-Digest"); !bytes.Equal(sum.Sum(nil), f.digest) || !strings.Contains(stated, base64.StdEncoding.EncodeToString(f.digest)) {
		t.Errorf("%s returns the status %d and %d bytes with the digest %s: %v", f.Name(node), resp.StatusCode, n, stated, err)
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
	target, _ := url.Parse(r.Nodes()[victim]) // the URL is valid
	proxy := httptest.NewServer(&httputil.ReverseProxy{Transport: streaming.Transport, Rewrite: func(p *httputil.ProxyRequest) {
		if p.SetURL(target); p.In.Method == http.MethodPatch {
			p.Out.Body = io.NopCloser(io.MultiReader(io.LimitReader(p.In.Body, cut), rest))
		}
	}, ErrorLog: log.New(io.Discard, "", 0)})
	defer proxy.Close()
	defer func() { _ = stalled.Close() }()
	first, printed := f.command(t, proxy.URL, "", size), new(bytes.Buffer)
	first.Stdout = printed
	noError(t, first.Start())
	r.await(t, func() bool { return int64(len(nemesis.Chunks(r.Means().Data(victim)))) == cut/chunkSize }, func() string { return "the chunks did not arrive" })
	noError(t, r.Kill(victim))
	_ = stalled.Close()
	if first.Wait() == nil {
		t.Fatal("the upload succeeded without its node")
	}

	other, upload := (victim+1)%3, strings.Fields(printed.String())[0]
	r.until(t, 200, other, "GET", upload, "") // after the election
	r.until(t, 404, other, "GET", "/v1/objects/"+f.parent+"/files/file", "")
	out, err := f.command(t, r.Nodes()[other], upload, size).CombinedOutput()
	if want := fmt.Sprintln(upload, cut/partSize*partSize); err != nil || string(out) != want {
		t.Fatalf("tuspy prints %s, want %s: %v", out, want, err)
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
