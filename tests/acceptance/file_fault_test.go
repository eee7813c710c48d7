//go:build e2e

package acceptance_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/skip"
)

const (
	keptChunks = 66
	chunkDisk  = 512 << 20
	// chunkFloor is twice the free space at which a node with chunkDisk refuses writes. It is high, so that the disk fills quickly.
	chunkFloor = 2 * chunkDisk * 3 / 10
)

// steadyNodes are settings with which a busy disk does not move the leadership, and no scrub begins by itself.
var steadyNodes = []string{"WEIR_SLOW_SYNC=1m", "WEIR_SCRUB_EVERY=0"}

// chunkRig is a cluster with one file of two parts, whose nodes and chunks are harmed.
type chunkRig struct {
	*rig
	mounted bool
	// files is the path of the files of an object. content has the bytes of its file "kept", and chunks the names of their chunks.
	files   string
	content []byte
	chunks  []string
}

func TestLocalFilesSurviveFaults(t *testing.T) {
	startsNodes(t)
	o := nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: steadyNodes}
	if os.Geteuid() == 0 {
		o.Disk, o.Env = chunkDisk, append([]string{"WEIR_MIN_FREE_SHARE=0.3"}, o.Env...)
	}
	r := &chunkRig{rig: newRig(t, o), mounted: o.Disk > 0, content: noise((keptChunks-1)*chunkSize + 1)}
	r.files = "/v1/objects/" + r.until(t, 201, 0, "POST", "/v1/objects", memo)["id"].(string) + "/files/"
	r.upload(t, 0, "kept", r.content)
	r.healthy(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"emptied folder", r.emptied},
		{"flipped byte", r.flipped},
		{"flipped byte on all nodes", r.flippedEverywhere},
		{"nearly full disk", r.nearlyFull},
		{"rotated keyring", r.rotated},
		{"killed during uploads", r.killed},
		{"replaced node", r.replaced},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

func (r *chunkRig) data(i int) string {
	if r.mounted {
		return filepath.Join(r.Means().Data(i), "node")
	}
	return r.Means().Data(i)
}

// stored returns the paths of a node's chunks, below its data directory.
func (r *chunkRig) stored(i int) []string {
	found := nemesis.Chunks(r.data(i))
	for n := range found {
		found[n] = strings.TrimPrefix(found[n], r.data(i))
	}
	return found
}

// transfer calls a node about a file.
func (r *chunkRig) transfer(i int, method, key string, body io.Reader, more ...string) answer {
	return r.call(i, method, r.files+key, body, more...)
}

