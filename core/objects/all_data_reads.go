package objects

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxListedReads is the number of objects that one audit entry of a call with all_data names.
const maxListedReads = 4096

// AllDataReads returns the audit records for the reads of a call with all_data. The object of a get keeps its own. The
// others become one for each type and organization, which the auditors of that organization can see.
func AllDataReads(v state.View, reads []op.Record) []op.Record {
	var out []op.Record
	lists := readLists{positions: map[readPlace]int{}}
	for _, read := range reads {
		switch isPart := read.Related || read.Tested; {
		case read.TargetID != "" && (!isPart || len(reads) == 1):
			out = append(out, read)
		case read.TargetID != "":
			lists.addObjects(v, &read, read.TargetID)
		case len(read.IDs) > 0:
			lists.addObjects(v, &read, read.IDs...)
		default:
			org, _ := slicesx.Find(read.Metadata, func(m fault.Member) bool { return m.Name == "org_id" })
			id, _ := org.Value.(string)
			lists.find(readPlace{read.Operation, read.TargetType, urn.ID(id)})
		}
	}

	out = append(out, lists.records()...)
	for i := range out {
		out[i].Ordinary = true // so that a call that fails later records it too
		out[i].Metadata = append(slices.Clip(out[i].Metadata), fault.Member{Name: op.AllData, Value: true})
	}

	return out
}

// readPlace has the fields that the reads in one record share.
type readPlace struct {
	operation, typ string
	org            urn.ID
}

// readList has the objects that a call has returned from a place. It is empty if the call has only looked at them.
type readList struct {
	readPlace
	ids []urn.ID
}

// readLists has one list for each place, in the order of their first reads.
type readLists struct {
	all       []*readList
	positions map[readPlace]int
}

func (l *readLists) find(place readPlace) *readList {
	at, known := l.positions[place]
	if !known {
		at = len(l.all)
		l.positions[place] = at
		l.all = append(l.all, &readList{readPlace: place})
	}

	return l.all[at]
}

func (l *readLists) addObjects(v state.View, read *op.Record, ids ...urn.ID) {
	for _, id := range ids {
		list := l.find(readPlace{read.Operation, read.TargetType, state.OrZero(Find(v, id)).OrgID})
		list.ids = append(list.ids, id)
	}
}

// records returns the records of the lists. An empty one without an organization counts only if its type has no other.
func (l *readLists) records() (out []op.Record) {
	places := map[string]int{}
	for _, list := range l.all {
		places[list.typ]++
	}

	for _, list := range l.all {
		read := op.Record{Action: "read", Operation: list.operation, Entity: op.EntityObject, TargetType: list.typ}
		if list.org != "" {
			read.Metadata = []fault.Member{{Name: "org_id", Value: string(list.org)}}
		}

		if len(list.ids) == 0 && (list.org != "" || places[list.typ] == 1) {
			out = append(out, read)
		}

		for ids := range slices.Chunk(slicesx.SortUnique(list.ids), maxListedReads) {
			read.IDs = ids
			read.Items = uint64(len(ids))
			out = append(out, read)
		}
	}

	return out
}
