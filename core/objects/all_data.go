package objects

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// IsInAllData reports whether a call with all_data can reach the object. Files, imports, drafts and the other objects
// of an environment have no owner whose access it could have.
func (h *Header) IsInAllData() bool { return !h.IsFile() && !h.IsImport() && h.HomeID == "" }

// ListsAllData implements op.AllDataLister.
func (Object) ListsAllData() {}

// CheckAllData returns a fault if the list has all_data, and does not select the objects of one type for it.
func (in *ListInput) CheckAllData() *fault.Fault {
	switch {
	case !in.AllData:
		return nil
	case in.Type == "":
		return fault.InvalidInput("/type", "required", "all_data covers the objects of one type; name it")
	case in.OwnedOnly:
		return notWithAllData("owned_only")
	case in.ScopeID != "":
		return notWithAllData("scope_id")
	case in.EnvironmentID != "":
		return notWithAllData("environment_id")
	case in.Through != "":
		return notWithAllData("through")
	}

	return nil
}

func notWithAllData(member string) *fault.Fault {
	return fault.InvalidInput("/"+member, "one-of", "specify either all_data or "+member+", but not both; "+
		"the header Weir-Org narrows all_data to one organization")
}

// DeniedWarning returns the warning for a number of objects that a call with all_data leaves out; empty for none.
func DeniedWarning(denied uint64) string {
	if denied == 0 {
		return ""
	}

	return fmt.Sprintf("a rule denies you to read %d of the objects, so they are left out; "+
		"ask the author of the rule or a cluster administrator", denied)
}

// allSelection is the Selection of a query with all_data. It has sources only for a query that runs again for each
// page, so a single pass over the data of all tenants leaves the cache of queries alone.
type allSelection struct {
	q     *query
	types []string
	// sources, gate and others are set by findObjects.
	sources []Source
	gate    search.Gate
	others  []search.ID
	// denied are the objects that a rule denies the caller to read, in the order in which the query has met them.
	denied []urn.ID
	// recorded has the organizations for which a read is recorded, by type.
	recorded map[[2]string]bool
}

// selectAll returns the selection, and records the read even if it finds nothing.
func (q *query) selectAll() *allSelection {
	q.v.AuditContentRead(op.Record{Action: "read", Entity: op.EntityObject, TargetType: q.in.Type})

	return &allSelection{q: q, types: Types(q.v.Now, q.in.Type), recorded: map[[2]string]bool{}}
}

// deniedCount returns the number of objects that a rule has kept out of the last run of a query with all_data.
func (q *query) deniedCount() uint64 {
	if s, ok := q.selection.(*allSelection); ok {
		return uint64(len(s.denied))
	}

	return 0
}

func (s *allSelection) Sources() []Source { return s.sources }

func (*allSelection) IsOffered(int) bool { return false }

func (*allSelection) Required(int) (iter.Seq[urn.ID], bool) { return nil, false }

func (s *allSelection) Cacheable() bool { return len(s.sources) > 0 }

// Gate also leaves the sources without a table to Others, whose scans are faster than a read of each object.
func (s *allSelection) Gate(tables []*search.Table) search.Gate {
	for i, table := range tables {
		if table == nil {
			for id := range s.sources[i].IDs(s.q.v.Now, "", false) {
				s.others = append(s.others, id)
				s.pace(len(s.others))
			}
		}
	}

	return s.gate
}

// Others returns the objects without a table, in the order of their IDs. Until the loop ends, the query reads their
// rows by scans, which are faster than point reads and leave the cache of rows alone. So it must keep no content.
func (s *allSelection) Others() iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		slices.SortFunc(s.others, func(a, b search.ID) int { return bytes.Compare(a[:], b[:]) })
		v := s.q.v
		rows := state.NewWalk(v.Now)
		rows.Follow(key.Object, NewestIn)
		rows.Follow(key.ObjectVersion, nil)
		rows.Follow(key.ContentKey, nil)
		defer rows.Close()

		scanning := *v
		scanning.Now = rows
		if !v.Past() {
			scanning.View = rows
		}

		s.q.v = &scanning
		defer func() { s.q.v = v }()

		for i, id := range s.others {
			if i%rowsPerYield == 0 {
				op.TurnOf(v).Yield()
			}

			if !yield(objectID(id)) {
				return
			}
		}
	}
}

// rowsPerYield is the number of rows after which a walk lets other calls compute.
const rowsPerYield = 32

// Reads decides for one object. The answer of the query can depend on each object that it accepts, so it records a
// read for the organization.
func (s *allSelection) Reads(h *Header) bool {
	v := s.q.v
	in := s.q.in
	if !slices.Contains(s.types, h.Type) || (in.OwnedOnly && h.OwnerID != v.Caller.ID) {
		return false
	}

	d := v.Decide("read", op.Read, op.Object(h.ID))
	if d.DeniedBy != "" {
		if _, listed := findIncluded(v, h.ID, in.Include != ""); listed {
			s.denied = append(s.denied, h.ID)
		}
	}

	if d.Allowed {
		s.recordRead(h)
	}

	return d.Allowed
}

// recordRead records that the query has looked at objects with the type and the organization of one.
func (s *allSelection) recordRead(h *Header) {
	place := [2]string{h.Type, string(h.OrgID)}
	if s.recorded[place] {
		return
	}

	s.recorded[place] = true
	read := h.ReadRecord()
	read.TargetID = ""
	s.q.v.AuditContentRead(read)
}

// countAll is countPlain for all_data.
func countAll(v *op.View, in ListInput) (Counted, error) {
	q, err := newQuery(v, &in)
	if err != nil {
		return Counted{}, err
	}

	if in.Filter != "" || in.Search != "" {
		found, err := q.run(search.Options{Count: true})
		if err == nil && found.Incomplete {
			err = tooMuch()
		}

		return Counted{Count: found.Count, Complete: true}.withDenied(q), err
	}

	out := Counted{Complete: true}
	s := q.selectAll()
	q.selection = s
	s.findObjects(search.Skip)
	for id := range s.Others() {
		serial, _ := id.Bytes()
		if h, ok := q.header(serial); ok && in.matches(h) {
			out.Count++
		}
	}

	return out.withDenied(q), nil
}

// withDenied returns the count with the objects that a rule has kept out of its query.
func (c Counted) withDenied(q *query) Counted {
	c.Denied = q.deniedCount()
	c.Warning = cmp.Or(DeniedWarning(c.Denied), c.Warning)

	return c
}
