package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
)

// maxWalks is the number of walks that a count takes. Each walk has its own limit.
const maxWalks = 10

// CountInput filters the objects that the caller can see.
type CountInput struct {
	Type      string `json:"type,omitempty" op:"query,max=128" doc:"count only objects of this type"`
	OwnedOnly bool   `json:"owned_only,omitempty" op:"query" doc:"count only objects that you own"`
	Include   string `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: also count your deleted objects"`
	GroupBy   string `json:"group_by,omitempty" op:"query,max=4096" doc:"a path, such as data.status: also count its 100 most frequent values"`
	Where
}

// Counted is the result of a count, which may be incomplete.
type Counted struct {
	Count    uint64 `json:"count" doc:"number of objects"`
	Complete bool   `json:"complete" doc:"false if the count stopped early, so that there may be more"`
	// Groups is a pointer, so that programs can compare two results.
	Groups *[]Group `json:"groups,omitempty" doc:"with group_by: the most frequent values, in descending order"`
	// OffersOmitted is as in op.Page.
	OffersOmitted bool `json:"offers_omitted,omitempty" doc:"for an agent: objects that are only offered to its user were not counted"`
}

// Group is a value and the number of objects that have it.
type Group struct {
	Value op.Value `json:"value" doc:"the value, or an element of a list; null stands for objects without one"`
	Count uint64   `json:"count" doc:"number of objects"`
}

// Count counts the objects that the caller can see.
var Count = op.NewQuery(Ops, op.Spec[CountInput, Counted]{
	Name:    "count",
	Summary: "Count the objects that you can see, also by their data.",
	Doc:     "Without filter, search, scope_id, environment_id and group_by, the count stops after about 10,000 objects.",
	Schema:  3,
	Faults:  []fault.Code{fault.ValidationFailed, fault.NotFound},
	Route:   "GET /v1/objects/count",
	Access:  op.Anyone("list"),
	Example: CountInput{Type: "note"},
	Result:  Counted{Count: 42, Complete: true},
}, func(v *op.View, in CountInput) (Counted, error) {
	if err := in.Check(v); err != nil {
		return Counted{}, err
	}
	list := ListInput{Type: in.Type, OwnedOnly: in.OwnedOnly, Include: in.Include, Where: in.Where}
	if in.Where != (Where{}) || in.GroupBy != "" {
		return countByData(v, &list, in.GroupBy)
	}
	query := list.VisibleTo(v)
	var out Counted
	for range maxWalks {
		walk := v.Authorizer.Visible(v.Now, query)
		for walk.Next() {
			if _, ok := currentHeader(v, walk, in.Include != ""); ok {
				out.Count++
			}
		}
		out.Complete, query.After = !walk.More(), walk.Last()
		walk.Close()
		if out.Complete {
			break
		}
	}
	return out, nil
})

func countByData(v *op.View, in *ListInput, groupBy string) (Counted, error) {
	q, f := newQuery(v, in)
	if f != nil {
		return Counted{}, f
	}
	o, tally := search.Options{Count: true}, search.NewTally()
	if groupBy != "" {
		path, f := search.ParsePath(groupBy, "group_by")
		if f != nil {
			return Counted{}, f
		}
		q.Select(path)
		o.Collect = tally.Add
	}
	found, err := q.run(o)
	out := Counted{Count: found.Count, Complete: !found.Incomplete}
	if groupBy != "" {
		groups := tally.Top()
		out.Groups = new(make([]Group, len(groups)))
		for i, g := range groups {
			(*out.Groups)[i] = Group{g.Value.JSON().Append(nil), g.Count}
		}
	}
	return out, err
}
