package verbs

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// showData makes the table of a list of objects show their data.
func (v *verb) showData() {
	v.layout.Arrange = func(items []json.RawMessage) []string {
		var in objects.ListInput
		_ = json.Unmarshal(v.lookup.call.Input, &in) // the store has accepted it
		return v.lookup.objectColumns(&in, summarize(items))
	}
}

// objectSummary describes the objects of a list.
type objectSummary struct {
	types, members map[string]bool
	orgs           map[urn.ID]bool
	tombstoned     bool
}

func summarize(items []json.RawMessage) objectSummary {
	s := objectSummary{types: map[string]bool{}, members: map[string]bool{}, orgs: map[urn.ID]bool{}}
	for _, raw := range items {
		var o struct {
			Type, Lifecycle string
			OrgID           urn.ID `json:"org_id"`
			Data            map[string]json.RawMessage
		}
		_ = json.Unmarshal(raw, &o) // the table shows what it can
		s.types[o.Type], s.orgs[o.OrgID] = true, true
		s.tombstoned = s.tombstoned || o.Lifecycle == "tombstoned"
		for name := range o.Data {
			s.members[name] = true
		}
	}
	return s
}

// objectColumns returns the columns for a list: the members of one type, or a summary of the data of several, and the paths of the query.
func (l *lookup) objectColumns(in *objects.ListInput, s objectSummary) []string {
	columns := []string{"id", "draft?!", "erased?!", "origin.redacted?!", "origin.outdated?!"}
	if in.Type == "" {
		columns = append(columns, "type!")
	}
	if s.tombstoned {
		columns = append(columns, "lifecycle")
	}
	if in.Referrers != "" {
		columns = append(columns, "referrers.*")
	}
	if in.Search != "" {
		columns = append(columns, "match.path?", "match.snippet?!")
	}

	columns = append(columns, l.dataColumns(in, s)...)

	var q search.Query
	if in.Filter != "" {
		_ = q.Where(in.Filter) // the store has accepted it
	}
	if in.Order != "" {
		_ = q.OrderBy(in.Order)
	}
	for _, p := range q.Paths() {
		columns = append(columns, p.String()+"!")
	}

	if len(s.types) > 1 && in.Fields == "" {
		columns = append(columns, "data")
	}

	return append(columns, "accepted?", "version?", "updated_at?", "owner_id?")
}

// dataColumns returns the label, the members of the contract in its order, and then the others. A list of several types
// has only their labels and titles.
func (l *lookup) dataColumns(in *objects.ListInput, s objectSummary) (columns []string) {
	titles := slices.DeleteFunc(slices.Clone(names.TitleMembers), func(name string) bool { return !s.members[name] })
	members := titles
	if len(s.types) == 1 || in.Fields != "" {
		members = slices.Concat(titles, slices.Sorted(maps.Keys(s.members)))
	}

	if in.Fields == "" {
		var declared []string
		columns, declared = l.fromContracts(s)
		members = append(declared, members...)
	}

	hasLabel := len(columns) > 0
	for _, name := range members {
		columns = append(columns, dataPath(name))
	}

	if len(s.types) == 1 && in.Search == "" && len(members) > 0 && !hasLabel {
		columns = append(columns, dataPath(slices.Concat(titles, members)[0])+"!") // it keeps its position
	}

	return columns
}

func dataPath(members ...string) string { return append(search.Path{search.Data}, members...).String() }

// fromContracts returns the columns for the labels of some objects, and the members in their contracts if they have one
// type.
func (l *lookup) fromContracts(s objectSummary) (labels, members []string) {
	if l.endpoint.Token == "" {
		return nil, nil
	}

	var org urn.ID
	delete(s.orgs, "")
	if l.endpoint.Org == "" && len(s.orgs) == 1 { // a call sees the contracts of the organization that it names
		org = slices.Collect(maps.Keys(s.orgs))[0]
	}

	ctx, cancel := context.WithTimeout(l.command.Context(), lookupTimeout)
	defer cancel()

	for _, typ := range slices.Sorted(maps.Keys(s.types)) {
		paths := l.LabelOf(ctx, typ, org).Paths()
		if len(s.types) > 1 {
			labels = append(labels, slicesx.Map(paths, func(path string) string { return path + "?" })...)
			continue
		}

		labels = slicesx.Map(paths, func(path string) string { return path + "?!" })
		members = membersIn(l.Contracts(ctx, typ, org))
	}

	return labels, members
}

// contractMembers returns the members in the contracts of a type. It ignores errors.
func contractMembers(ctx context.Context, r op.Runner, objectType string) []string {
	page, _ := contract.List.Call(ctx, r, contract.ListInput{Type: objectType})
	return membersIn(page.Items)
}

// membersIn returns the members in some contracts. An organization's contract comes first.
func membersIn(contracts []contract.Contract) (members []string) {
	for _, c := range slices.Backward(contracts) {
		members = append(members, c.Fields()...)
	}

	return members
}

// dataPaths returns the paths in the contracts and in the newest objects of a type, which may be empty. It ignores errors.
func dataPaths(ctx context.Context, r op.Runner, objectType string) (paths []string) {
	const samples = 10
	if objectType != "" {
		for _, name := range contractMembers(ctx, r, objectType) {
			paths = append(paths, dataPath(name))
		}
	}
	page, _ := objects.List.Call(ctx, r, objects.ListInput{Type: objectType, Order: "-created_at", Paging: op.Paging{Limit: samples}})
	for _, o := range page.Items {
		data, _ := canon.Parse(o.Data) // an erased object has none
		for _, m := range data.Members {
			paths = append(paths, dataPath(m.Name))
			for _, inner := range m.Value.Members {
				paths = append(paths, dataPath(m.Name, inner.Name))
			}
		}
	}
	return paths
}
