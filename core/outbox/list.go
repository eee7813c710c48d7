package outbox

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

var example = Row{
	ID: "out_01890a5d0c1e7000a000000000000062", Kind: Mail, Destination: Mail, Reference: "verify", Status: Waiting, Attempt: 1,
	CreatedAt: sample.Time, DueAt: 1767225605000000, ExpiresAt: 1767312000000000,
	Error: &Failure{Code: Failed, Detail: "mail: the server replied to RCPT with 451 4.3.0", At: sample.Time},
}

// ListInput selects rows.
type ListInput struct {
	Kind    string `json:"kind,omitempty" op:"query,enum=mail|webhook" doc:"only messages of this kind"`
	Status  string `json:"status,omitempty" op:"query,enum=waiting|dead" doc:"only messages with this status"`
	OwnerID urn.ID `json:"owner_id,omitempty" op:"query,id=principal" doc:"only messages of this principal"`
	op.Paging
}

func (in *ListInput) matches(r *Row) bool {
	return cmp.Or(in.Kind, r.Kind) == r.Kind && cmp.Or(in.Status, r.Status) == r.Status && cmp.Or(in.OwnerID, r.OwnerID) == r.OwnerID
}

// List returns rows without their bodies.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Row]]{
	Name:    "list",
	Summary: "List the messages that wait to be sent or have failed, oldest first.",
	Doc:     "Delivered messages are not listed, and dead ones for 30 days. Recipients and contents are never shown. The outbox has no history: the result is always the current one.",
	Route:   "GET /v1/admin/outbox",
	Access:  op.Holding("list", op.ReadOps, op.Administer),
	Example: ListInput{Status: Waiting},
	Result:  op.NewPage([]Row{example}, ""),
	Cursor:  []string{urn.PrefixOutbox},
}, func(v *op.View, in ListInput) (op.Page[Row], error) {
	return op.PageOf(rows.After(v.Now, urn.ID(in.Cursor)), in.Paging,
		func(r *Row) (Row, bool) { return *r, in.matches(r) && r.InOrg(v) }), nil
})

// IDInput names a row.
type IDInput struct {
	ID urn.ID `json:"id" op:"required,path,id=out" doc:"the message"`
}

// Get returns a row without its body.
var Get = op.NewQuery(Ops, op.Spec[IDInput, Row]{
	Name:    "get",
	Summary: "Show a message of the outbox with its last error.",
	Route:   "GET /v1/admin/outbox/{id}",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: IDInput{ID: example.ID},
	Result:  example,
}, find)

func find(v *op.View, in IDInput) (Row, error) {
	if r, ok := Load(v.Now, in.ID); ok && r.InOrg(v) {
		return *r, nil
	}
	return Row{}, op.NotFound()
}

// InOrg reports whether the row is within the organization to which a call is restricted.
func (r Row) InOrg(v *op.View) bool {
	return v.OrgID() == "" || v.OrgID() == cmp.Or(r.OrgID, op.Personal)
}
