package objects

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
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

// allSelection is the Selection of a query with all_data. It has no sources, so the data of all tenants never enter
// the cache of queries.
type allSelection struct {
	q     *query
	types []string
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

func (*allSelection) Sources() []Source { return nil }

func (*allSelection) IsOffered(int) bool { return false }

func (*allSelection) Cacheable() bool { return false }

func (*allSelection) Gate([]*search.Table) search.Gate { return nil }

// Others returns all objects of the type, in the order of the indexes of owners.
func (s *allSelection) Others(offered bool) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		if offered {
			return
		}

		for h := range s.headers() {
			if !yield(h.ID) {
				return
			}
		}
	}
}

// headers returns the stored headers of all objects of the type, in the order of the indexes of owners.
func (s *allSelection) headers() iter.Seq[*Header] {
	v := s.q.v
	org := v.OrgID()
	if org == op.Personal {
		org = ""
	}

	return func(yield func(*Header) bool) {
		steps := 0
		for _, typ := range s.types {
			for _, h := range OfType(v.Now, typ, org, nil) {
				steps++
				if steps%rowsPerYield == 0 {
					op.TurnOf(v).Yield()
				}

				if h != nil && !yield(h) {
					return
				}
			}
		}
	}
}

// rowsPerYield is the number of rows after which a walk lets other calls compute.
const rowsPerYield = 32

// Reads decides for one object. The answer of the query can depend on each object that it accepts, so it records a
// read for the organization.
func (s *allSelection) Reads(h *Header) bool {
	v, in := s.q.v, s.q.in
	if !slices.Contains(s.types, h.Type) || (in.OwnedOnly && h.OwnerID != v.Caller.ID) {
		return false
	}

	d := v.Decide("read", op.Read, op.Object(h.ID))
	if d.DeniedBy != "" {
		if _, listed := findIncluded(v, h.ID, in.Include != ""); listed {
			s.denied = append(s.denied, h.ID)
		}
	}

	if place := [2]string{h.Type, string(h.OrgID)}; d.Allowed && !s.recorded[place] {
		s.recorded[place] = true
		read := h.ReadRecord()
		read.TargetID = ""
		v.AuditContentRead(read)
	}

	return d.Allowed
}

// countAll is countPlain for all_data.
func countAll(v *op.View, in ListInput) (Counted, error) {
	q, err := newQuery(v, &in)
	if err != nil {
		return Counted{}, err
	}

	out := Counted{Complete: true}
	if in.Filter != "" || in.Search != "" {
		found, err := q.run(search.Options{Count: true})
		if err == nil && found.Incomplete {
			err = tooMuch()
		}

		return Counted{Count: found.Count, Complete: true}.withDenied(q), err
	}

	s := q.selectAll()
	q.selection = s
	for stored := range s.headers() {
		if h, ok := q.headerIfRead(stored); ok && in.matches(h) {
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
