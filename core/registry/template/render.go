// Package template returns the data of an object as the input of a command.
package template

import (
	"cmp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on templates.
var Ops = &op.Set{Noun: "template", Group: "Release", Short: "Use an object as a command's input", InOrgs: true, Doc: "Any object can be a " +
	"template: its data are the input of a command, such as object.create. It is versioned, shared, deleted and rolled back as an object."}

// RenderInput selects a version of a template, and the changes to its data.
type RenderInput struct {
	ID        urn.ID  `json:"id" op:"path,id=obj" doc:"the object"`
	Version   uint64  `json:"version,omitempty" op:"min=1" doc:"number of a version; the newest if absent"`
	Overrides op.JSON `json:"overrides,omitempty" op:"max=256KiB" doc:"a JSON merge patch (RFC 7396): null removes a field, objects are merged, and all other values replace the template's"`
}

func (in RenderInput) target() op.Target { return op.Object(in.ID) }

// publicRead returns the object also for an input with a version, by which a caller names the newest one that it has
// reviewed.
func (in RenderInput) publicRead() op.PublicRead { return op.PublicObject(in.ID) }

// Rendered is the input that a template yields.
type Rendered struct {
	Data      op.JSON `json:"data" doc:"the data of the version, with the overrides"`
	Version   uint64  `json:"version" doc:"number of the version"`
	CreatedBy urn.ID  `json:"created_by" doc:"the principal that wrote the version; with only public access, the one that created the object"`
	Foreign   bool    `json:"foreign,omitempty" doc:"true if another principal wrote the version or a change that it still contains, or if the history is too long to rule that out"`
}

// Render merges overrides into the data of an object.
var Render = op.NewQuery(Ops, op.Spec[RenderInput, Rendered]{
	Name:    "render",
	Summary: "Show the data of a template with overrides; nothing is created.",
	Doc: "There are no variables or expressions. A command runs this input with your rights, so if foreign is true, review the data and request that " +
		"version from then on. Callers from whom a rule hides fields of the object are refused.",
	Route:   "POST /v1/templates/{id}/render",
	Access:  op.PubliclyWithCredential(op.May("read", op.Read, RenderInput.target), RenderInput.publicRead),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.DependencyUnavailable},
	Example: RenderInput{ID: sample.Object, Overrides: op.JSON(`{"data":{"amount":12}}`)},
	Result:  Rendered{Data: op.JSON(`{"data":{"amount":12,"currency":"EUR"},"type":"invoice"}`), Version: 1, CreatedBy: "alice"},
}, func(v *op.View, in RenderInput) (Rendered, error) {
	h, ok := objects.FindInBranch(v, in.ID)
	if !ok || h.Lifecycle == objects.Tombstoned {
		return Rendered{}, op.NotFound()
	}
	if err := v.RequireUnredacted("read", h.ID); err != nil {
		return Rendered{}, err
	}
	op.EndProbe(v)

	onlyPublic := v.PublicIn != "" && !v.WithPublicIn("").Decide("read", op.Read, in.target()).Allowed
	if onlyPublic && in.Version != 0 && in.Version != h.Version {
		return Rendered{}, op.NotFound()
	}

	x, data, ok := load(v, h, cmp.Or(in.Version, h.Version))
	if !ok {
		return Rendered{}, op.NotFound()
	}
	v.AuditContentRead(h.ReadRecord())

	out := Rendered{Version: h.NumberOf(x), CreatedBy: x.CreatedBy, Foreign: onlyPublic || isForeign(v, h, x, data)}
	if onlyPublic { // the public does not learn the authors of later versions
		out.CreatedBy = h.CreatedBy
	}

	if len(in.Overrides) > 0 {
		overrides, f := canon.Parse(in.Overrides)
		if f != nil {
			return Rendered{}, f
		}
		data = canon.Merge(data, overrides)
	}
	out.Data = data.Append(nil)
	return out, nil
})

// load returns a version and its data. It returns false if the version does not exist or its content cannot be opened.
func load(v *op.View, h *objects.Header, number uint64) (x *objects.Version, data canon.Value, ok bool) {
	if x, ok = h.FindVersion(v, number); !ok {
		return nil, data, false
	}
	out := x.Output(v, objects.Recipient{Verbatim: true})
	data, f := canon.Parse(out.Data)
	return x, data, out.Err == nil && f == nil
}
