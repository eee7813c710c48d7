package environments

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Get returns an environment with its snapshots.
var Get = op.NewQuery(Ops, op.Spec[Input, Environment]{
	Name: "get", Summary: "Show an environment and its snapshots.", Route: "GET /v1/environments/{id}",
	Access: store.Seen("read"), Example: Input{Example.ID}, Result: Example,
}, func(v *op.View, in Input) (Environment, error) {
	e, err := store.Get(v, in.ID)
	return e.shown(), err
})

// ListInput is the input of List.
type ListInput struct {
	Status string `json:"status,omitempty" op:"query,enum=active|suspended|completed|promoted|discarded" doc:"only environments with this status; default: all but discarded"`
	Name   string `json:"name,omitempty" op:"query,compared,max=128" doc:"only environments with this name, without those that were only offered to you"`
	op.Paging
	All bool `json:"all,omitempty" op:"query" doc:"also the other environments of the organizations that you own, without their description and metadata"`
}

// List returns the environments of the caller.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Environment]]{
	Name: "list", Schema: 2, Summary: "List the environments that you are a member of, or all of your organizations.", Route: "GET /v1/environments",
	Access: op.Anyone("list"), Cursor: []string{urn.PrefixEnvironment}, Result: op.NewPage([]Environment{Example}, ""),
}, func(v *op.View, in ListInput) (op.Page[Environment], error) {
	from, subject := record.Selection{Paging: in.Paging}, tenancy.SubjectOf(v.Now, v.Caller.ID)
	for _, m := range subject.InEnvironments(v.Now) {
		from.Scopes = append(from.Scopes, m.ScopeID)
	}
	if in.Name != "" { // a stranger must not occupy a name
		v = access.OnlyAccepted(v)
	}
	if in.All {
		from.Orgs = slices.DeleteFunc(owned.Orgs(v), func(org urn.ID) bool { return !oversees(v, org) })
	}
	return record.PageOf(v, store, from, func(e *Environment) (Environment, bool) {
		item := *e
		if in.All {
			item = e.shownTo(v)
		}
		item.Snapshots = nil
		return item, (e.Status == in.Status || in.Status == "" && e.Status != Discarded) && cmp.Or(in.Name, e.Name) == e.Name
	}), nil
})

// The values of Object.Origin.
const (
	created   = "created"
	projected = "projected"
)

// ObjectsInput is the input of Objects.
type ObjectsInput struct {
	Input
	Origin string `json:"origin,omitempty" op:"query,enum=created|projected" doc:"only the objects that were created in the environment, or only those shared into it"`
	Type   string `json:"type,omitempty" op:"query,max=128,completes=object_type" doc:"only objects of this type"`
	op.Paging
}

// Object is an object in an environment, without its content.
type Object struct {
	ID         urn.ID     `json:"id" doc:"the object"`
	Type       string     `json:"type" doc:"its type"`
	Origin     string     `json:"origin" doc:"created if it was created in the environment, or projected if it was shared into it"`
	OwnerID    urn.ID     `json:"owner_id" doc:"the creator, or the owner of a shared object"`
	Version    uint64     `json:"version" doc:"number of the newest version"`
	UpdatedAt  state.Time `json:"updated_at" doc:"time of the newest version"`
	OriginalID urn.ID     `json:"original_id,omitempty" doc:"for a draft in a branch: the object that it stands for"`
}

// Objects returns the objects in an environment that the caller can read.
var Objects = op.NewQuery(Ops, op.Spec[ObjectsInput, op.Page[Object]]{
	Name: "objects", Summary: "List the objects in an environment, and those shared into it.", Route: "GET /v1/environments/{id}/objects",
	Doc:    "For their content, use object.list with environment_id.",
	Access: store.Seen("list"), Faults: []fault.Code{fault.InvalidCursor},
	Example: ObjectsInput{Input: Input{Example.ID}, Origin: created},
	Result:  op.NewPage([]Object{{ID: sample.Object, Type: "note", Origin: created, OwnerID: "alice", Version: 1, UpdatedAt: sample.Time}}, ""),
}, func(v *op.View, in ObjectsInput) (none op.Page[Object], _ error) {
	e, err := store.Get(v, in.ID)
	if err != nil {
		return none, err
	}
	g := (&objects.ListInput{Type: in.Type, Where: objects.Where{EnvironmentID: e.ID}}).VisibleTo(v)
	switch in.Origin {
	case created:
		g.Homed = op.OnlyHomed
	case projected:
		g.Homed = op.OmitHomed
	}

	return objects.PageOfVisible(v, v.Now, g, in.Paging, func(id urn.ID, _ op.Level) (Object, bool) {
		h, ok := objects.Find(v, id)
		if !ok || h.Lifecycle != objects.Active {
			return Object{}, false
		}
		item := Object{ID: h.ID, Type: h.Type, Origin: projected, OwnerID: h.OwnerID, Version: h.Version, UpdatedAt: h.UpdatedAt, OriginalID: h.OriginalID}
		if h.HomeID == e.ScopeID {
			item.Origin = created
		}
		return item, true
	})
})
