package connector

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// GetInput selects a connector.
type GetInput struct {
	ID       urn.ID   `json:"id" op:"path,id=con" doc:"ID of the connector"`
	Progress Progress `json:"-"`
}

func askLeader(env op.Env, in *GetInput) (string, error) {
	all, err := progressFor(env, in.ID)
	in.Progress = all[in.ID]
	return "", err
}

// progressFor asks the leader for its progress, if the caller may see the progress of a connector; of any if id is empty.
func progressFor(env op.Env, id urn.ID) (map[urn.ID]Progress, error) {
	needed := false
	err := env.Glance(func(v *op.View) {
		needed = slices.ContainsFunc(Open(v), func(c *Row) bool { return (id == "" || c.ID == id) && knows(v, c) })
	})
	if !needed {
		return nil, err
	}
	return op.Use[Network](env).Progress(env.Context()), nil
}

func get(v *op.View, in GetInput) (Connector, error) {
	c, err := findVisible(v, "read", in.ID)
	if err != nil {
		return Connector{}, err
	}
	shown, _ := describeForCaller(v, c, in.Progress)
	return shown, nil
}

// Get returns a connector.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Connector]{
	Name:    "get",
	Summary: "Show a connector with its partner, agreement and status.",
	Route:   "GET /v1/connectors/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: ExampleID},
	Result:  example,
	Needs:   []op.Service{needsNetwork},
	Prepare: askLeader,
}, get)

// GetStatus returns the status of a connector.
var GetStatus = op.NewQuery(Ops, op.Spec[GetInput, Status]{
	Name:    "status",
	Summary: "Show whether a connector works: its lease, backlog and last problem.",
	Route:   "GET /v1/connectors/{id}/status",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: ExampleID},
	Result:  example.Status,
	Needs:   []op.Service{needsNetwork},
	Prepare: askLeader,
}, func(v *op.View, in GetInput) (Status, error) {
	c, err := get(v, in)
	return c.Status, err
})

// ListInput selects connectors.
type ListInput struct {
	OrgID    urn.ID `json:"org_id,omitempty" op:"query,id=org" doc:"only the connectors of this organization"`
	State    string `json:"state,omitempty" op:"query,enum=invited|pending|active|suspended|rejected|revoked" doc:"only the connectors in this state"`
	Accepted bool   `json:"accepted,omitempty" op:"query" doc:"omit the connectors of organizations that you see only by an offer"`
	op.Paging
	Progress map[urn.ID]Progress `json:"-"`
}

// List returns the connectors that the caller can see, in the order of their creation.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Connector]]{
	Name:    "list",
	Schema:  2,
	Summary: "List the connectors of your organizations and scopes.",
	Route:   "GET /v1/connectors",
	Access:  op.Anyone("list"),
	Example: ListInput{OrgID: exampleOrg},
	Result:  op.NewPage([]Connector{example}, ""),
	Needs:   []op.Service{needsNetwork},
	Cursor:  []string{urn.PrefixConnector},
	Prepare: func(env op.Env, in *ListInput) (_ string, err error) {
		in.Progress, err = progressFor(env, "")
		return "", err
	},
}, func(v *op.View, in ListInput) (op.Page[Connector], error) {
	show := func(c *Row) (Connector, bool) {
		if in.State != "" && c.State != in.State || in.Accepted && !consent.Sees(v, op.Scope(c.OrgID)) {
			return Connector{}, false
		}
		return describeForCaller(v, c, in.Progress[c.ID])
	}
	if in.OrgID == "" {
		return op.PageOf(All(v, urn.ID(in.Cursor)), in.Paging, show), nil
	}
	return op.PageOf(byOrg.After(v, urn.ID(in.Cursor), in.OrgID), in.Paging, show), nil
})
