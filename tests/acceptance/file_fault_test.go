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
)

const (
	chunkDisk = 512 << 20
	// chunkFloor is twice the free space at which a node with chunkDisk refuses writes. It is high, so that the disk fills quickly.
	chunkFloor = 2 * chunkDisk * 3 / 10
)

// steadyNodes are settings with which a busy disk does not move the leadership.
var steadyNodes = []string{"WEIR_SLOW_SYNC=1m", "WEIR_RESERVE_BYTES=1048576"}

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
	r := &chunkRig{rig: newRig(t, o), mounted: o.Disk > 0, content: noise(65*chunkSize + 1)}
	r.files = "/v1/objects/" + r.until(t, 201, 0, "POST", "/v1/objects", memo)["id"].(string) + "/files/"
	if a := r.transfer(0, "PUT", "kept", bytes.NewReader(r.content)); a.status != http.StatusCreated {
		t.Fatal(a)
	}
	r.healthy(t)
	r.chunks = r.stored(0)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"emptied folder", r.emptied},
		{"flipped byte", r.flipped},
		{"flipped byte on all nodes", r.flippedEverywhere},
		{"nearly full disk", r.nearlyFull},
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

// transfer calls a node about a file. The status is 0 if the response is missing or breaks off.
func (r *chunkRig) transfer(i int, method, key string, body io.Reader, more ...string) answer {
	a := answer{method: method, path: r.files + key}
	req, _ := http.NewRequest(method, r.Nodes()[i]+a.path, body) // the URL is valid
	req.Header.Set("Authorization", "Bearer "+r.Root)
	if len(more) > 0 {
		req.Header.Set(more[0], more[1])
	}
	resp, err := web.Do(req)
	if err != nil {
		return a
	}
	defer func() { _ = resp.Body.Close() }()
	if a.body, err = io.ReadAll(resp.Body); err == nil {
		a.status = resp.StatusCode
	}
	return a
}

// fetch is a GET that is repeated during elections.
func (r *chunkRig) fetch(t *testing.T, i int, key string, more ...string) (a answer) {
	t.Helper()
	r.await(t, func() bool {
		a = r.transfer(i, "GET", key, nil, more...)
		return a.status < 500 || !slices.Contains([]string{"no-leader", "no-quorum"}, a.code(t))
	}, func() string { return a.String() })
	return a
}

