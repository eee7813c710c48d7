package index

import (
	"bytes"
	"encoding/binary"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/state/btree"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

var pages = btree.NewTable(key.JobIndex)

// The first part of the name of a tree. The comments list the other parts, and the keys.
const (
	treeStatus = "s" // status: job
	treeQueue  = "q" // queue, status: job
	treeOwner  = "o" // owner, status: job
	treeScope  = "c" // scope, status: job
	treeOrg    = "g" // organization, status: job
	treeLeases = "l" // -: end of the lease, job
	treeEnded  = "e" // -: time of deletion, job
	treeLane   = "w" // queue, group, owner, name: readyKey
	treeKeyed  = "k" // queue, group, owner, name, concurrency key and priority: readyKey
	treeTurns  = "t" // queue, name: time, number of the turn, group
	treeOldest = "a" // queue: earliest available_at, group
	treeQueues = "n" // scope or none: queue
)

// tuple encodes texts as the name of a tree or a counter.
func tuple(parts ...string) []byte {
	k := make(key.Key, 0, 128)
	for _, p := range parts {
		k = k.String(p)
	}
	return k
}

// entry is a key in a tree.
type entry struct{ tree, key []byte }

// entries returns the entries of a job outside its lanes.
func (j *Item) entries() []entry {
	id := idKey(j.ID)
	all := append(make([]entry, 0, 5),
		entry{tuple(treeStatus, j.Status), id},
		entry{tuple(treeQueue, j.Queue, j.Status), id},
		entry{tuple(treeOwner, string(j.OwnerID), j.Status), id})
	if j.ScopeID != "" {
		all = append(all, entry{tuple(treeScope, string(j.ScopeID), j.Status), id})
	}
	if j.Indexed && j.OrgID != "" {
		all = append(all, entry{tuple(treeOrg, string(j.OrgID), j.Status), id})
	}
	switch {
	case j.Status == Running:
		all = append(all, entry{tuple(treeLeases), append(timeKey(j.Until), id...)})
	case j.Ended():
		all = append(all, entry{tuple(treeEnded), append(timeKey(j.Until), id...)})
	}
	return all
}

const (
	idSize   = 16
	timeSize = 8
)

func idKey(id urn.ID) []byte {
	b, _ := id.Bytes()
	return b[:]
}

// idIn returns the job at the beginning of a key.
func idIn(k []byte) urn.ID { return urn.FromBytes(urn.PrefixJob, [idSize]byte(k)) }

func timeKey(t state.Time) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 0, timeSize+idSize), uint64(t))
}

// timeIn returns the time at the beginning of a key.
func timeIn(k []byte) state.Time { return state.Time(binary.BigEndian.Uint64(k)) }

// union contains the keys of several trees.
type union []btree.Tree

// seek returns the first key that is not less than from, or nil.
func (u union) seek(from []byte) (first []byte) {
	for _, t := range u {
		if k := t.Seek(from); k != nil && (first == nil || bytes.Compare(k, first) < 0) {
			first = k
		}
	}
	return first
}
