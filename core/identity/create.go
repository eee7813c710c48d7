package identity

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput describes a new principal.
type CreateInput struct {
	ID          urn.ID  `json:"id,omitempty" op:"segment,id=principal" doc:"a custom ID of 1 to 128 characters from A-Z a-z 0-9 . _ : @ -; generated if absent"`
	Kind        string  `json:"kind" op:"required,compared,min=1,max=64" doc:"kind of the principal in your application, such as user, service, team or agent"`
	DisplayName string  `json:"display_name,omitempty" op:"max=255" doc:"display name"`
	Metadata    op.JSON `json:"metadata,omitempty" op:"max=16KiB" doc:"metadata of your application, a JSON object"`
}

// Create creates a principal. It cannot act until it has a credential.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Principal]{
	Name:    "create",
	Schema:  2,
	Summary: "Create a principal: a user, service, team or agent.",
	Route:   "POST /v1/principals",
	Aliases: []string{"POST /v1/admin/users"},
	Status:  201,
	Access:  op.Holding[CreateInput]("create", op.WriteUsers, op.Administer),
	Faults:  []fault.Code{fault.AlreadyExists},
	Example: CreateInput{ID: "alice", Kind: KindUser, DisplayName: "Alice"},
	Result:  Example,
	Undo:    op.Reversible("archive the principal with principal.archive"),
	Validate: func(in *CreateInput) *fault.Fault {
		return urn.CheckPrincipalKind(in.ID, in.Kind)
	},
}, func(tx *op.Tx, in CreateInput) (Principal, error) {
	metadata, f := op.Merge(nil, in.Metadata)
	if f != nil {
		return Principal{}, f
	}
	if f := unreserved(tx, in); f != nil {
		return Principal{}, f
	}
	p, f := Add(tx, Principal{ID: in.ID, Kind: in.Kind, DisplayName: in.DisplayName, Metadata: metadata})
	if f != nil {
		return Principal{}, f
	}
	return *p, nil
})

func unreserved(tx *op.Tx, in CreateInput) *fault.Fault {
	kind := in.Kind == KindConnector || in.Kind == "plugin"
	if !kind && !urn.HasReservedPrefix(in.ID) || system.LevelOf(tx) < system.SinceReserved {
		return nil
	}
	if kind {
		return fault.New(fault.ValidationFailed, "the kind %s is reserved; choose another", in.Kind).
			At(fault.Item{Pointer: "/kind", Code: "reserved", Detail: "connector and plugin are reserved"})
	}
	return fault.New(fault.InvalidIDType, "the ID starts with a reserved prefix; choose another ID").
		At(fault.Item{Pointer: "/id", Code: string(fault.InvalidIDType), Detail: "the prefix is reserved"})
}

func insert(tx *op.Tx, p *Principal) *fault.Fault {
	e, f := registry.Register(tx, urn.URN{Kind: "principal", Namespace: "identity", Name: p.Kind + ":" + string(p.ID), Version: 1}, op.EntityPrincipal, p.ID)
	if f != nil {
		return f
	}
	p.EntryID = e.ID
	principals.Insert(tx.Tx, p)
	tx.Record(op.Record{Action: "create", Entity: op.EntityPrincipal, TargetID: p.ID, After: p})
	return nil
}
