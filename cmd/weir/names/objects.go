package names

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// maxLabeledTypes limits the types whose contracts are read for one output.
const maxLabeledTypes = 20

// Label has the fields by which a contract shows the objects of its type. A renamed one has several paths.
type Label []rename.Field

// Paths returns all paths of the label, as a filter spells them.
func (l Label) Paths() []string {
	return slicesx.Map(slices.Concat(l...), func(names rename.Path) string {
		return append(search.Path{search.Data}, names...).String()
	})
}

// Of returns the label's values in some data, separated by spaces. The store has applied the reader's masks.
func (l Label) Of(data op.JSON) string {
	parsed, _ := canon.Parse(data) // an erased object has no data

	var words []string
	for _, field := range l {
		if text := textOf(rename.Fields{field}.Lookup(parsed, field[0])); text != "" {
			words = append(words, text)
		}
	}

	return strings.Join(words, " ")
}

func textOf(v canon.Value) string {
	switch v.Kind {
	case canon.Null, canon.Object:
		return ""
	case canon.String:
		return strings.TrimSpace(v.Text)
	case canon.Array:
		return strings.Join(slices.DeleteFunc(slicesx.Map(v.Elems, textOf), func(s string) bool { return s == "" }), ", ")
	default:
		return string(v.Append(nil))
	}
}

// typeInOrg identifies the contracts of an object.
type typeInOrg struct {
	name string
	org  urn.ID
}

// LabelOf returns the label of a type in an organization; nil if it has none. An empty org means the call's
// organization, whose contract takes precedence over the cluster's.
func (l *Labeler) LabelOf(ctx context.Context, typ string, org urn.ID) (label Label) {
	var paths []string
	var renamed rename.Fields

	for _, c := range l.Contracts(ctx, typ, org) {
		if c.Label != nil {
			paths = c.Label
		}

		if c.Renamed != nil {
			_, renamed, _ = contract.ParseRenamed(c.Renamed) // the store has accepted it
		}
	}

	for _, text := range paths {
		if path, f := search.ParsePath(text, ""); f == nil {
			others := slices.DeleteFunc(slices.Clone(renamed.Of(path[1:])), func(p rename.Path) bool {
				return slices.Equal(p, rename.Path(path[1:]))
			})
			label = append(label, append(rename.Field{path[1:]}, others...))
		}
	}

	return label
}

// Contracts returns the contracts of a type: the cluster's, and then an organization's, as in LabelOf.
// It reads them once, and reads no more after a refusal, which the audit trail records.
func (l *Labeler) Contracts(ctx context.Context, typ string, org urn.ID) []contract.Contract {
	known, ok := l.contracts[typeInOrg{typ, org}]
	if ok || typ == "" || l.stopped || l.contractsRefused || len(l.contracts) == maxLabeledTypes {
		return known
	}

	page, err := contract.List.Call(ctx, inOrg{l.Runner, org}, contract.ListInput{Type: typ})
	if err != nil && org != "" { // the caller is not a member
		page.Items = l.Contracts(ctx, typ, "")
	}

	if l.contracts == nil {
		l.contracts = map[typeInOrg][]contract.Contract{}
	}

	l.contracts[typeInOrg{typ, org}] = page.Items
	l.contractsRefused = l.contractsRefused || (err != nil && org == "")

	return page.Items
}

// inOrg names an organization in each call, unless it is empty.
type inOrg struct {
	op.Runner
	org urn.ID
}

// Run implements op.Runner.
func (r inOrg) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if r.org != "" {
		call.Trace.OrgID = r.org
	}

	return r.Runner.Run(ctx, call)
}

// objectsByID returns some fields of the objects that the caller can list. It stops at an error. The IDs are generated
// ones, so they need no escapes in a filter.
func (l *Labeler) objectsByID(ctx context.Context, ids, fields []string) (all []objects.Object) {
	for batch := range slices.Chunk(ids, labelBatch) {
		page, err := objects.List.Call(ctx, l, objects.ListInput{
			Include: "tombstoned", Paging: full, Related: objects.Related{Fields: strings.Join(fields, ",")},
			Where: objects.Where{Filter: fmt.Sprintf("id IN ('%s')", strings.Join(batch, "','"))},
		})
		if err != nil {
			break
		}

		all = append(all, page.Items...)
	}

	return all
}

// Subject is an object of a diff.
type Subject struct {
	ID urn.ID
	// Type is empty if it is unknown.
	Type string
	// Data are used if no list has the object, as for a new one in a branch. They can be incomplete.
	Data op.JSON
}

// Labels returns the labels of some objects. It omits an object whose contracts declare none.
func (l *Labeler) Labels(ctx context.Context, subjects []Subject) map[urn.ID]string {
	l.calls = 0
	found := map[urn.ID]string{}

	var ids []string
	for _, s := range subjects {
		label := l.LabelOf(ctx, s.Type, "")
		if label != nil {
			found[s.ID] = label.Of(s.Data)
		}

		if label != nil || s.Type == "" {
			ids = append(ids, string(s.ID))
		}
	}

	l.addLabels(ctx, l.objectsByID(ctx, ids, titlePaths()), found)

	return found
}

// addLabels reads the labels of some objects, with one list for each type that has a label.
func (l *Labeler) addLabels(ctx context.Context, all []objects.Object, found map[urn.ID]string) {
	var order []typeInOrg
	ids := map[typeInOrg][]string{}

	for _, o := range all {
		kind := typeInOrg{o.Type, o.OrgID}
		if ids[kind] == nil {
			order = append(order, kind)
		}

		ids[kind] = append(ids[kind], string(o.ID))
	}

	for _, kind := range order {
		label := l.LabelOf(ctx, kind.name, kind.org)
		if label == nil {
			continue
		}

		for _, o := range l.objectsByID(ctx, ids[kind], label.Paths()) {
			found[o.ID] = label.Of(o.Data)
		}
	}
}
