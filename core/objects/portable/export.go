package portable

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ExportInput selects the objects to export.
type ExportInput struct {
	Type      string `json:"type,omitempty" op:"query,max=128,completes=object_type" doc:"only objects of this type"`
	OwnedOnly bool   `json:"owned_only,omitempty" op:"query" doc:"only objects that you own, without offers"`
	Include   string `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: also export your deleted objects"`
	IDs       string `json:"ids,omitempty" op:"query" doc:"only these objects: at most 200 IDs, separated by commas"`
	Versions  bool   `json:"versions,omitempty" op:"query" doc:"export all versions of each object, instead of the newest one"`
	AllData   bool   `json:"all_data,omitempty" op:"query" doc:"export the objects of all owners, of one type; requires the permission data.read"`
	objects.Where
	op.Paging
	objects.QueryOptions
}

// ids returns the IDs of the input in order.
func (in *ExportInput) ids() (ids []urn.ID) {
	if in.IDs == "" {
		return nil
	}
	for id := range strings.SplitSeq(in.IDs, ",") {
		ids = append(ids, urn.ID(strings.TrimSpace(id)))
	}
	return slicesx.SortUnique(ids)
}

// ExportedVersion is one version of an object. The fields are in canonical order, which makes the digest of a package cheap.
type ExportedVersion struct {
	CreatedAt state.Time `json:"created_at" doc:"time at which the version was written"`
	CreatedBy urn.ID     `json:"created_by" doc:"the principal that wrote the version"`
	Data      op.JSON    `json:"data,omitempty" doc:"the content; absent if it was erased"`
	Erased    bool       `json:"erased,omitempty" doc:"whether the content was erased"`
	ID        urn.ID     `json:"id" doc:"the object"`
	Lifecycle string     `json:"lifecycle" doc:"the state of the object: active or tombstoned"`
	OrgID     urn.ID     `json:"org_id,omitempty" doc:"the organization of the object; absent for a personal object"`
	Outdated  bool       `json:"outdated,omitempty" doc:"for a partner's copy, whether the partner has a newer version that was not stored"`
	OwnerID   urn.ID     `json:"owner_id" doc:"the owner of the object"`
	Reason    string     `json:"reason,omitempty" doc:"reason that the writer stated"`
	Redacted  []string   `json:"redacted,omitempty" doc:"the paths that redaction rules hide from you; absent if you get all of the content"`
	Type      string     `json:"type" doc:"the type of the object"`
	Version   uint64     `json:"version" doc:"number of the version"`
}

// TableColumns implements op.Listed.
func (ExportedVersion) TableColumns() []string {
	return []string{
		"id", "type", "version", "lifecycle", "erased?!", "outdated?!", "redacted?!", "data!",
		"created_at", "created_by",
	}
}

// ListsAllData implements op.AllDataLister.
func (ExportedVersion) ListsAllData() {}

// Export returns the objects that the caller can read, as of one revision.
var Export = op.NewQuery(objects.Ops, op.Spec[ExportInput, op.Page[ExportedVersion]]{
	Name:    "export",
	Schema:  6,
	Summary: "List versions of the objects that you can see, as of one revision.",
	Doc: "The versions are in order of ID and number. All pages have the data of the first page's revision, but the rights of the moment: " +
		"an object that you can no longer read is left out. To write a file, use weir export.",
	Route:   "GET /v1/objects/export",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.ValidationFailed, fault.InvalidCursor, fault.LimitExceeded, fault.NotFound, fault.DependencyUnavailable},
	Needs:   []op.Service{op.ServiceOf[calendar.Calendar]()},
	Example: ExportInput{Type: "note", Versions: true},
	Result: op.NewPage([]ExportedVersion{{
		ID: sample.Object, Type: "note", OwnerID: "alice", Lifecycle: objects.Active, Version: 1, CreatedAt: sample.Time, CreatedBy: "alice",
		Reason: "created", Data: op.JSON(`{"title":"draft"}`),
	}}, ""),
	Validate: func(in *ExportInput) *fault.Fault {
		if ids := in.ids(); len(ids) > op.MaxLimit || slices.ContainsFunc(ids, func(id urn.ID) bool { return !urn.IsValid(id, urn.PrefixObject) }) {
			return fault.Invalid("/ids", "must be at most 200 IDs of objects, separated by commas")
		}
		return in.list().CheckAllData()
	},
}, func(v *op.View, in ExportInput) (page op.Page[ExportedVersion], err error) {
	if err := in.Check(v); err != nil {
		return page, err
	}
	if in.Cursor == "" {
		page, err = exportPage(v, &in, position{revision: v.Revision()})
		page.Warning = cmp.Or(page.Warning, in.list().PublicWarning(v, in.ids()...))
		return page, err
	}
	at, ok := parsePosition(in.Cursor)
	if !ok || at.revision == 0 || at.revision > v.Now.Revision() {
		return page, op.ForeignCursor()
	}
	v.AtRevision(at.revision, func(past state.View) {
		then := *v
		then.View, then.At = past, audit.TimeAt(v.Now, at.revision)
		page, err = exportPage(&then, &in, at)
	})
	return page, err
})

