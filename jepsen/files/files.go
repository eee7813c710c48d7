// Package files is the workload for the bytes of files.
package files

import (
	"context"
	crand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
)

const (
	chunkSize = 1 << 20
	// endTimeout limits the wait for the last chunks.
	endTimeout = time.Minute
)

// schedule has few calls for each key, so that many files stay as they are while faults follow.
var schedule = workload.Schedule{Places: 1, Calls: 15, Slowly: true}

// Workload lets clients upload, replace, delete and download files on all nodes.
type Workload struct {
	workload.Recorded[model.FileInput, string]
	owners atomic.Uint64
	// noise contains the bytes of all uploads, and contents maps the digest of each to its slice.
	noise    []byte
	contents sync.Map

	mu    sync.Mutex // guards files
	files []*file
}

// file is the only key of an object. Each has its own owner, so that long runs reach no limit.
type file struct {
	*Workload
	token  string
	parent urn.ID
}

// Name implements workload.Workload.
func (*Workload) Name() string { return "files" }

// Prepare implements workload.Workload.
func (w *Workload) Prepare(ctx context.Context, c *workload.Cluster) error {
	w.Open(c, w.Name())
	w.noise = make([]byte, 4*chunkSize)
	_, _ = crand.Read(w.noise) // never fails: see crypto/rand
	f, err := w.begin(ctx, rand.New(rand.NewPCG(0, 0)), 0)
	if err == nil {
		err = f.put(ctx, 0, nil)
	}
	w.files = nil // the upload is not in the history
	return workload.Probe(err)
}

// Run implements workload.Workload.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	workload.Play(ctx, w.Cluster, schedule, seed, w.begin, w.turn)
}

func (w *Workload) begin(ctx context.Context, r *rand.Rand, _ int) (*file, error) {
	token, err := w.Cluster.User(ctx, urn.ID(fmt.Sprint("files-owner-", w.owners.Add(1))))
	if err != nil {
		return nil, err
	}
	o, err := objects.Create.Call(ctx, w.Cluster.OnRandomNode(r, token), objects.CreateInput{Type: "folder", Data: op.JSON(`{}`)})
	if err != nil {
		return nil, err
	}
	f := &file{w, token, o.ID}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.files = append(w.files, f)
	return f, nil
}

func (w *Workload) turn(ctx context.Context, r *rand.Rand, client int, f *file) history.Outcome {
	ctx, cancel := w.Cluster.Within(ctx)
	defer cancel()
	node := r.IntN(len(w.Cluster.Nodes))
	write := func(in model.FileInput, call func(context.Context) error) history.Outcome {
		in.Path = f.path()
		return w.History.Do(ctx, client, in, func(ctx context.Context) (string, error) { return "", call(ctx) })
	}
	switch n := r.IntN(20); {
	case n < 4:
		content, digest := w.newContent(r, 0)
		return write(model.FileInput{Write: digest}, func(ctx context.Context) error { return f.put(ctx, node, content) })
	case n < 6: // only the last request is in the history, so a file that is visible before it is a violation
		content, digest := w.newContent(r, 2)
		offset := 1 + r.IntN(len(content)-1)
		upload, err := f.beginUpload(ctx, r.IntN(len(w.Cluster.Nodes)), content, offset)
		if err != nil {
			return history.Nothing
		}
		return write(model.FileInput{Write: digest}, func(ctx context.Context) error { return f.append(ctx, node, upload, content[offset:], offset) })
	case n < 7: // likewise for an upload that never ends
		content, _ := w.newContent(r, 2)
		f.abort(ctx, node, content)
		return history.OK
	case n < 8:
		return write(model.FileInput{Delete: true}, func(ctx context.Context) error { return f.delete(ctx, node) })
	case n < 14:
		w.mu.Lock()
		f = w.files[r.IntN(len(w.files))]
		w.mu.Unlock()
	}
	return f.read(ctx, client, node, []int{0, 0, 1, r.IntN(2 * chunkSize)}[r.IntN(4)])
}

// newContent returns bytes for an upload. Of ten, one has the least size, and one has several chunks.
func (w *Workload) newContent(r *rand.Rand, least int) (content []byte, digest string) {
	size := least + r.IntN(20_000)
	switch r.IntN(10) {
	case 0:
		size = least
	case 1:
		size = chunkSize + r.IntN(chunkSize*3/2)
	}
	content = w.noise[r.IntN(len(w.noise)-size):][:size]
	digest = digestOf(content)
	w.contents.Store(digest, content)
	return content, digest
}

// read records a download of the last bytes of the file, or of all if last is 0.
func (f *file) read(ctx context.Context, client, node, last int) history.Outcome {
	return f.History.Do(ctx, client, model.FileInput{Path: f.path()}, func(ctx context.Context) (string, error) { return f.get(ctx, node, last) })
}

// Judge implements workload.Workload.
func (w *Workload) Judge(ctx context.Context, end *workload.End) (workload.Result, error) {
	var wrong []string
	if !end.Broken {
		wrong = w.readAll(ctx)
	}
	rule := func([]history.Operation[model.FileInput, string]) []string { return wrong }
	return workload.Judge(w.Name(), end, model.File(), w.History.Operations(), rule)
}

// readAll waits until the cluster reports that no chunk is missing, and downloads each file from each node. A download stores the
// chunks that its node lacks, so a new chunk disproves the report.
func (w *Workload) readAll(ctx context.Context) (wrong []string) {
	c := w.Cluster
	limited, cancel := context.WithTimeout(ctx, endTimeout)
	defer cancel()
	if err := c.Means.Replicated(limited); err != nil {
		wrong = append(wrong, err.Error())
	}
	for node := range c.Nodes {
		before := nemesis.Chunks(c.Means.Data(node))
		for _, f := range w.files {
			if !f.readAtEnd(ctx, node) {
				return append(wrong, fmt.Sprintf("%s does not serve %s", c.Nodes[node], f.path()))
			}
		}
		for _, chunk := range nemesis.Chunks(c.Means.Data(node)) {
			if _, found := slices.BinarySearch(before, chunk); !found {
				wrong = append(wrong, chunk+" was missing at the end")
			}
		}
	}
	return wrong
}

// readAtEnd repeats a download until it has an answer, since an election can still occur.
func (f *file) readAtEnd(ctx context.Context, node int) bool {
	return workload.Insist(ctx, func(ctx context.Context) bool {
		outcome := f.read(ctx, 0, node, 0)
		return outcome == history.OK || outcome == history.Refused
	})
}
