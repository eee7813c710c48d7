package blob

import (
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// ListInput selects files of an object.
type ListInput struct {
	ID      urn.ID `json:"id" op:"path,id=obj" doc:"the object that the files belong to"`
	Prefix  string `json:"prefix,omitempty" op:"query,blank,max=4096" doc:"only files whose keys begin with this text, such as reports/"`
	Key     string `json:"key,omitempty" op:"query,max=4096" doc:"only the file with this key"`
	Filter  string `json:"filter,omitempty" op:"query" doc:"a condition as in object.list, such as data.size > 1000 AND data.metadata.lang = 'en'"`
	Include string `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: also list deleted files, if you own the object"`
	op.Paging
}

func (in *ListInput) normalize() *fault.Fault {
	switch {
	case in.Key != "" && in.Prefix != "":
		return fault.InvalidInput("/prefix", "one-of", "specify either key or prefix, but not both")
	case in.Key != "":
		return normalizeKey(&in.Key)
	case !utf8.ValidString(in.Prefix):
		return fault.Invalid("/prefix", "must be UTF-8")
	}
	in.Prefix = canon.Compose(in.Prefix)
	return nil
}

func (in ListInput) publicRead() op.PublicRead { return op.PublicObject(in.ID) }

// List lists the files of an object.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[File]]{
	Name:      "list",
	Summary:   "List the files of an object, in the order of their keys.",
	Route:     "GET /v1/objects/{id}/files",
	Access:    op.Publicly(op.May("read", op.Read, func(in ListInput) op.Target { return op.Object(in.ID) }), ListInput.publicRead),
	Faults:    []fault.Code{fault.NotFound, fault.ValidationFailed, fault.LimitExceeded, fault.InvalidCursor},
	Example:   ListInput{ID: sample.Object, Prefix: "notes/"},
	Result:    op.NewPage([]File{exampleFile}, ""),
	Normalize: (*ListInput).normalize,
}, func(v *op.View, in ListInput) (none op.Page[File], _ error) {
	parent, err := shownParent(v, in.ID)
	if err == nil {
		_, err = activeParent(v.Now, in.ID)
	}
	if err != nil {
		return none, err
	}
	q, err := in.query(v)
	if err != nil {
		return none, err
	}
	page, err := parent.ListFiles(v, q)
	if err != nil {
		return none, err
	}
	files := make([]File, len(page.Items))
	for i, o := range page.Items {
		if files[i], err = withETag(v, o); err != nil {
			return none, err
		}
	}
	out := op.NewPage(files, page.NextCursor)
	out.Total = page.Total
	return out, nil
})

// query returns the query of the input. The active file with a key is found without a search.
func (in *ListInput) query(v *op.View) (objects.FileQuery, error) {
	q := objects.FileQuery{Prefix: in.Prefix + in.Key, Exact: in.Key != "", Filter: in.Filter, Include: in.Include, Paging: in.Paging}
	if in.Key == "" || in.Include != "" {
		return q, nil
	}
	s, err := lookUp(v, in.ID, in.Key)
	if err == nil {
		q.Only = []urn.ID{s.FileID}
	}
	return q, err
}

// withETag completes the newest version of a file.
func withETag(v *op.View, o objects.Object) (File, error) {
	if o.Lifecycle != objects.Active {
		return File{Object: o}, nil
	}
	x, _ := objects.FindVersion(v, o.ID, o.Version)
	digest, err := nameOf(v, o.ParentID, x)
	return File{o, etagOf(findName(v, o.ParentID, digest).Generation, o.Version)}, err
}
