package audit

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// EntriesInput selects and sorts entries.
type EntriesInput struct {
	Filter
	Order string `json:"order,omitempty" op:"query,enum=sequence|-sequence|timestamp|-timestamp" doc:"sort order, by default oldest first; sequence and timestamp sort the same way"`
	// Changes is not a part of Filter, because holds and exports store or sign that.
	Changes bool `json:"changes,omitempty" op:"query,schema=5" doc:"only completed changes: no refusals, reads, logins or signatures of the trail"`
	op.Paging
}

// notChanges are the actions of completed requests that Changes omits.
var notChanges = []string{
	actionRead, "list", "export", "backup", "access_check", "file_link", "share_use", "secret_read", "secret_resolve", "login", "refresh", "audit_checkpoint",
}

func isChange(entry []byte) bool {
	return chain.Text(entry, "outcome") != chain.Denied && chain.Text(entry, "entity") != "session" && !slices.Contains(notChanges, chain.Text(entry, "action"))
}

// Entries lists the entries that the caller may see.
var Entries = op.NewQuery(Ops, op.Spec[EntriesInput, op.Page[Entry]]{
	Name:    "entries",
	Schema:  5,
	Summary: "List the audit entries that you may see.",
	Doc: "You see entries about your own actions, actions on your behalf, objects that you own, scopes that you administer, and organizations whose auditor you are. With the " +
		"permission audit.read you see all entries. This request is itself recorded in the trail. Reads that are recorded in batches are listed " +
		"by audit.reads.",
	Route:    "GET /v1/audit/entries",
	Access:   op.Anyone("read"),
	Faults:   []fault.Code{fault.InvalidCursor, fault.MalformedRequest},
	Example:  EntriesInput{Filter: Filter{TargetID: sample.Object}},
	Result:   op.NewPage([]Entry{example}, ""),
	Validate: func(in *EntriesInput) *fault.Fault { return in.validate() },
	Options:  []op.Option{op.OnRecords(checkEntriesAbout)},
}, func(v *op.View, in EntriesInput) (op.Page[Entry], error) {
	t := open(v)
	t.recordRead("audit.entries", in.facts()...)
	descending := in.Order != "" && in.Order[0] == '-'
	after, f := ParseCursor(in.Cursor)
	if f != nil {
		return op.Page[Entry]{}, f
	}
	m := t.match(&in.Filter)
	w := t.list(m, &in.Filter, after, descending)
	defer w.close()
	var items []Entry
	for scanned := 0; scanned < w.limit && len(items) < in.Size(); scanned++ {
		r, more := w.next()
		if !more {
			return op.NewPage(items, ""), nil
		}
		if r == nil {
			break
		}
		passes, outside := m.matches(r, descending)
		if outside {
			return op.NewPage(items, ""), nil
		}
		if passes && (!in.Changes || isChange(r.Entry)) {
			if e := parse(r); t.visible(e) {
				items = append(items, t.newEntry(r, e))
			}
		}
	}
	return op.NewPage(items, op.CursorOf(w.done())), nil
})

// AdminEntries lists all entries, for administrators.
var AdminEntries = op.AdminQuery(Ops, Entries, "GET /v1/admin/audit/entries", op.ReadAudit)

// ParseCursor returns the last sequence of the previous page, or 0 without a cursor.
func ParseCursor(cursor string) (uint64, *fault.Fault) {
	if cursor == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(cursor, 10, 53)
	if err != nil || n == 0 {
		return 0, op.ForeignCursor().Wrap(err)
	}
	return n, nil
}

// facts returns the part of the filter that is recorded in the audit trail.
func (f *Filter) facts() []fault.Member {
	var m []fault.Member
	for _, f := range []fault.Member{
		{Name: "target_id", Value: string(f.TargetID)},
		{Name: "actor_id", Value: string(f.ActorID)},
		{Name: "impersonator_id", Value: string(f.ImpersonatorID)},
		{Name: "scope_id", Value: string(f.ScopeID)},
		{Name: "action", Value: f.Action},
	} {
		if f.Value != "" {
			m = append(m, f)
		}
	}
	return m
}

// iterate returns an iterator over the entries after a sequence (0: all) that are within
// the times of the filter.
func (t *trail) iterate(f *Filter, after uint64, descending bool) (*iterator, *match) {
	m := t.match(f)
	return t.walk(m, f, after, descending), m
}

// walk is iterate with a prepared filter.
func (t *trail) walk(m *match, f *Filter, after uint64, descending bool) *iterator {
	low, high := t.base+1, t.size
	switch {
	case after != 0 && descending:
		high = min(high, after-1)
	case after != 0:
		low = max(low, after+1)
	case descending && f.Until != 0:
		high = min(high, Before(t.v.Now, f.Until+1))
	case !descending && f.Since != 0:
		low = max(low, Before(t.v.Now, f.Since)+1)
	}
	return begin(t.v, m, low, high, descending)
}

