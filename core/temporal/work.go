package temporal

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// The prices of the parts of a rollback, without its writes and its access decisions.
const (
	// entryWork is for finding and reading an audit entry, and conflictWork for comparing the states around it.
	entryWork    = 4 * state.RecordWork
	conflictWork = 2 * state.RecordWork
	// reversalWork is for an earlier rollback of an entity.
	reversalWork = 3 * state.RecordWork
	// stepWork is for one attempt to restore an entity, without its content.
	stepWork = 24 * state.RecordWork
	// searchWork is for finding a revision in the audit trail.
	searchWork = 6 * state.RecordWork
	// maxAdditionWork limits the search for the additions of others to one entity.
	maxAdditionWork = state.Budget / 4
	// encodeWork is for a byte of the content of an entity other than an object.
	encodeWork = state.ByteWork
)

// sized is the content of an entity that can be large.
type sized interface{ Size() int }

// loadedSize returns the size of the content of an object; 0 for other entities.
func loadedSize(k *op.EntityState) uint64 {
	if c, ok := k.Content.(sized); ok {
		return uint64(c.Size())
	}
	return 0
}

// noteSizeBefore saves the search of sizeAt for the revision before an entry, if that is the first one of its command.
// Otherwise it makes the search, which the other entries then share.
func (r *rollback) noteSizeBefore(e *chain.Entry) {
	if _, known := r.sizes[e.Revision-1]; known {
		return
	}

	state.Charge(r.tx, state.RecordWork)
	if previous, ok := audit.EntryAt(r.tx, e.Sequence-1); ok && previous.Revision < e.Revision {
		r.sizes[e.Revision-1] = previous.Sequence
	} else {
		r.sizeAt(e.Revision - 1)
	}
}

// sizeAt is audit.SizeAt. The entries of one command share a search.
func (r *rollback) sizeAt(revision uint64) uint64 {
	size, ok := r.sizes[revision]
	if !ok {
		state.Charge(r.tx, searchWork)
		size = audit.SizeAt(r.tx, revision)
		r.sizes[revision] = size
	}
	return size
}