// call returns the status 0 if the response is missing or breaks off.
func (r *chunkRig) call(i int, method, path string, body io.Reader, more ...string) answer {
	a := answer{method: method, path: path}
	req, _ := http.NewRequest(method, r.Nodes()[i]+a.path, body) // the URL is valid
	req.Header.Set("Authorization", "Bearer "+r.Root)
	for pair := range slices.Chunk(more, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	resp, err := web.Do(req)
	if err != nil {
		return a
	}
	defer func() { _ = resp.Body.Close() }()
	if a.body, err = io.ReadAll(resp.Body); err == nil {
		a.status, a.header = resp.StatusCode, resp.Header
	}
	return a
}

// isTransient reports whether an election or a timeout can cause an answer. A busy machine has both.
func isTransient(t *testing.T, a answer) bool {
	t.Helper()
	return slices.Contains([]int{0, 408, 503, 504}, a.status) && a.code(t) != "data-damaged"
}

// expect repeats a call while it fails transiently, and checks its status and code.
func (r *chunkRig) expect(t *testing.T, status int, code string, call func() answer) (a answer) {
	t.Helper()
	r.await(t, func() bool { a = call(); return a.status == status && a.code(t) == code || !isTransient(t, a) }, func() string { return fmt.Sprint(a) })
	a.is(t, status, code)
	return a
}

// get returns a call that downloads a file from an offset on, or all of it.
func (r *chunkRig) get(i int, key string, offset int) func() answer {
	if offset == 0 {
		return func() answer { return r.transfer(i, "GET", key, nil) }
	}
	return func() answer { return r.transfer(i, "GET", key, nil, "Range", fmt.Sprintf("bytes=%d-", offset)) }
}

// upload creates a file with one version. A failed attempt can leave unreferenced chunks.
func (r *chunkRig) upload(t *testing.T, i int, key string, content []byte) {
	t.Helper()
	r.expect(t, http.StatusCreated, "", func() answer {
		return r.transfer(i, "PUT", key, bytes.NewReader(content), "Idempotency-Key", "the-upload-of-the-file-"+key)
	})
}

// download checks the bytes of a file from an offset on.
func (r *chunkRig) download(t *testing.T, i int, key string, offset int, content []byte) {
	t.Helper()
	status := http.StatusOK
	if offset > 0 {
		status = http.StatusPartialContent
	}
	if a := r.expect(t, status, "", r.get(i, key, offset)); !bytes.Equal(a.body, content[offset:]) {
		t.Fatalf("%s returns %d other bytes for %s", r.Name(i), len(a.body), key)
	}
}

// readable checks a range across chunks and parts on a node.
func (r *chunkRig) readable(t *testing.T, i int) {
	t.Helper()
	r.download(t, i, "kept", 63*chunkSize-5, r.content)
}

// healthy waits until the status reports three nodes that lack nothing.
func (r *chunkRig) healthy(t *testing.T) {
	t.Helper()
	var status object
	r.await(t, func() bool {
		_, status = r.ask(0, "GET", "/v1/storage", "")
		return status["healthy"] == true && len(status["nodes"].([]any)) == 3
	}, func() string { return fmt.Sprint(status) })
}

// holds waits until a node has a number of chunks.
func (r *chunkRig) holds(t *testing.T, i, chunks int) {
	t.Helper()
	r.await(t, func() bool { return len(r.stored(i)) == chunks }, func() string { return fmt.Sprintf("%s has %d chunks, want %d", r.Name(i), len(r.stored(i)), chunks) })
}

func (r *chunkRig) emptied(t *testing.T) {
	folder := filepath.Join(r.data(2), "files")
	noError(t, errors.Join(os.Rename(folder, folder+".gone"), os.RemoveAll(folder+".gone"))) // at once, before a repair begins
	r.readable(t, 2)
	r.holds(t, 2, keptChunks)
	r.healthy(t)
	r.chunks = r.stored(2)
}

// chunk returns the name of a chunk in the first part of the file "kept". Its number must be above 1.
func (r *chunkRig) chunk(number int) string {
	return r.chunks[slices.IndexFunc(r.chunks, func(name string) bool { return strings.HasSuffix(name, fmt.Sprint(".", number)) })]
}

// flip changes a bit of a chunk on nodes, or changes it back. A node notices that only when it reads the chunk.
func (r *chunkRig) flip(t *testing.T, number int, nodes ...int) {
	t.Helper()
	for _, i := range nodes {
		path := r.data(i) + r.chunk(number)
		b, err := os.ReadFile(path)
		noError(t, err)
		b[1000] ^= 1
		noError(t, errors.Join(os.WriteFile(path+".new", b, 0o600), os.Rename(path+".new", path)))
	}
}

// flipped damages a chunk on two nodes. The scrub of one finds it, and the other when it is asked for the chunk.
func (r *chunkRig) flipped(t *testing.T) {
	intact, err := os.ReadFile(r.data(0) + r.chunk(63))
	noError(t, err)
	r.flip(t, 63, 1, 2)
	var scrubs object
	r.await(t, func() bool {
		scrubs = r.until(t, 200, 2, "POST", "/v1/cluster/scrub", fmt.Sprintf(`{"node_id":%q}`, r.Name(2)))
		return nodeOf(scrubs, "node_id", r.Name(2))["error"] == nil
	}, func() string { return fmt.Sprint(scrubs) })
	repaired := func(i int) {
		r.await(t, func() bool { b, _ := os.ReadFile(r.data(i) + r.chunk(63)); return bytes.Equal(b, intact) }, func() string { return "no repair on " + r.Name(i) })
	}
	repaired(2)
	r.readable(t, 1)
	repaired(1)
	r.healthy(t)
}

// flippedEverywhere uses another chunk than flipped, whose repairs may still run.
func (r *chunkRig) flippedEverywhere(t *testing.T) {
	r.flip(t, 62, 0, 1, 2)
	for i := range 3 {
		r.expect(t, http.StatusServiceUnavailable, "data-damaged", r.get(i, "kept", 62*chunkSize))
	}
	r.expect(t, 0, "", r.get(0, "kept", 50*chunkSize)) // it breaks off after the header
	if status := r.until(t, 200, 1, "GET", "/v1/storage", ""); status["healthy"] != false || nodeOf(status, "node_id", r.Name(1))["damaged"] != 1.0 {
		t.Errorf("the status is %v", status)
	}
	r.flip(t, 62, 0)
	r.readable(t, 1)
	r.readable(t, 2)
}

// nearlyFull fills the disk of the node that receives an upload, and then the two other disks.
func (r *chunkRig) nearlyFull(t *testing.T) {
	if !r.mounted {
		skip.Unsupported(t, "the right to mount small disks", "only root has it")
	}
	// Concurrent writes see the same free space, so each of two members can accept a window of 8 chunks beyond its limit.
	content, before := r.content[:32*chunkSize], []int{len(r.stored(0)), len(r.stored(1)), len(r.stored(2))}
	for _, full := range [][]int{{0}, {1, 2}} {
		for _, i := range full {
			r.leaveFree(t, i, chunkFloor+3*chunkSize)
		}
		for _, declared := range []bool{true, false} {
			r.expect(t, http.StatusInsufficientStorage, "storage-full", func() answer {
				var body io.Reader = bytes.NewReader(content)
				if !declared {
					body = io.MultiReader(body)
				}
				return r.transfer(0, "PUT", "refused", body, "Expect", "100-continue")
			})
			for i, chunks := range before {
				r.holds(t, i, chunks)
			}
		}
		r.until(t, 201, 0, "POST", "/v1/objects", memo)
		for _, i := range full {
			noError(t, os.Remove(filepath.Join(r.Means().Data(i), "filler")))
		}
	}
}

// rotated destroys the epoch key of the file. The next steps read it on nodes that have started since.
func (r *chunkRig) rotated(t *testing.T) {
	epoch := r.until(t, 200, 0, "GET", "/v1/cluster/keys", "")["epoch"].(float64)
	r.run(t, "keyring", "rotate", "--without-backup-keys", "--yes")
	var status object
	r.await(t, func() bool {
		status = r.until(t, 200, 0, "GET", "/v1/cluster/keys", "")
		return status["state"] == "idle" && status["epoch"].(float64) > epoch
	}, func() string { return fmt.Sprint(status) })
}

// run repeats a command of the program until it succeeds. Unlike until, each run repeats a call of unknown outcome with its idempotency key.
func (r *chunkRig) run(t *testing.T, args ...string) string {
	t.Helper()
	var out []byte
	var err error
	r.await(t, func() bool { out, err = r.Run(t.Context(), args...); return err == nil }, func() string { return err.Error() })
	return string(out)
}

// killed kills a node that has three uploads: one without a byte, one with some chunks, and one that it has acknowledged.
func (r *chunkRig) killed(t *testing.T) {
	victim := (r.leader(t) + 1) % 3
	other, small := (victim+1)%3, noise(100)
	r.upload(t, victim, "acknowledged", small)
	before := len(r.stored(victim))
	rest, stalled := io.Pipe()
	defer func() { _ = stalled.Close() }()
	for key, size := range map[string]int{"begun": 0, "half": 2*chunkSize + 1} {
		go func() {
			for range 100 { // until the node is dead
				if r.transfer(victim, "PUT", key, io.MultiReader(bytes.NewReader(r.content[:size]), rest)).status == 0 {
					return
				}
			}
		}()
	}
	r.await(t, func() bool { return len(r.stored(victim)) >= before+2 }, func() string { return "the upload stored no chunks" })
	noError(t, r.Kill(victim))
	_ = stalled.CloseWithError(io.ErrUnexpectedEOF) // a clean end would complete an attempt that reaches the restarted node
	r.download(t, other, "acknowledged", 0, small)
	for _, key := range []string{"begun", "half"} {
		r.expect(t, http.StatusNotFound, "not-found", r.get(other, key, 0))
	}
	yesterday := time.Now().Add(-24 * time.Hour)
	for _, name := range r.stored(victim) {
		noError(t, os.Chtimes(r.data(victim)+name, yesterday, yesterday))
	}
	noError(t, r.Start(victim))
	r.holds(t, victim, keptChunks+1)
	r.healthy(t)
	r.readable(t, victim)
}

func (r *chunkRig) replaced(t *testing.T) {
	leader := r.leader(t)
	lost, other := (leader+1)%3, (leader+2)%3
	noError(t, r.Kill(lost))
	// With one intact chunk on the lost node alone, the removal warns.
	r.flip(t, 61, leader, other)
	r.expect(t, http.StatusServiceUnavailable, "dependency-unavailable", r.get(other, "kept", 61*chunkSize))
	if removed := r.run(t, "cluster", "remove", r.Name(lost), "--yes", "-o", "json"); !strings.Contains(removed, "all chunks of files") {
		t.Errorf("no warning in %s", removed)
	}
	r.flip(t, 61, leader)
	r.download(t, other, "kept", 61*chunkSize, r.content)
	noError(t, errors.Join(os.RemoveAll(r.data(lost)), r.Start(lost)))
	r.holds(t, lost, keptChunks+1)
	r.healthy(t)
	r.download(t, lost, "kept", 0, r.content)
}
