package access

import (
	"cmp"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// VisibleInput selects the objects to list.
type VisibleInput struct {
	PrincipalID urn.ID `json:"principal_id,omitempty" op:"query,id=principal" doc:"the principal; yourself when absent"`
	Type        string `json:"type,omitempty" op:"query,max=128,completes=object_type" doc:"only objects of this type"`
	Order       string `json:"order,omitempty" op:"query,enum=created_at|-created_at|type|-type" doc:"the order: default created_at, oldest first; a minus sign reverses it"`
	op.Paging
}

// Seen is an object that a principal can see.
type Seen struct {
	ObjectID urn.ID   `json:"object_id" doc:"the object ID"`
	Level    op.Level `json:"level" doc:"the principal's level on the object: read, write, admin or owner"`
}

// Visible lists the objects that a principal can see: its own, including deleted ones, and those
// shared with it. In a query about the past, it uses the rights of that revision.
var Visible = op.NewQuery(Ops, op.Spec[VisibleInput, op.Page[Seen]]{
	Name:    "visible",
	Summary: "List the objects that a principal can see, and its level on each.",
	Doc:     "Asking about others requires cluster administrator rights or the permission audit.read.",
	Schema:  2,
	Route:   "GET /v1/access/visible",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.PermissionDenied, fault.InvalidCursor},
	Example: VisibleInput{Type: "note"},
	Result:  op.NewPage([]Seen{{ObjectID: sample.Object, Level: op.Read}}, ""),
}, func(v *op.View, in VisibleInput) (op.Page[Seen], error) {
	about := cmp.Or(in.PrincipalID, v.Caller.ID)
	if about != v.Caller.ID {
		if !mayAskAboutOthers(v) {
			return op.Page[Seen]{}, fault.New(fault.PermissionDenied, "only cluster administrators and holders of audit.read can list the objects that others can see")
		}
		v.AuditRead(op.Record{
			Action: "access_check", Entity: op.EntityPrincipal, TargetID: about, TargetType: op.EntityPrincipal,
			Metadata: []fault.Member{{Name: "asked_action", Value: "list"}, {Name: "as_of", Value: strconv.FormatUint(v.Revision(), 10)}},
		})
	}

	g := op.ObjectQuery{
		Principal: about, Time: v.At, Past: v.Past(), Environment: v.Environment(), OrgID: v.OrgID(), Type: in.Type,
		Homed: op.IncludeHomed,
	}
	if about == v.Caller.ID {
		g = v.AsCaller(g)
	}

	show := func(id urn.ID, level op.Level) (Seen, bool) { return Seen{id, level}, true }

	return objects.PageOfVisible(v, v.View, objects.Ordered(g, in.Order), in.Paging, show)
})
