package sim

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/weir-store/weir/storage"
)

// difference is the first revision after which two nodes had different states.
type difference struct {
	revision uint64
	// node has another state than the node that applied the entry first.
	node string
}

// maxDifferences is the number of different rows that are listed.
const maxDifferences = 20

// listDifferences records the rows in which the state of the differing node differs from the states of the others.
func (w *simulation) listDifferences() error {
	w.mu.Lock()
	d := w.first
	w.mu.Unlock()
	if d == nil {
		return nil
	}
	own := map[string][]byte{}
	for _, h := range w.hosts {
		if h.name == d.node {
			if err := dumpInto(own, h.engine, d.revision); err != nil {
				return err
			}
		}
	}
	for _, h := range w.hosts {
		if h.name == d.node {
			continue
		}
		other := map[string][]byte{}
		if err := dumpInto(other, h.engine, d.revision); err != nil {
			return err
		}
		all := maps.Clone(own)
		maps.Copy(all, other)
		listed := 0
		for _, k := range slices.Sorted(maps.Keys(all)) {
			if listed < maxDifferences && !bytes.Equal(own[k], other[k]) {
				w.note("revision %d, row %q: %s has %q, %s has %q", d.revision, k, d.node, own[k], h.name, other[k])
				listed++
			}
		}
	}
	return nil
}

// dumpInto adds all versions up to a revision to a map, by key and revision.
func dumpInto(rows map[string][]byte, e storage.Engine, revision uint64) error {
	return e.Dump(context.Background(), revision, nil, func(v storage.Version) error {
		rows[fmt.Sprintf("%s@%d", v.Key, v.Revision)] = fmt.Appendf(nil, "%s%t%t", v.Value, v.Delete, v.Volatile)
		return nil
	})
}
