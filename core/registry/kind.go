package registry

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// builtIn lists the predefined kinds. A frozen registry accepts no new entries of construct kinds,
// which applications are built from. Entries of the other kinds are created by other operations.
var builtIn = []Kind{
	{Name: "model", Construct: true},
	{Name: "field", Construct: true},
	{Name: "relationship", Construct: true},
	{Name: "instance"},
	{Name: "function", Construct: true},
	{Name: "class", Construct: true},
	{Name: "method", Construct: true},
	{Name: "signal", Construct: true},
	{Name: "task", Construct: true},
	{Name: "view", Construct: true},
	{Name: "serializer", Construct: true},
	{Name: "middleware", Construct: true},
	{Name: "principal"},
	{Name: "scope"},
	{Name: "rule"},
	{Name: "environment"},
	{Name: "pipeline"},
	{Name: "stage"},
	{Name: "flow_channel"},
	{Name: "deployment"},
	{Name: "secret"},
	{Name: "secret_ref"},
	{Name: "integration"},
	{Name: "plugin"},
	{Name: "plugin_hook"},
	{Name: "connector"},
	{Name: "marketplace_listing"},
	{Name: "event_subscription"},
	{Name: "webhook_endpoint"},
	{Name: "notification_rule"},
	{Name: "schedule"},
	{Name: "scheduled_action"},
	{Name: "template"},
	{Name: "app_config"},
	{Name: "manifest"},
	{Name: "custom", Construct: true},
}

// Kind is a kind of registered entity.
type Kind struct {
	Name        string     `cbor:"1,keyasint" json:"name" doc:"the name of the kind, as used in URNs"`
	Description string     `cbor:"2,keyasint,omitempty" json:"description" doc:"description of the kind"`
	Custom      bool       `cbor:"3,keyasint" json:"custom" doc:"whether the kind was defined by an administrator, rather than predefined"`
	DefinedAt   state.Time `cbor:"4,keyasint" json:"defined_at,omitzero" doc:"when the kind was defined"`
	DefinedBy   urn.ID     `cbor:"5,keyasint" json:"defined_by,omitempty" doc:"the principal that defined the kind"`
	// Construct kinds accept no new entries while the registry is frozen.
	Construct bool `cbor:"-" json:"construct" doc:"whether a frozen registry rejects new entries of the kind"`
}

var kinds = state.TableOn(key.RegistryCustom, func(k *Kind) []any { return []any{k.Name} })

// predefinedLater lists kinds that are predefined from a feature level on. Below it, some nodes
// treat the name as one that can be defined.
var predefinedLater = []struct {
	since feature.Gate
	kind  Kind
}{
	{feature.Roles, Kind{Name: "role"}},
	{feature.RegisteredPermissions, Kind{Name: kindOfPermissions, Construct: true}},
}

// predefined returns the predefined kinds at the feature level of the view.
func predefined(v state.View) []Kind {
	known := slices.Clip(builtIn)
	for _, l := range predefinedLater {
		if l.since.Enabled(v) {
			known = append(known, l.kind)
		}
	}
	return known
}

// kindOf returns the kind with the given name.
func kindOf(v state.View, name string) (Kind, bool) {
	known := predefined(v)
	if i := slices.IndexFunc(known, func(k Kind) bool { return k.Name == name }); i >= 0 {
		return known[i], true
	}
	k, ok := kinds.Find(v, name)
	if !ok {
		return Kind{}, false
	}
	return k.shown(), true
}

func (k *Kind) shown() Kind {
	s := *k
	s.Construct = true
	return s
}

// DefineKindInput describes a custom kind.
type DefineKindInput struct {
	Name        string `json:"name" op:"required,min=1,max=64" doc:"the name of the kind: A-Z a-z 0-9 _ . -"`
	Description string `json:"description,omitempty" op:"max=4096" doc:"description of the kind"`
}

// DefineKind defines a custom kind. If the name already exists, it returns the existing kind
// unchanged.
var DefineKind = op.NewCommand(Ops, op.Spec[DefineKindInput, Kind]{
	Name:    "define_kind",
	Summary: "Define a custom kind. If it already exists, it is returned unchanged.",
	Route:   "POST /v1/registry/kinds",
	Status:  201,
	Access: op.Or(op.Holding("register", op.Administer), "plugins of the cluster with a grant that names this operation", func(v *op.View, _ DefineKindInput) *op.Decision {
		if c := &v.Caller; c.PluginID == "" || c.OrgID != "" || !slices.Contains(c.Scopes, "registry.define_kind") {
			return nil
		}
		return &op.Decision{Allowed: true, Visible: true}
	}),
	Faults:  []fault.Code{fault.RegistryFrozen, fault.ValidationFailed},
	Example: DefineKindInput{Name: "dashboard", Description: "Charts on one page"},
	Result:  exampleKind,
	Undo:    op.Final(fault.Reason("a kind that was used in a name stays known", "a kind cannot be removed, since names may refer to it")),
	Validate: func(in *DefineKindInput) *fault.Fault {
		return urn.URN{Kind: in.Name, Namespace: "x", Name: "x", Version: 1}.Check()
	},
}, func(tx *op.Tx, in DefineKindInput) (Kind, error) {
	if k, known := kindOf(tx, in.Name); known {
		return k, nil
	}
	if frozen(tx) {
		return Kind{}, frozenFault()
	}
	k := &Kind{Name: in.Name, Description: in.Description, Custom: true, DefinedAt: tx.Time(), DefinedBy: tx.Caller.ID}
	kinds.Insert(tx.Tx, k)
	tx.Record(op.Record{Action: "register", Entity: EntityKind, TargetID: urn.ID(k.Name), After: k.shown()})
	return k.shown(), nil
})

// KindsInput selects a page of kinds.
type KindsInput struct{ op.Paging }

// Kinds lists the predefined kinds, then the custom ones by name.
var Kinds = op.NewQuery(Ops, op.Spec[KindsInput, op.Page[Kind]]{
	Name:    "kinds",
	Summary: "List the kinds of entities that can be registered.",
	Route:   "GET /v1/registry/kinds",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage([]Kind{exampleKind}, ""),
}, func(v *op.View, in KindsInput) (op.Page[Kind], error) {
	page := op.PageBuilder[Kind]{Paging: in.Paging}
	after := in.Cursor
	known := predefined(v)
	if i := slices.IndexFunc(known, func(k Kind) bool { return k.Name == after }); after == "" || i >= 0 {
		after = ""
		for _, k := range known[i+1:] {
			page.Add(k, true, op.Cursor(k.Name))
		}
	}
	for row := range kinds.Scan(v, state.AfterPart(after, key.RegistryCustom)) {
		if k := row.shown(); !page.Add(k, true, op.Cursor(k.Name)) {
			break
		}
	}
	return page.Page(), nil
})

var exampleKind = Kind{Name: "dashboard", Description: "Charts on one page", Custom: true, DefinedAt: sample.Time, DefinedBy: "root", Construct: true}
