package deployments

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// The values of VersionChange.Change.
const (
	Added   = "added"
	Changed = "changed"
	Removed = "removed"
)

// VersionChange is an object in which a deployment differs from the current one of its target.
type VersionChange struct {
	ID          urn.ID `json:"id" doc:"ID of the object"`
	Change      string `json:"change" doc:"added, changed or removed"`
	FromVersion uint64 `json:"from_version,omitempty" doc:"its version in the current deployment; absent if it is added"`
	ToVersion   uint64 `json:"to_version,omitempty" doc:"its version in this deployment; absent if it is removed"`
}

// changes returns the objects in which a deployment differs from the current one, ordered by ID. It omits those that the caller cannot
// read, and reports whether there are any. The objects of both deployments, or their digests, reveal that already.
func (d *Summary) changes(v *op.View, c *content) (all []VersionChange, omitted bool) {
	deployed := map[urn.ID]uint64{}
	var before []Object
	if current, ok := find(v, progressOf(v, d.TargetID).CurrentID); ok {
		before = current.content(v).Objects
	}
	for _, o := range before {
		deployed[o.ID] = o.Version
	}
	for _, o := range c.Objects {
		switch from := deployed[o.ID]; from {
		case o.Version:
		case 0:
			all = append(all, VersionChange{ID: o.ID, Change: Added, ToVersion: o.Version})
		default:
			all = append(all, VersionChange{ID: o.ID, Change: Changed, FromVersion: from, ToVersion: o.Version})
		}
		delete(deployed, o.ID)
	}
	for _, o := range before {
		if deployed[o.ID] != 0 {
			all = append(all, VersionChange{ID: o.ID, Change: Removed, FromVersion: o.Version})
		}
	}
	slices.SortFunc(all, func(a, b VersionChange) int { return cmp.Compare(a.ID, b.ID) })
	total := len(all)
	all = slices.DeleteFunc(all, func(c VersionChange) bool { return !v.Decide("read", op.Read, op.Object(c.ID)).Allowed })
	return all, len(all) < total
}

// Difference is a VersionChange with its fields.
type Difference struct {
	VersionChange
	Type   string              `json:"type" doc:"the type of the object"`
	Fields *objects.DiffOutput `json:"fields,omitempty" doc:"the fields that differ, as object.diff shows them; absent if the content was erased, or if your credential may not read objects"`
}

// Columns implements op.Tabular.
func (Difference) Columns() []string {
	return []string{"id", "type", "change", "from_version", "to_version"}
}

// DiffInput selects a page of the differences of a deployment.
type DiffInput struct {
	Input
	op.Paging
}

// Diff compares a deployment with the current one.
var Diff = op.NewQuery(Ops, op.Spec[DiffInput, op.Page[Difference]]{
	Name: "diff", Summary: "Compare a deployment with the current one of its target.", Route: "GET /v1/deployments/{id}/diff",
	Doc:    "It lists the objects that are added, changed or removed, with their fields. It omits objects that you cannot read, and then has a warning.",
	Access: op.Anyone("read").InHandler(owned.ScopeMember.String(), fault.NotFound), Faults: []fault.Code{fault.DependencyUnavailable},
	Cursor: []string{urn.PrefixObject}, Example: DiffInput{Input: Input{example.ID}},
	Result: op.NewPage([]Difference{{VersionChange{sample.Object, Changed, 1, 2}, "page", &objects.DiffOutput{
		Added: map[string]op.JSON{}, Removed: map[string]op.JSON{},
		Changed: map[string]objects.Change{"title": {Old: op.JSON(`"draft"`), New: op.JSON(`"final"`)}},
	}}}, ""),
}, func(v *op.View, in DiffInput) (none op.Page[Difference], _ error) {
	d, err := findToRead(v, in.ID)
	if err != nil {
		return none, err
	}
	changes, omitted := d.changes(v, d.content(v))
	changes = slices.DeleteFunc(changes, func(c VersionChange) bool { return c.ID <= urn.ID(in.Cursor) })
	var rows op.Page[*VersionChange]
	for i := range changes {
		if i == in.Size() {
			rows.NextCursor = op.Cursor(changes[i-1].ID)
			break
		}
		rows.Items = append(rows.Items, &changes[i])
	}
	page := fill(rows, func(c *VersionChange) (Difference, urn.ID) { return c.withFields(v), c.ID })
	if omitted {
		page.Warning = "the deployment also differs in objects that you cannot read"
	}
	return page, nil
})

func (c *VersionChange) withFields(v *op.View) Difference {
	h, _ := objects.Find(v, c.ID)
	out := Difference{VersionChange: *c, Type: h.Type}
	if objects.HasReadScope(v, c.ID) {
		out.Fields = h.CompareVersions(v, c.FromVersion, c.ToVersion)
	}
	return out
}