// position is where an export continues: after an object, and in the object next after a version.
type position struct {
	revision, version uint64
	after, next       urn.ID
}

const positionFormat = "%d %d %q %q"

func (p position) cursor() op.Cursor {
	return op.Cursor(fmt.Sprintf(positionFormat, p.revision, p.version, string(p.after), string(p.next)))
}

func parsePosition(cursor string) (p position, ok bool) {
	_, err := fmt.Sscanf(cursor, positionFormat, &p.revision, &p.version, &p.after, &p.next)
	return p, err == nil
}

// pageBytes is the size of the contents at which a page ends.
const pageBytes = 1 << 20

func exportPage(v *op.View, in *ExportInput, at position) (op.Page[ExportedVersion], error) {
	found, err := in.selected(v, at.after)
	if err != nil {
		return op.Page[ExportedVersion]{}, err
	}

	page := in.page(v, at, found.Headers, found.Next)
	if next, _ := parsePosition(string(page.NextCursor)); next.after != "" || !page.HasMore {
		page.Denied = found.DeniedUpTo(next.after)
	}

	page.Warning = objects.DeniedWarning(page.Denied)
	page.OffersOmitted = found.OffersOmitted

	page = objects.WithExamination(page, found.Examination)
	page.Warning = in.list().WithLeaseWarning(v, page.Warning)

	return page, nil
}

// page returns the versions of some objects from a position on. The export continues after last, if set.
func (in *ExportInput) page(v *op.View, at position, headers []*objects.Header, last urn.ID) op.Page[ExportedVersion] {
	var items []ExportedVersion
	defer func() { RecordReads(v, items) }()

	size := 0
	for _, h := range headers {
		n := h.Version
		if at.next == h.ID {
			n = at.version + 1
		} else if in.Versions {
			n = 1
		}
		for ; n <= h.Version; n++ {
			if len(items) == in.Size() || size > pageBytes {
				return op.NewPage(items, at.cursor())
			}
			if x, ok := h.FindVersion(v, n); ok {
				e := Exported(v, h, x)
				items, size = append(items, e), size+objects.ShownSize(e.Data, e.Redacted)
			}
			at.next, at.version = h.ID, n
		}
		at = position{revision: at.revision, after: h.ID}
	}

	at.after = last
	if last == "" {
		return op.NewPage(items, "")
	}
	return op.NewPage(items, at.cursor())
}

// list returns the list of the exported objects.
func (in *ExportInput) list() *objects.ListInput {
	return &objects.ListInput{
		Type: in.Type, OwnedOnly: in.OwnedOnly, Include: in.Include, Where: in.Where, AllData: in.AllData,
		QueryOptions: in.QueryOptions,
	}
}

// selected returns the next objects of the export.
func (in *ExportInput) selected(v *op.View, after urn.ID) (found objects.Matched, err error) {
	list := in.list()
	if in.AllData || !in.Indexed() || in.IDs != "" {
		return objects.Matching(v, *list, after, in.Size(), in.ids()...)
	}

	// The cost of this walk depends only on the size of the page, and it leaves the cache of queries alone.
	g := list.VisibleTo(v)
	g.After = after
	walk := v.Authorizer.Visible(v.Now, g)
	defer walk.Close()

	for walk.Next() {
		if h, ok := objects.FindInBranch(v, walk.ID()); ok && (in.Include != "" || h.Lifecycle != objects.Tombstoned) {
			found.Headers = append(found.Headers, h)
			if len(found.Headers) == in.Size() {
				found.Next = h.ID
				return found, nil
			}
		}
	}

	if walk.More() {
		found.Next = walk.Last()
	}

	if after == "" && found.Headers == nil {
		found.Examination, err = list.ExamineEmpty(v)
	}

	return found, err
}

// Exported returns a version with the content that the caller may see. The caller must have the right to read the object.
func Exported(v *op.View, h *objects.Header, x *objects.Version) ExportedVersion {
	e := ExportedVersion{
		ID: h.ID, Type: h.Type, OwnerID: h.OwnerID, OrgID: h.OrgID, Lifecycle: h.Lifecycle,
		Version: h.NumberOf(x), CreatedAt: x.CreatedAt, CreatedBy: x.CreatedBy, Reason: x.ShownReason(v),
	}
	out := x.Output(v, objects.Recipient{Authorized: true})
	if out.Err == nil && h.IsImport() { // a partner wrote it
		var f *fault.Fault
		if out.Data, f = canon.Canonical(out.Data); f != nil {
			out = objects.Output{Err: f}
		}
	}
	e.Data = out.Data
	e.Redacted = out.Hidden()
	e.Erased = out.Err != nil
	e.Outdated = x.Outdated

	return e
}

// RecordReads is objects.RecordReads for exported versions.
func RecordReads(v *op.View, items []ExportedVersion) {
	objects.RecordReads(v, items, func(e *ExportedVersion) (urn.ID, string) { return e.ID, e.Type })
}
