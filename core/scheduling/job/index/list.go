package index

import (
	"bytes"

	"github.com/weir-store/weir/core/state/btree"
	"github.com/weir-store/weir/core/urn"
)

// List contains jobs in the order of their IDs. Appending two lists gives their union.
type List []btree.Tree

// All returns the jobs with a status. Here and below, an empty status selects all.
func (x *Index) All(status string) List { return x.list(status, treeStatus) }

// InQueue returns the jobs of a queue.
func (x *Index) InQueue(queue, status string) List { return x.list(status, treeQueue, queue) }

// OwnedBy returns the jobs of a principal.
func (x *Index) OwnedBy(owner urn.ID, status string) List {
	return x.list(status, treeOwner, string(owner))
}

// InScope returns the jobs of a scope.
func (x *Index) InScope(scope urn.ID, status string) List {
	return x.list(status, treeScope, string(scope))
}

// InOrg returns the jobs of an organization that are Indexed.
func (x *Index) InOrg(org urn.ID, status string) List { return x.list(status, treeOrg, string(org)) }

func (x *Index) list(only string, name ...string) (l List) {
	for _, status := range statuses {
		selected := only == "" || only == status || only == Pending && (status == Queued || status == Running)
		if t := x.trees.Tree(tuple(append(name, status)...)); selected && t.Seek(nil) != nil {
			l = append(l, t)
		}
	}
	return l
}

// Next returns a job of the last list that follows an ID, such that no job in between is in all lists, and whether the job
// itself is. It returns "" at the end.
func Next(after urn.ID, lists ...List) (id urn.ID, inAll bool) {
	var k []byte
	if after != "" {
		k = btree.After(idKey(after))
	}
	for _, l := range lists {
		if k = union(l).seek(k); k == nil {
			return "", false
		}
	}
	for _, l := range lists[:len(lists)-1] {
		if !bytes.Equal(union(l).seek(k), k) {
			return idIn(k), false
		}
	}
	return idIn(k), true
}
