package search

import (
	"bytes"
	"fmt"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// noContent is the content of a purged object, even while parts of it are still stored.
var noContent = []byte("{}")

// object is an object for a table.
type object struct {
	header *objects.Header
	class  search.Value
	since  search.Value
	data   []byte
}

// reader reads the objects of one block at a revision.
type reader struct {
	objects *objects.Reader
	classes objects.Classifier
	release []func()
	// ahead is nil unless a second goroutine reads.
	ahead *readAhead
	// current is the object that document describes. property is the method value of propertyOfCurrent.
	current  object
	document search.Document
	property func(name string) search.Value
	// hasImports reports that read has returned an import.
	hasImports bool
}

func (l *load) newReader(source *objects.Source, revision uint64) *reader {
	rows, releaseRows := l.cache.open(revision)
	newest, releaseNewest := l.cache.open(l.cache.engine.Published()) // versions and keys have no reliable history
	r := &reader{objects: objects.NewReader(&op.View{View: rows, Now: newest, Sealer: l.sealer}), release: []func(){releaseNewest, releaseRows}}
	r.classes = access.Authorizer{}.Classifier(r.objects, rows, source)
	r.property = r.propertyOfCurrent
	return r
}

func (r *reader) close() {
	if r.ahead != nil {
		r.ahead.stop()
	}
	r.classes.Close()
	r.objects.Close()
	for _, release := range r.release {
		release()
	}
}

// fetch returns an object. The next call reuses the memory of its data.
func (r *reader) fetch(id search.ID) object {
	h, ok := r.objects.Header(id)
	if !ok {
		panic(&state.EngineError{Err: fmt.Errorf("search: the indexed object %x has no row", id)})
	}
	o := object{header: h, data: noContent}
	o.class, o.since = r.classes.Classify(h)
	if h.ErasedAt == 0 {
		o.data = r.objects.Unmasked(id, h)
	}
	return o
}

// read implements search.Filling.Read.
func (r *reader) read(id search.ID) *search.Document {
	if r.ahead != nil {
		r.current = r.ahead.next()
	} else {
		r.current = r.fetch(id)
	}
	r.hasImports = r.hasImports || r.current.header.IsImport()
	r.document = search.Document{Property: r.property, Data: r.current.data}
	return &r.document
}

func (r *reader) propertyOfCurrent(name string) search.Value {
	switch name {
	case search.Class:
		return r.current.class
	case search.Since:
		return r.current.since
	}
	return r.current.header.Property(name)
}

// The limits of a batch of a readAhead.
const (
	batchObjects = 64
	batchBytes   = 64 << 10
)

// readAhead fetches objects on a second core, while the first one parses earlier ones. Both take about the same time.
type readAhead struct {
	// batches is closed when the goroutine has ended, perhaps by the panic in failure.
	batches chan []object
	failure any
	stopped chan struct{}
	// waiting is the rest of the current batch.
	waiting []object
}

// startReadAhead fetches some objects, which read must then be called for in the same order.
func (r *reader) startReadAhead(ids []search.ID) {
	if len(ids) <= batchObjects {
		return
	}
	a := &readAhead{batches: make(chan []object, 4), stopped: make(chan struct{})}
	r.ahead = a
	go func() {
		defer close(a.batches)
		defer func() { a.failure = recover() }()
		for len(ids) > 0 {
			batch := r.fetchBatch(ids)
			ids = ids[len(batch):]
			select {
			case a.batches <- batch:
			case <-a.stopped:
				return
			}
		}
	}()
}

// fetchBatch returns the first of some objects, with copies of their data.
func (r *reader) fetchBatch(ids []search.ID) []object {
	batch := make([]object, 0, batchObjects)
	for size := 0; len(batch) < min(len(ids), batchObjects) && size < batchBytes; {
		o := r.fetch(ids[len(batch)])
		o.data = bytes.Clone(o.data)
		batch, size = append(batch, o), size+len(o.data)
	}
	return batch
}

// next returns the next object. It panics as fetch would have.
func (a *readAhead) next() object {
	if len(a.waiting) == 0 {
		a.waiting = <-a.batches
	}
	if len(a.waiting) == 0 {
		panic(a.failure)
	}
	o := a.waiting[0]
	a.waiting = a.waiting[1:]
	return o
}

// stop returns when the goroutine has ended.
func (a *readAhead) stop() {
	close(a.stopped)
	for range a.batches { // discards the objects that were not needed
	}
}
