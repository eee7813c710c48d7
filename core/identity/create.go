package identity

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput describes a new principal.
type CreateInput struct {
	ID          urn.ID  `json:"id,omitempty" op:"segment,id=principal" doc:"a custom ID of 1 to 128 characters from A-Z a-z 0-9 . _ : @ -; generated if absent"`
	Kind        string  `json:"kind" op:"required,compared,min=1,max=64" doc:"kind of the principal in your application, such as user, service, team or agent"`
	DisplayName string  `json:"display_name,omitempty" op:"max=255" doc:"display name"`
	Metadata    op.JSON `json:"metadata,omitempty" op:"max=16KiB" doc:"metadata of your application, a JSON object"`
	OrgID       urn.ID  `json:"org_id,omitempty" op:"id=org,schema=3,since=11" doc:"the organization that the new team or service account belongs to"`
}

// Create creates a principal. It cannot act until it has a credential.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Principal]{
	Name:    "create",
	Schema:  3,
	Summary: "Create a principal: a user, service, team or agent.",
	Doc: "With org_id, the principal belongs to that organization, whose admins manage it. It has a generated ID, is not a user, and starts as " +
		"a guest of the organization; org.add_member gives it a role. It can be given access only within the organization.",
	Route:   "POST /v1/principals",
	Aliases: []string{"POST /v1/admin/users"},
	Status:  201,
	Access:  op.Or(op.Holding("create", op.WriteUsers, op.Administer), "with org_id, admins of that organization, and hosts", decideInOrg),
	Faults:  []fault.Code{fault.AlreadyExists, fault.NotFound, fault.LimitExceeded, fault.OrgNotActive, fault.ScopeFrozen},
	Example: CreateInput{ID: "alice", Kind: KindUser, DisplayName: "Alice"},
	Result:  Example,
	Undo:    op.Reversible("archive the principal with principal.archive"),
	Validate: func(in *CreateInput) *fault.Fault {
		invalid := func(member, detail string) *fault.Fault {
			return fault.InvalidAs("/"+member, "not-allowed", detail)
		}
		switch {
		case in.OrgID != "" && in.ID != "":
			return invalid("id", "is generated for a principal of an organization; omit it")
		case in.OrgID != "" && in.Kind == KindUser:
			return invalid("kind", "cannot be user with org_id; invite users to the organization instead")
		}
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
	if in.OrgID != "" && !tx.View().InOrg(op.Scope(in.OrgID)) {
		return Principal{}, op.NotFound()
	}
	p, f := Add(tx, Principal{ID: in.ID, Kind: in.Kind, DisplayName: in.DisplayName, Metadata: metadata, OrgID: in.OrgID})
	if f == nil {
		f = p.admit(tx)
	}
	if f != nil {
		return Principal{}, f
	}
	return *p, nil
})

// decideInOrg decides who creates a principal of an organization. Of the cluster permissions, only op.Administer replaces a role there.
func decideInOrg(v *op.View, in CreateInput) *op.Decision {
	if in.OrgID == "" {
		return nil
	}
	if d := v.Decide("create", op.Admin, op.Scope(in.OrgID)); d.Allowed || d.DeniedBy != "" || !v.Caller.Holds(op.Administer) {
		return &d
	}
	return nil
}

func unreserved(tx *op.Tx, in CreateInput) *fault.Fault {
	kind := in.Kind == KindConnector || in.Kind == KindPlugin
	if !kind && !urn.HasReservedPrefix(in.ID) {
		return nil
	}

	if !feature.ReservedNames.Enabled(tx) {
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
	tx.Record(op.Record{Action: "create", Entity: op.EntityPrincipal, TargetID: p.ID, ScopeID: p.OrgID, After: p})
	return nil
}
