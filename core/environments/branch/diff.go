package branch

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// DiffInput is the input of Diff.
type DiffInput struct {
	environments.Input
	op.Paging
}

// Change is an object that a merge of the branch would create, change or delete.
type Change struct {
	ID     urn.ID `json:"id" doc:"the original, or the new object"`
	Type   string `json:"type" doc:"its type"`
	Change string `json:"change" doc:"created, changed or deleted"`
	State  string `json:"state" doc:"for environment.merge; it changes with the draft, its files, its original and its referrers"`
	objects.Comparison
	Draft     *objects.DraftInfo `json:"draft,omitempty" doc:"the draft; absent for a new object"`
	Authors   []NamedAuthor      `json:"authors" doc:"the principals and agents that changed it; at most 100"`
	Files     []objects.Object   `json:"files,omitempty" doc:"the first 100 files of a new object"`
	MoreFiles bool               `json:"more_files,omitempty" doc:"true if it may have further files; file.list has all"`
	Cascades  *bool              `json:"cascades,omitempty" doc:"for a deletion: whether it also deletes objects that refer to this one, as far as you can read them"`
	Size      uint64             `json:"size" doc:"the bytes that it counts towards the limit of one merge"`

	Requests     []Request       `json:"requests,omitempty" doc:"the newest calls that changed it, the oldest first; at most 20"`
	MoreRequests bool            `json:"more_requests,omitempty" doc:"true if earlier calls may have changed it too"`
	Referrers    *Referrers      `json:"referrers,omitempty" doc:"for a deletion: the objects that it deletes by cascade; absent if there can be none"`
	ProposedBy   urn.ID          `json:"proposed_by,omitempty" doc:"the owner of a new object after a merge with keep_authors; absent if others have changed it"`
	ScopeID      urn.ID          `json:"scope_id,omitempty" doc:"the scope that a new object has named, into which the merge shares it"`
	Level        string          `json:"level,omitempty" doc:"the highest level for the members of that scope; read if absent"`
	Public       *tenancy.Public `json:"public,omitempty" doc:"the public access of that scope; absent if it has none"`
}

// Columns implements op.Tabular.
func (Change) Columns() []string { return []string{"id", "type", "change", "state"} }

// Diff lists the changes in a branch.
var Diff = op.NewQuery(Ops, op.Spec[DiffInput, op.Page[Change]]{
	Name: "diff", Summary: "List the objects that a branch creates, changes or deletes, with their fields and conflicts.", Route: "GET /v1/environments/{id}/diff",
	Doc: "The fields of a change compare the draft with its base; a new object adds all its fields, and a deletion removes all. " +
		"The list omits a draft that equals its base, and one whose original you cannot read. Your key also needs a permission scope that reads objects.",
	Access: environments.Seen("list"), Cursor: []string{urn.PrefixObject},
	Faults:  []fault.Code{fault.PreconditionFailed, fault.InsufficientScope, fault.DependencyUnavailable},
	Example: DiffInput{Input: environments.Input{ID: exampleBranch}}, Result: op.NewPage([]Change{exampleChange}, ""),
}, func(v *op.View, in DiffInput) (none op.Page[Change], _ error) {
	e, err := environments.FindSeen(v, in.ID)
	if err == nil {
		err = checkBranch(&e)
	}
	if err != nil {
		return none, err
	}

	ids, more := candidates(v, e.ScopeID, urn.ID(in.Cursor))
	r := &review{v: v, trail: newTrail(v, e.ScopeID)}
	defer r.recordReads()
	for i, id := range ids {
		op.TurnOf(v).Yield()
		p, ok := findProposal(v, e.ScopeID, id)
		if !ok { // before the test for a full page, whose cursor would reveal a hidden draft
			continue
		}

		if len(r.items) == in.Size() || r.isFull() {
			return op.NewPage(r.items, op.Cursor(ids[i-1])), nil
		}

		if err := r.add(id, p); err != nil {
			return none, err
		}
	}

	if more {
		return op.NewPage(r.items, op.Cursor(ids[len(ids)-1])), nil
	}
	return op.NewPage(r.items, ""), nil
})

// candidates returns the IDs of the next originals with a draft and of the next new objects, in order. Only new objects count
// towards the limit, so that the length of a page does not reveal hidden drafts.
func candidates(v *op.View, home, after urn.ID) (ids []urn.ID, more bool) {
	rows := objects.InHome(v, home, op.ObjectQuery{After: after})
	defer rows.Close()
	for len(ids) < op.PageScan && rows.Next() {
		ids = append(ids, state.TailID(urn.PrefixObject, rows.Key()))
	}
	more = len(ids) == op.PageScan
	for d := range objects.OpenDrafts(v, home, after) {
		if more && d.OriginalID > ids[op.PageScan-1] {
			break
		}
		ids = append(ids, d.OriginalID)
	}
	slices.Sort(ids)
	return slices.Compact(ids), more
}

