package objects

import "github.com/weir-store/weir/core/op"

// maxWalks is the number of walks that a count takes. Each walk has its own limit.
const maxWalks = 10

// CountInput filters the objects that the caller can see.
type CountInput struct {
	Type      string `json:"type,omitempty" op:"query,max=128" doc:"count only objects of this type"`
	OwnedOnly bool   `json:"owned_only,omitempty" op:"query" doc:"count only objects that you own"`
	Include   string `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: also count your deleted objects"`
}

// Counted is the result of a count, which may be incomplete.
type Counted struct {
	Count    uint64 `json:"count" doc:"number of objects"`
	Complete bool   `json:"complete" doc:"false if the count stopped early, after about 10,000 objects: there may be more"`
}

// Count counts the objects that the caller can see, up to about 10,000.
var Count = op.NewQuery(Ops, op.Spec[CountInput, Counted]{
	Name:    "count",
	Summary: "Count the objects that you can see, up to about 10,000.",
	Route:   "GET /v1/objects/count",
	Access:  op.Anyone("list"),
	Example: CountInput{Type: "note"},
	Result:  Counted{Count: 42, Complete: true},
}, func(v *op.View, in CountInput) (Counted, error) {
	query := op.ObjectQuery{
		Principal: v.Caller.ID, Time: v.Time, Environment: v.Trace.EnvironmentID, OrgID: v.OrgID(), Type: in.Type, Owned: in.OwnedOnly,
	}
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