// Before returns the number of entries before a time. The view must be of the newest state.
func Before(v state.View, t state.Time) uint64 {
	at := t.String()
	return last(v, func(r *row) bool { return chain.Text(r.Entry, "timestamp") < at })
}

// invertedRange returns the fault for a range that ends before it starts.
func invertedRange(parameter, detail string) *fault.Fault {
	return fault.New(fault.MalformedRequest, "the range ends before it starts").
		At(fault.Item{Parameter: parameter, Code: "inverted-range", Detail: detail})
}

// CountInput selects entries.
type CountInput struct {
	Filter
	After uint64 `json:"after,omitempty" op:"query" doc:"continue after this entry: counted_to of the previous response"`
}

// Counted is the result of a count, which may be incomplete.
type Counted struct {
	Count     uint64 `json:"count" doc:"number of entries that you may see and that match the filter"`
	CountedTo uint64 `json:"counted_to" doc:"the last entry that was read"`
	Complete  bool   `json:"complete" doc:"whether all entries were read; if not, repeat the request with after and add the counts"`
}

// maxCount is the maximum number of entries that a count reads.
const maxCount = 20_000

// Count counts entries. It is not recorded in the trail.
var Count = op.NewQuery(Ops, op.Spec[CountInput, Counted]{
	Name:     "count",
	Schema:   3,
	Summary:  "Count the audit entries that you may see.",
	Doc:      "One request reads at most 20,000 entries.",
	Route:    "GET /v1/audit/count",
	Access:   op.Anyone("read"),
	Faults:   []fault.Code{fault.MalformedRequest},
	Example:  CountInput{Filter: Filter{ActorID: "alice"}},
	Result:   Counted{Count: 17, CountedTo: 42, Complete: true},
	Validate: func(in *CountInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in CountInput) (Counted, error) {
	t := open(v)
	m := t.match(&in.Filter)
	w := t.list(m, &in.Filter, in.After, false)
	defer w.close()
	out := Counted{}
	for range max(maxCount, w.limit) {
		r, more := w.next()
		outside, passes := !more, false
		if r == nil && more {
			break
		}
		if r != nil {
			passes, outside = m.matches(r, false)
		}
		if outside {
			out.CountedTo, out.Complete = t.size, true
			return out, nil
		}
		if passes && (t.all() && t.v.OrgID() == "" || t.visible(parse(r))) {
			out.Count++
		}
	}
	out.CountedTo = w.done()
	return out, nil
})

// ChildrenInput selects an entry.
type ChildrenInput struct {
	Sequence uint64 `json:"sequence" op:"path,min=1" doc:"position of the entry in the trail"`
	op.Paging
}

// ChildrenOf lists the entries that an entry caused.
var ChildrenOf = op.NewQuery(Ops, op.Spec[ChildrenInput, op.Page[Entry]]{
	Name:    "children",
	Summary: "List the entries that an entry caused.",
	Doc: "This includes the other entries of the same request, and the entries of later requests that named the entry in the header " +
		"Weir-Parent-Trace. Only entries that you may see are listed.",
	Route:   "GET /v1/audit/entries/{sequence}/children",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidCursor},
	Example: ChildrenInput{Sequence: 1},
	Result:  op.NewPage([]Entry{example}, ""),
}, func(v *op.View, in ChildrenInput) (op.Page[Entry], error) {
	t := open(v)
	after, f := ParseCursor(in.Cursor)
	if f != nil {
		return op.Page[Entry]{}, f
	}
	if _, _, err := t.read(in.Sequence, "audit.children"); err != nil {
		return op.Page[Entry]{}, err
	}
	var items []Entry
	scanned := 0
	for n := range Children(v.Now, max(in.Sequence, 1)) {
		if n <= after || n > t.size {
			continue
		}
		if len(items) == in.Size() || scanned == maxScan {
			return op.NewPage(items, op.CursorOf(n-1)), nil
		}
		scanned++
		r := load(v.Now, n)
		if e := parse(r); t.visible(e) {
			items = append(items, t.newEntry(r, e))
		}
	}
	return op.NewPage(items, ""), nil
})

// ByIDInput selects an entry by its id.
type ByIDInput struct {
	ID urn.ID `json:"id" op:"path,id=aud" doc:"the entry"`
}

// GetByID returns the entry with an id, as rollbacks and parent traces refer to it.
var GetByID = op.NewQuery(Ops, op.Spec[ByIDInput, Entry]{
	Name:    "get_by_id",
	Summary: "Show an audit entry by its ID.",
	Route:   "GET /v1/audit/traces/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: ByIDInput{ID: "aud_01890a5d0c1e7000a000000000000006"},
	Result:  example,
}, func(v *op.View, in ByIDInput) (Entry, error) {
	if n, ok := SequenceOf(v.Now, in.ID); ok {
		if e, err := get(v, n); err == nil {
			return e, nil
		}
	}
	return Entry{}, op.DeniedAsNotFound("read", op.Target{Entity: EntityAudit, ID: in.ID}, op.Decision{})
})
