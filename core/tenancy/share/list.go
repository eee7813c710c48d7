package share

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ListInput is the input of List.
type ListInput struct {
	ObjectType string `json:"object_type" op:"query,required,suggest=obj|org|scp" doc:"type of the object"`
	ObjectID   urn.ID `json:"object_id" op:"query,required" doc:"ID of the object: a UUID, its 32 hex digits, or an ID of the type"`
	op.Paging
}

// List returns the share links of an object, including those that have ended.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Share]]{
	Name:    "list",
	Schema:  2,
	Summary: "List the share links of an object, including those that have ended.",
	Doc:     "Callers who can neither share the object nor administer the cluster see only the links that they created.",
	Route:   "GET /v1/shares",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidFormat, fault.InvalidID, fault.InvalidCursor},
	Example: ListInput{ObjectType: example.ObjectType, ObjectID: example.ObjectID},
	Result:  op.NewPage([]Share{example}, ""),
	Validate: func(in *ListInput) *fault.Fault {
		if f := in.CheckCursor(urn.PrefixShare); f != nil {
			return f
		}
		_, f := in.object()
		return f
	},
}, func(v *op.View, in ListInput) (op.Page[Share], error) {
	object, f := in.object()
	if f != nil {
		return op.Page[Share]{}, f
	}
	r := state.After(urn.ID(in.Cursor), key.ShareObject, typeOf(object), object)
	denied := tuple.CheckManage(v, v.Caller.ID, "list", object, "")
	all := denied == nil || v.Caller.Holds(op.Administer)
	page := op.NewPage([]Share{}, "")
	if tuple.InOrg(v, object) {
		page = op.PageOf(byObject.Scan(v, r), in.Paging, func(r *row) (Share, bool) {
			if !all && r.CreatedBy != v.Caller.ID {
				return Share{}, false
			}
			return r.shown(v), true
		})
	}
	if !all && in.Cursor == "" && len(page.Items) == 0 {
		return op.Page[Share]{}, denied
	}
	return page, nil
})

func (in *ListInput) object() (urn.ID, *fault.Fault) {
	k, f := tuple.ParseObject(string(tenancy.Viewer), in.ObjectType, in.ObjectID)
	return k.Object, f
}
