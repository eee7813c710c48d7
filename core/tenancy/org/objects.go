package org

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
)

// ObjectsInput is the input of Objects.
type ObjectsInput struct {
	ID            urn.ID `json:"id" op:"path,id=org" doc:"ID of the organization"`
	Type          string `json:"type,omitempty" op:"query,max=128,completes=object_type" doc:"only objects of this type; weir.file lists the files of the objects"`
	OwnerID       urn.ID `json:"owner_id,omitempty" op:"query,id=principal,selects" doc:"only the objects of this principal, which need not be a member any more"`
	EnvironmentID urn.ID `json:"environment_id,omitempty" op:"query,id=env" doc:"only the objects in this environment"`
	Lifecycle     string `json:"lifecycle,omitempty" op:"query,enum=active|tombstoned" doc:"only active or only deleted objects; both if absent"`
	MinSize       int64  `json:"min_size,omitempty" op:"query,min=0" doc:"only objects with at least this size, in bytes"`
	MaxSize       *int64 `json:"max_size,omitempty" op:"query,min=0" doc:"only objects with at most this size, in bytes"`
	ObjectID      urn.ID `json:"object_id,omitempty" op:"query,id=obj" doc:"only this object or file; with the type weir.file, the files of this object"`

	CreatedAfter  state.Time `json:"created_after,omitzero" op:"query" doc:"only objects created after this time"`
	CreatedBefore state.Time `json:"created_before,omitzero" op:"query" doc:"only objects created before this time"`
	UpdatedAfter  state.Time `json:"updated_after,omitzero" op:"query" doc:"only objects whose newest version was written after this time"`
	UpdatedBefore state.Time `json:"updated_before,omitzero" op:"query" doc:"only objects whose newest version was written before this time"`
	op.Paging
}

// StoredObject describes an object or a file of an organization, without its content.
type StoredObject struct {
	ID            urn.ID     `json:"id" doc:"the object"`
	Type          string     `json:"type" doc:"its type"`
	OwnerID       urn.ID     `json:"owner_id" doc:"its owner; in an environment, its creator"`
	EnvironmentID urn.ID     `json:"environment_id,omitempty" doc:"the environment that it is in; absent outside of one"`
	ParentID      urn.ID     `json:"parent_id,omitempty" doc:"for a file: the object that it belongs to"`
	OriginalID    urn.ID     `json:"original_id,omitempty" doc:"for a draft in a branch: the object that it stands for"`
	Lifecycle     string     `json:"lifecycle" doc:"active or tombstoned"`
	Erased        bool       `json:"erased,omitempty" doc:"true if it was purged"`
	Size          int64      `json:"size" doc:"the bytes that it adds to stored_bytes: all its versions and files, also deleted ones, until they are purged"`
	CreatedAt     state.Time `json:"created_at" doc:"when it was created"`
	UpdatedAt     state.Time `json:"updated_at" doc:"when its newest version was written"`
}

// Columns implements op.Tabular.
func (StoredObject) Columns() []string {
	return []string{"id", "type", "owner_id", "environment_id", "lifecycle", "size", "updated_at"}
}

// Objects lists all objects of an organization for its owners.
var Objects = op.NewQuery(Ops, op.Spec[ObjectsInput, op.Page[StoredObject]]{
	Name:    "objects",
	Summary: "List all objects of an organization with their owners and sizes, without content.",
	Doc: "For the owners of the organization; hosts must set X-Act-As. The list includes deleted objects and those in environments, so the sizes " +
		"add up to stored_bytes. It is ordered by owner and type, and the environments come last. A page covers at most 1,000 objects, so with " +
		"filters it can be empty and still have a successor.",
	Route:   "GET /v1/orgs/{id}/objects",
	Access:  op.May("list", op.Own, func(in ObjectsInput) op.Target { return op.Scope(in.ID) }),
	Faults:  []fault.Code{fault.PermissionDenied, fault.OrgNotActive, fault.InvalidCursor},
	Example: ObjectsInput{ID: sample.Org, MinSize: 1000},
	Result: op.NewPage([]StoredObject{{
		ID: sample.Object, Type: "note", OwnerID: sample.User, Lifecycle: objects.Active, Size: 81920, CreatedAt: sample.Time, UpdatedAt: sample.Time,
	}}, ""),
}, func(v *op.View, in ObjectsInput) (none op.Page[StoredObject], _ error) {
	if err := requireOverseer(v, in.ID); err != nil {
		return none, err
	}
	from, ok := parseObjectPosition(in.Cursor)
	if !ok {
		return none, op.ForeignCursor()
	}
	page := op.PageBuilder[StoredObject]{Paging: in.Paging}
	walk := objectWalk{v: v, in: &in, visit: func(h *objects.Header, at objectPosition) bool {
		item, shown := in.show(v, h)
		return page.Add(item, shown, at.cursor())
	}}
	walk.run(from)
	return page.Page(), nil
})

// requireOverseer returns an error unless the caller has the role owner in an organization that is neither suspended nor revoked.
func requireOverseer(v *op.View, id urn.ID) error {
	h, ok := find(v.Now, id)
	switch {
	case !ok:
		return op.NotFound()
	case !h.Shares():
		return h.CheckWritable()
	case IsOwner(v.Now, id, v.Caller.ID, v.Time):
		return nil
	}
	f := fault.New(fault.PermissionDenied, "only the owners of an organization can list its objects; hosts must set X-Act-As")
	return &op.AccessDenied{Fault: f, Action: "list", Target: op.Scope(id), Decision: op.Decision{Visible: true}}
}

// show describes an object, and reports whether it passes the filters. h may be nil.
func (in *ObjectsInput) show(v state.View, h *objects.Header) (StoredObject, bool) {
	if h == nil || !in.matches(h) {
		return StoredObject{}, false
	}
	size := stored.SizeOf(v, h)
	if size < in.MinSize || in.MaxSize != nil && size > *in.MaxSize {
		return StoredObject{}, false
	}
	return StoredObject{
		ID: h.ID, Type: h.Type, OwnerID: h.OwnerID, EnvironmentID: h.EnvironmentID(), ParentID: h.ParentID, Lifecycle: h.Lifecycle,
		OriginalID: h.OriginalID, Erased: h.ErasedAt != 0, Size: size, CreatedAt: h.CreatedAt, UpdatedAt: h.UpdatedAt,
	}, true
}

// matches reports whether an object passes the filters other than those for the size.
func (in *ObjectsInput) matches(h *objects.Header) bool {
	within := func(t, after, before state.Time) bool { return t > after && (before == 0 || t < before) }
	return cmp.Or(in.Type, h.Type) == h.Type &&
		cmp.Or(in.OwnerID, h.OwnerID) == h.OwnerID &&
		cmp.Or(in.EnvironmentID, h.EnvironmentID()) == h.EnvironmentID() &&
		cmp.Or(in.Lifecycle, h.Lifecycle) == h.Lifecycle &&
		within(h.CreatedAt, in.CreatedAfter, in.CreatedBefore) &&
		within(h.UpdatedAt, in.UpdatedAfter, in.UpdatedBefore)
}
