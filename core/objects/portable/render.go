package portable

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// RenderInput is a list of objects, with the form of its file.
type RenderInput struct {
	Format  string `json:"format" op:"query,required,enum=csv|json" doc:"csv for a table, or json for an array of objects"`
	Columns string `json:"columns,omitempty" op:"query,max=32768" doc:"up to 256 paths, such as id,data.title,data.customer->data.name; without them, json has all data"`
	AsOf    string `json:"as_of,omitempty" op:"query,max=64" doc:"an earlier state: a revision, or a time in RFC 3339"`

	Type          string     `json:"type,omitempty" op:"query,max=128" doc:"only objects of this type"`
	OwnedOnly     bool       `json:"owned_only,omitempty" op:"query" doc:"only objects that you own, without offers"`
	Include       string     `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: also your deleted objects"`
	Order         string     `json:"order,omitempty" op:"query,max=4096" doc:"the order of the rows, as in object.list"`
	AllData       bool       `json:"all_data,omitempty" op:"query" doc:"the objects of all owners, of one type; requires the permission data.read"`
	CreatedAfter  state.Time `json:"created_after,omitzero" op:"query" doc:"only objects created after this time"`
	CreatedBefore state.Time `json:"created_before,omitzero" op:"query" doc:"only objects created before this time"`
	UpdatedAfter  state.Time `json:"updated_after,omitzero" op:"query" doc:"only objects whose newest version was written after this time"`
	UpdatedBefore state.Time `json:"updated_before,omitzero" op:"query" doc:"only objects whose newest version was written before this time"`
	objects.Where
	op.Paging
	objects.QueryOptions
}

// FilePart is a piece of a file.
type FilePart struct {
	Text     string `json:"text" doc:"the next characters of the file"`
	Objects  int    `json:"objects" doc:"the number of objects in them"`
	Redacted int    `json:"redacted" doc:"the number of those with a column that is hidden from you, or erased"`
}

// ListsAllData implements op.AllDataLister.
func (FilePart) ListsAllData() {}

// Render writes the pages of objects.List as a file, for clients that do not have the code of weir export.
var Render = op.NewComposite(Ops, op.Spec[RenderInput, op.Page[FilePart]]{
	Name:    "render",
	Schema:  4,
	Summary: "List objects as the parts of a CSV or JSON file, as of one revision.",
	Doc: "Each page has one part, and the texts of all pages in their order are the file. CSV has the form of weir export --fields. " +
		"The node calls object.list with your credential, so a key needs that permission scope too. " +
		"All pages have the data of the first page's revision, except for a list that needs public access: " +
		"each of its pages has the newest data.",
	Route:   "GET /v1/objects/render",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.ValidationFailed, fault.InvalidCursor, fault.LimitExceeded, fault.NotFound},
	Example: RenderInput{Format: "csv", Columns: "data.title", Type: "note"},
	Result:  op.NewPage([]FilePart{{Text: "title\r\ndraft\r\n", Objects: 1}}, ""),
}, 0)
