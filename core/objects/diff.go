package objects

import (
	"bytes"
	"cmp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// DiffInput names two versions of an object.
type DiffInput struct {
	ID   urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	From uint64 `json:"from" op:"required,query,min=1" doc:"the version to start from"`
	To   uint64 `json:"to" op:"required,query,min=1" doc:"the version to compare with"`
}

// Change holds both values of a member that differs between two versions.
type Change struct {
	Old op.JSON `json:"old" doc:"the value in version from"`
	New op.JSON `json:"new" doc:"the value in version to"`
}

// DiffOutput lists the differences between the top-level members of two versions.
type DiffOutput struct {
	Added    map[string]op.JSON `json:"added" doc:"fields that exist only in version to"`
	Removed  map[string]op.JSON `json:"removed" doc:"fields that exist only in version from"`
	Changed  map[string]Change  `json:"changed" doc:"fields with different values"`
	Redacted []string           `json:"redacted,omitempty" doc:"the paths that redaction rules hide from you, whether or not they exist; absent if there are none"`
}

// Diff compares two versions of an object member by member.
var Diff = op.NewQuery(Ops, op.Spec[DiffInput, DiffOutput]{
	Name:    "diff",
	Summary: "Compare two versions of an object.",
	Route:   "GET /v1/objects/{id}/diff",
	Access:  op.May("read", op.Read, func(in DiffInput) op.Target { return op.Object(in.ID) }),
	Faults:  []fault.Code{fault.Erased, fault.DependencyUnavailable},
	Example: DiffInput{ID: sample.Object, From: 1, To: 2},
	Result: DiffOutput{
		Added: map[string]op.JSON{}, Removed: map[string]op.JSON{},
		Changed: map[string]Change{"title": {Old: op.JSON(`"draft"`), New: op.JSON(`"final"`)}},
	},
}, func(v *op.View, in DiffInput) (DiffOutput, error) {
	h, ok := FindInBranch(v, in.ID)
	if !ok {
		return DiffOutput{}, op.NotFound()
	}
	from, ok := h.FindVersion(v, in.From)
	to, found := h.FindVersion(v, in.To)
	if !ok || !found {
		return DiffOutput{}, op.NotFound()
	}
	v.AuditContentRead(h.ReadRecord())
	before, after := from.Output(v, Recipient{}), to.Output(v, Recipient{})
	if before.Data == nil || after.Data == nil {
		return DiffOutput{}, cmp.Or(from.whyAbsent(v, before.Data), to.whyAbsent(v, after.Data), error(op.NotFound()))
	}
	a, f := canon.Parse(before.Data)
	if f != nil {
		return DiffOutput{}, f
	}
	b, f := canon.Parse(after.Data)
	if f != nil {
		return DiffOutput{}, f
	}
	out := compare(a.Members, b.Members)
	before.IsPartial = before.IsPartial || after.IsPartial
	out.Redacted = before.Hidden()

	return out, nil
})

// compare returns the differences between two lists of members.
func compare(a, b []canon.Member) DiffOutput {
	d := DiffOutput{Removed: map[string]op.JSON{}, Changed: map[string]Change{}}
	later := make(map[string]op.JSON, len(b))
	for _, m := range b {
		later[m.Name] = m.Value.Append(nil)
	}
	for _, m := range a {
		was := op.JSON(m.Value.Append(nil))
		is, ok := later[m.Name]
		delete(later, m.Name)
		switch {
		case !ok:
			d.Removed[m.Name] = was
		case !bytes.Equal(was, is):
			d.Changed[m.Name] = Change{Old: was, New: is}
		}
	}
	d.Added = later
	return d
}
