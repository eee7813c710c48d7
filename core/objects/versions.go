package objects

import (
	"cmp"
	"encoding/hex"
	"iter"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// VersionsInput selects an object and the order of its versions.
type VersionsInput struct {
	ID    urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	Order string `json:"order,omitempty" op:"query,enum=version|-version" doc:"version (oldest first) if absent"`
	op.Paging
}

// VersionInfo describes one version of an object.
type VersionInfo struct {
	ObjectID  urn.ID     `json:"object_id" doc:"the object"`
	Version   uint64     `json:"version" doc:"number of the version, from 1 without gaps"`
	CreatedAt state.Time `json:"created_at" doc:"time at which the version was written"`
	CreatedBy urn.ID     `json:"created_by" doc:"the principal that wrote it"`
	// OnBehalfOf is set only for versions written by an agent or in an impersonation.
	OnBehalfOf    urn.ID      `json:"on_behalf_of,omitempty" doc:"the user for whom an agent or an impersonator wrote it, if any"`
	Reason        string      `json:"change_reason" doc:"reason that the writer stated"`
	Origin        string      `json:"origin" doc:"how the version was created: write, restore, rollback, import, or rebase for a draft that takes over the changes of its original"`
	Checksum      string      `json:"checksum" doc:"commitment to the data"`
	Data          op.JSON     `json:"data,omitempty" doc:"the content"`
	OriginVersion uint64      `json:"origin_version,omitempty" doc:"for an import, the number of this version at the partner"`
	Outdated      bool        `json:"outdated,omitempty" doc:"for an import, true if the partner had a newer version that was not stored"`
	Tier          string      `json:"tier" doc:"hot for a version in the tables, cold for one in the file store"`
	Redacted      []string    `json:"redacted,omitempty" doc:"the paths that redaction rules hide from you, whether or not they exist, and * in a copy from which the partner has hidden fields; absent if there are none"`
	Erased        bool        `json:"erased,omitempty" doc:"true if the content was erased, so that data is absent"`
	MergedFrom    *MergedFrom `json:"merged_from,omitempty" op:"brief=environment_id" doc:"set if environment.merge has written the version"`
}

// TableColumns implements op.Listed.
func (VersionInfo) TableColumns() []string {
	return []string{
		"version", "created_at!", "created_by_name!", "on_behalf_of?", "change_reason", "merged_from?", "erased?!",
		"outdated?!", "redacted?!", "data!", "origin",
	}
}

// ETagVersion returns the version in the ETag header of the response.
func (i VersionInfo) ETagVersion() uint64 { return i.Version }

// Versions lists the versions of an object.
var Versions = op.NewQuery(Ops, op.Spec[VersionsInput, op.Page[VersionInfo]]{
	Name:    "versions",
	Schema:  2,
	Summary: "List the versions of an object, oldest first by default.",
	Route:   "GET /v1/objects/{id}/versions",
	Access:  op.May("read", op.Read, func(in VersionsInput) op.Target { return op.Object(in.ID) }),
	Faults:  []fault.Code{fault.DependencyUnavailable},
	Example: VersionsInput{ID: sample.Object},
	Result:  op.NewPage([]VersionInfo{exampleInfo}, ""),
	Validate: func(in *VersionsInput) *fault.Fault {
		if _, err := strconv.ParseUint(in.Cursor, 10, 64); in.Cursor != "" && err != nil {
			return op.ForeignCursor()
		}
		return nil
	},
}, func(v *op.View, in VersionsInput) (op.Page[VersionInfo], error) {
	h, ok := FindInBranch(v, in.ID)
	if !ok {
		return op.Page[VersionInfo]{}, op.NotFound()
	}
	v.AuditContentRead(h.ReadRecord())
	after, _ := strconv.ParseUint(in.Cursor, 10, 64) // 0 without a cursor
	reverse := in.Order == "-version"
	if reverse && (in.Cursor == "" || after > h.Version) {
		after = h.Version + 1
	}
	var items []VersionInfo
	size := 0
	for x := range h.versionsAfter(v, after, reverse) {
		item := info(v, h, x)
		items = append(items, item)
		size += ShownSize(item.Data, item.Redacted)
		if len(items) == in.Size() || size > pageBytes {
			return op.NewPage(items, op.CursorOf(item.Version)), nil
		}
	}
	return op.NewPage(items, ""), nil
})

// versionsAfter returns the versions of the object above a number, or with reverse below it.
func (h *Header) versionsAfter(v *op.View, after uint64, reverse bool) iter.Seq[*Version] {
	return func(yield func(*Version) bool) {
		if h.draft != nil { // the rows belong to two objects
			for n := next(after, reverse); 1 <= n && n <= h.Version; n = next(n, reverse) {
				if x, ok := h.FindVersion(v, n); !ok || !yield(x) {
					return
				}
			}
			return
		}
		r := state.Range{Prefix: state.Key(key.ObjectVersion, h.ID), After: state.Key(key.ObjectVersion, h.ID, after), Reverse: reverse}
		for x := range versions.Scan(v.Now, r) { // see FindVersion
			if x.Number > h.Version || !yield(x) {
				return
			}
		}
	}
}

func next(n uint64, reverse bool) uint64 {
	if reverse {
		return n - 1
	}
	return n + 1
}

// pageBytes is the size of the contents at which a page ends, regardless of the number of
// items.
const pageBytes = 1 << 20

// ShownSize returns the bytes that an item adds to a page: its content as the caller gets it, and the hidden paths.
func ShownSize(data op.JSON, redacted []string) int {
	size := len(data)
	for _, path := range redacted {
		size += len(path)
	}
	return size
}

// info returns the representation of a version, with the content that the caller may see.
func info(v *op.View, h *Header, x *Version) VersionInfo {
	c := x.Output(v, Recipient{})
	return VersionInfo{
		ObjectID: h.ID, Version: h.NumberOf(x), CreatedAt: x.CreatedAt, CreatedBy: x.CreatedBy, OnBehalfOf: x.OnBehalfOf,
		Reason: x.ShownReason(v), Origin: x.Origin, Checksum: hex.EncodeToString(x.Commitment[:]), Data: c.Data,
		OriginVersion: x.OriginVersion, Tier: x.Tier(), Redacted: c.Hidden(), Erased: c.Erased(), MergedFrom: x.Merged,
		Outdated: x.Outdated,
	}
}

var exampleInfo = VersionInfo{
	ObjectID: sample.Object, Version: 1, CreatedAt: sample.Time, CreatedBy: "alice", Reason: "created",
	Origin: OriginWrite, Tier: TierHot, Checksum: exampleSum, Data: op.JSON(`{"title":"draft"}`),
}

// VersionInput selects one version of an object.
type VersionInput struct {
	ID      urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	Version uint64 `json:"version" op:"path,min=1" doc:"the number of the version"`
}

// GetVersion returns one version of an object. Callers that can see a deleted object can
// read its versions too.
var GetVersion = op.NewQuery(Ops, op.Spec[VersionInput, VersionInfo]{
	Name:    "get_version",
	Summary: "Show one version of an object.",
	Route:   "GET /v1/objects/{id}/versions/{version}",
	Access:  op.May("read", op.Read, func(in VersionInput) op.Target { return op.Object(in.ID) }),
	Faults:  []fault.Code{fault.Erased, fault.DependencyUnavailable},
	Example: VersionInput{ID: sample.Object, Version: 1},
	Result:  exampleInfo,
}, func(v *op.View, in VersionInput) (VersionInfo, error) { return getVersion(v, in.ID, in.Version) })

// CurrentInput selects an object.
type CurrentInput struct {
	ID urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
}

// CurrentVersion returns the newest version of an object.
var CurrentVersion = op.NewQuery(Ops, op.Spec[CurrentInput, VersionInfo]{
	Name:    "current_version",
	Summary: "Show the newest version of an object, with its author, time and reason.",
	Route:   "GET /v1/objects/{id}/versions/current",
	Access:  op.May("read", op.Read, func(in CurrentInput) op.Target { return op.Object(in.ID) }),
	Faults:  []fault.Code{fault.Erased, fault.DependencyUnavailable},
	Example: CurrentInput{ID: sample.Object},
	Result:  exampleInfo,
}, func(v *op.View, in CurrentInput) (VersionInfo, error) { return getVersion(v, in.ID, 0) })

// getVersion returns a version of an object; number 0 is the newest.
func getVersion(v *op.View, id urn.ID, number uint64) (VersionInfo, error) {
	h, ok := FindInBranch(v, id)
	if !ok {
		return VersionInfo{}, op.NotFound()
	}
	number = cmp.Or(number, h.Version)
	x, ok := h.FindVersion(v, number)
	if !ok {
		return VersionInfo{}, op.NotFound()
	}
	out := info(v, h, x)
	if err := x.whyAbsent(v, out.Data); err != nil {
		return VersionInfo{}, err
	}
	v.AuditContentRead(h.ReadRecord())
	return out, nil
}
