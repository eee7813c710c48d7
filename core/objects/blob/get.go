package blob

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// GetInput selects the bytes of a file.
type GetInput struct {
	ID      urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	Key     string `json:"key" op:"path" doc:"the name of the file"`
	Version uint64 `json:"version,omitempty" op:"query,min=1" doc:"number of a version; the newest if absent"`
	Inline  bool   `json:"inline,omitempty" op:"query" doc:"let a browser show the file, if it is a raster image, audio, video, plain text or PDF"`
	// Range is evaluated by the HTTP server.
	Range string `json:"range,omitempty" op:"header=Range,blank" doc:"a part of the file, such as bytes=0-1023; the status is then 206"`
}

// publicRead returns the object also for an input with a version, by which a client continues the download of the newest one.
func (in GetInput) publicRead() op.PublicRead { return op.PublicObject(in.ID) }

// Get returns the bytes of a file.
var Get = op.NewDownload(Ops, op.Spec[GetInput, op.Raw]{
	Name:      "get",
	Summary:   "Download a file.",
	Doc:       "The download breaks off when you lose access. The header Repr-Digest has the SHA-256 of the whole file.",
	Route:     "GET /v1/objects/{id}/files/{key...}",
	Access:    op.Publicly(op.May("read", op.Read, func(in GetInput) op.Target { return op.Object(in.ID) }), GetInput.publicRead),
	Faults:    []fault.Code{fault.NotFound, fault.ValidationFailed, fault.RangeNotSatisfiable, fault.Erased, fault.DataDamaged, fault.DependencyUnavailable, fault.RateLimited},
	Example:   GetInput{ID: sample.Object, Key: "notes/hello.txt"},
	Normalize: func(in *GetInput) *fault.Fault { return normalizeKey(&in.Key) },
	Needs:     keyService,
}, func(v *op.View, in GetInput) (*op.Content, error) {
	h, generation, err := find(v, in.ID, in.Key)
	if err != nil {
		return nil, err
	}

	if err := checkBearer(v, h.ID); err != nil {
		return nil, err
	}

	version := cmp.Or(in.Version, h.Version)
	check := readable(h, v.Past())
	if version != h.Version && v.PublicIn != "" {
		check = withoutPublic(check)
		if err := check(v); err != nil {
			return nil, err
		}
	}

	x, ok := objects.FindVersion(v, h.ID, version)
	if !ok {
		return nil, op.NotFound()
	}

	data, _, err := x.OpenUnmasked(v)
	if err = cmp.Or(objects.CheckErased(v, h.ID), err); err != nil {
		return nil, err
	}

	out, err := LocateVersion(v, x, data)
	if err != nil {
		return nil, err
	}

	out.Name = in.Key[strings.LastIndexByte(in.Key, '/')+1:]
	out.Inline = in.Inline
	out.Outdated = x.Outdated
	out.Version, out.Readable = etagOf(generation, version), check
	out.View = h.TagView(v)
	v.AuditContentRead(h.ReadRecord())
	return out, nil
})

// LocateVersion returns the bytes of a version of a file, which has the given data.
func LocateVersion(v *op.View, x *objects.Version, data op.JSON) (*op.Content, error) {
	d := decode(data)
	c, ok := findContent(v, x, d.SHA256)
	if !ok {
		return nil, op.NotFound()
	}

	out, err := Locate(v, c.Ref)
	if err != nil {
		return nil, err
	}

	out.Download = op.Download{ContentType: d.ContentType, SHA256: d.SHA256, Size: d.Size}

	return out, nil
}

// checkBearer returns an error for a download by a link that a rule has ended.
func checkBearer(v *op.View, file urn.ID) error {
	if !v.Caller.ByFileLink {
		return nil
	}
	return mayLinkDownload(v, file)
}

// withoutPublic returns a check in which public access does not count, since the public reads only the newest version.
func withoutPublic(check func(v *op.View) error) func(v *op.View) error {
	return func(v *op.View) error { return check(v.WithPublicIn("")) }
}

// readable returns the check of a running download. A deletion ends it, unless it is of the past.
func readable(file *objects.Header, past bool) func(v *op.View) error {
	return func(v *op.View) error {
		if err := v.RequireLevel("read", op.Read, op.Object(file.ID)); err != nil || past {
			return err
		}
		if err := checkBearer(v, file.ID); err != nil {
			return err
		}
		if _, err := activeParent(v, file.ID); err != nil {
			return err
		}
		_, err := activeParent(v, file.ParentID)
		return err
	}
}