// readable checks a range across chunks and parts on a node, or the whole file.
func (r *chunkRig) readable(t *testing.T, i int, whole bool) {
	t.Helper()
	from := 63*chunkSize - 5
	if whole {
		from = 0
	}
	if a := r.fetch(t, i, "kept", "Range", fmt.Sprintf("bytes=%d-", from)); !bytes.Equal(a.body, r.content[from:]) {
		t.Fatalf("%s returns the status %d and %d other bytes", r.Name(i), a.status, len(a.body))
	}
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

// onlyKept waits until nodes have the chunks of the file "kept" and no others.
func (r *chunkRig) onlyKept(t *testing.T, nodes ...int) {
	t.Helper()
	for _, i := range nodes {
		r.await(t, func() bool { return slices.Equal(r.stored(i), r.chunks) }, func() string {
			return fmt.Sprintf("%s has %d chunks, want %d", r.Name(i), len(r.stored(i)), len(r.chunks))
		})
	}
}

func (r *chunkRig) emptied(t *testing.T) {
	if err := os.RemoveAll(filepath.Join(r.data(2), "files")); err != nil && !errors.Is(err, os.ErrExist) { // or a repair was faster
		t.Fatal(err)
	}
	r.readable(t, 2, false)
	r.onlyKept(t, 2)
	r.healthy(t)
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

// from requests the file "kept" from a chunk on.
func (r *chunkRig) from(t *testing.T, i, number int) answer {
	t.Helper()
	return r.fetch(t, i, "kept", "Range", fmt.Sprintf("bytes=%d-", number*chunkSize))
}

// flipped damages a chunk on two nodes, of which one reads and one scrubs it.
func (r *chunkRig) flipped(t *testing.T) {
	intact, err := os.ReadFile(r.data(0) + r.chunk(63))
	noError(t, err)
	r.flip(t, 63, 1, 2)
	r.until(t, 200, 0, "POST", "/v1/cluster/scrub", fmt.Sprintf(`{"node_id":%q}`, r.Name(2)))
	repaired := func(i int) {
		r.await(t, func() bool { b, _ := os.ReadFile(r.data(i) + r.chunk(63)); return bytes.Equal(b, intact) }, func() string { return "no repair on " + r.Name(i) })
	}
	repaired(2)
	r.readable(t, 1, false)
	repaired(1)
	r.healthy(t)
}

// flippedEverywhere uses another chunk than flipped, whose repairs may still run.
func (r *chunkRig) flippedEverywhere(t *testing.T) {
	r.flip(t, 62, 0, 1, 2)
	for i := range 3 {
		r.from(t, i, 62).is(t, http.StatusServiceUnavailable, "data-damaged")
	}
	if a := r.from(t, 0, 50); a.status != 0 {
		t.Errorf("a download over the damaged chunk ended with the status %d and %d bytes", a.status, len(a.body))
	}
	if status := r.until(t, 200, 1, "GET", "/v1/storage", ""); status["healthy"] != false || nodeOf(status, "node_id", r.Name(1))["damaged"] != 1.0 {
		t.Errorf("the status is %v", status)
	}
	r.flip(t, 62, 0)
	r.readable(t, 1, false)
	r.readable(t, 2, false)
}

// nearlyFull fills the disk of the node that receives an upload, and then the two other disks.
func (r *chunkRig) nearlyFull(t *testing.T) {
	if !r.mounted {
		t.Skip("only root can mount small disks")
	}
	for _, full := range [][]int{{0}, {1, 2}} {
		for _, i := range full {
			r.leaveFree(t, i, chunkFloor+3*chunkSize)
		}
		for _, body := range []io.Reader{bytes.NewReader(r.content[:8*chunkSize]), io.MultiReader(bytes.NewReader(r.content[:8*chunkSize]))} {
			r.transfer(0, "PUT", "refused", body, "Expect", "100-continue").is(t, http.StatusInsufficientStorage, "storage-full")
			r.onlyKept(t, 0, 1, 2)
		}
		r.until(t, 201, 0, "POST", "/v1/objects", memo)
		for _, i := range full {
			if err := os.Remove(filepath.Join(r.Means().Data(i), "filler")); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// killed kills a node that has three uploads: one without a byte, one with some chunks, and one that it has acknowledged.
func (r *chunkRig) killed(t *testing.T) {
	victim := (r.leader(t) + 1) % 3
	other, small := (victim+1)%3, noise(100)
	if a := r.transfer(victim, "PUT", "acknowledged", bytes.NewReader(small)); a.status != http.StatusCreated {
		t.Fatal(a)
	}
	r.chunks = r.stored(victim)
	for key, size := range map[string]int{"begun": 0, "half": 2*chunkSize + 1} {
		rest, stalled := io.Pipe()
		defer func() { _ = stalled.Close() }()
		go r.transfer(victim, "PUT", key, io.MultiReader(bytes.NewReader(r.content[:size]), rest))
	}
	r.await(t, func() bool { return len(r.stored(victim)) == len(r.chunks)+2 }, func() string { return "the upload stored no chunks" })
	if err := r.Kill(victim); err != nil {
		t.Fatal(err)
	}
	if a := r.fetch(t, other, "acknowledged"); !bytes.Equal(a.body, small) {
		t.Error(a)
	}
	for _, key := range []string{"begun", "half"} {
		r.fetch(t, other, key).is(t, http.StatusNotFound, "not-found")
	}
	yesterday := time.Now().Add(-24 * time.Hour)
	for _, name := range r.stored(victim) {
		if err := os.Chtimes(r.data(victim)+name, yesterday, yesterday); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Start(victim); err != nil {
		t.Fatal(err)
	}
	r.onlyKept(t, victim)
	r.healthy(t)
}

func (r *chunkRig) replaced(t *testing.T) {
	leader := r.leader(t)
	lost, other := (leader+1)%3, (leader+2)%3
	if err := r.Kill(lost); err != nil {
		t.Fatal(err)
	}
	// With one intact chunk on the lost node alone, the removal warns.
	r.flip(t, 61, leader, other)
	r.from(t, other, 61).is(t, http.StatusServiceUnavailable, "dependency-unavailable")
	if removed := r.until(t, 200, leader, "DELETE", "/v1/cluster/nodes/"+r.Name(lost), ""); removed["warnings"] == nil {
		t.Errorf("no warning in %v", removed)
	}
	r.flip(t, 61, leader)
	r.readable(t, other, true)
	noError(t, errors.Join(os.RemoveAll(r.data(lost)), r.Start(lost)))
	r.onlyKept(t, lost)
	r.healthy(t)
	r.readable(t, lost, true)
}