// The limits of a page: the bytes of its items, and the bytes of the drafts that it compares.
const (
	pageBytes = 1 << 20
	readBytes = 8 << 20
)

// readEntries is the number of audit entries after which a page ends.
const readEntries = 50_000

// maxFiles is the number of files that an item shows.
const maxFiles = 100

// review is one page of a diff.
type review struct {
	v           *op.View
	trail       *trail
	items       []Change
	shown, read uint64
	referrers   references.Cache
}

// isFull reports whether the page has reached a limit of its size or its work.
func (r *review) isFull() bool {
	return r.shown > pageBytes || r.read > readBytes || r.trail.read > readEntries
}

// add adds the item for a proposal, unless it changes nothing.
func (r *review) add(id urn.ID, p proposal) (err error) {
	v, h := r.v, p.object
	if err := objects.RequireReadScope(v, id); err != nil { // or a key that only writes could read any object as the base of a draft
		return err
	}
	item := Change{ID: id, Type: h.Type, Change: p.change(), State: p.state(false), Authors: authorsOf(v, h), Size: p.size(v)}
	r.read += item.Size

	proposes := true
	if p.original == nil {
		item.Comparison, err = h.CompareNew(v)
		item.Files, item.MoreFiles = filesOf(v, h)
		item.Hidden = item.Hidden || p.hasHiddenFiles(v, op.PageScan)
		if v.Mask(id) != nil { // the comparison has read the earlier versions too
			r.read += objects.RoundedSize(h.Bytes)
		}
	} else {
		item.Comparison, proposes, err = h.CompareDraft(v, p.original)
		item.Draft = &objects.DraftInfo{ID: h.ID, BaseVersion: h.BaseVersion}
	}
	switch {
	case fault.Is(err, fault.Erased):
		return nil
	case err != nil:
		return err
	case !proposes:
		h.AuditTested(v)
		return nil
	}

	var effects string
	if h.Deletes {
		effects = r.addReferrers(&item, p.original)
		item.State = p.state(*item.Cascades)
	} else if p.original == nil {
		effects = r.addDestination(&item, h)
	}

	item.State += effects
	item.FieldState = cmp.Or(item.FieldState, item.State)
	item.Requests, item.MoreRequests = r.trail.requestsOf(h)

	encoded, err := op.Marshal(item)
	r.items, r.shown = append(r.items, item), r.shown+uint64(len(encoded))
	return err
}

// size returns the bytes that a merge of the proposal or its rollback writes, unless both sides have grown. For a caller with hidden paths it is
// rounded up, since the exact size would reveal their length.
func (p proposal) size(v *op.View) uint64 {
	if p.original == nil {
		return 0
	}
	live, _ := p.original.FindVersion(v, p.original.Version)
	size := live.Size
	if p.change() == Changed {
		x, _ := p.object.FindVersion(v, p.object.Version)
		size = max(size, x.Size)
	}
	if v.Mask(p.object.ID) == nil {
		return size
	}

	return objects.RoundedSize(size)
}

// filesOf returns the first active files of an object that the caller reads, and whether there may be more.
func filesOf(v *op.View, parent *objects.Header) (files []objects.Object, more bool) {
	seen := 0
	for file := range objects.FilesAfter(v, parent.ID, "") {
		if len(files) == maxFiles || seen == op.PageScan {
			return files, true
		}
		seen++
		file, _ = objects.Find(v, file.ID) // with the properties of its parent
		if file.Lifecycle == objects.Active && v.Decide("read", op.Read, op.Object(file.ID)).Allowed {
			files = append(files, file.Show(v, objects.Recipient{}))
		}
	}
	return files, false
}

func (r *review) recordReads() {
	objects.RecordReads(r.v, r.items, func(c *Change) (urn.ID, string) { return c.ID, c.Type })
	for i := range r.items {
		objects.RecordReads(r.v, r.items[i].Files, func(o *objects.Object) (urn.ID, string) { return o.ID, o.Type })
	}
}

var exampleBranch = environments.Example.ID.AsBranch()

const exampleState = "3f2a9c0d5e7b41688a1c2d3e4f506172"

var exampleChange = Change{
	ID: sample.Object, Type: "ticket", Change: Changed, State: exampleState, Size: 42,
	Comparison: objects.Comparison{
		DiffOutput: objects.DiffOutput{
			Added: map[string]op.JSON{}, Removed: map[string]op.JSON{},
			Changed: map[string]objects.Change{"status": {Old: op.JSON(`"open"`), New: op.JSON(`"closed"`)}},
		},
		Conflicts: []objects.Conflict{}, FieldState: "8c41d7e2a05b49f3b6e1907c2d5a3f84",
	},
	Draft:   &objects.DraftInfo{ID: "obj_01890a5d0c1e7000a0000000000000d1", BaseVersion: 1},
	Authors: []NamedAuthor{{Author: objects.Author{PrincipalID: "alice"}}},
}
