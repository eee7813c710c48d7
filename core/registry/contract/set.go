package contract

import (
	"cmp"
	"crypto/sha256"
	"reflect"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// SetInput is the next version of a contract.
type SetInput struct {
	Type        string   `json:"type" op:"path,compared=object_type,segment,min=1,max=128" doc:"the object type; it does not need to have objects yet"`
	Schema      op.Value `json:"schema" op:"required,ordered,max=256KiB,below=12:64KiB" doc:"a JSON Schema of the dialect 2020-12, or of draft-07, draft-06 or draft-04 if $schema names it"`
	Mode        string   `json:"mode,omitempty" op:"enum=enforce|warn" doc:"enforce (default) refuses invalid data; warn stores it and returns a warning"`
	Formats     string   `json:"formats,omitempty" op:"enum=assert|annotate" doc:"assert (default) checks the keyword format; annotate ignores it"`
	Description string   `json:"description,omitempty" op:"max=1024" doc:"description of the contract for people"`
	Reason      string   `json:"reason,omitempty" op:"max=1024" doc:"reason for the change, kept in the audit trail"`
	Version     uint64   `json:"version,omitempty" doc:"the current version; the call fails if it is another one"`
	Edition     uint64   `json:"edition,omitempty" op:"min=1,max=2,schema=2,since=12" doc:"the rules by which the schema is read; by default an unchanged schema keeps its edition, and another one gets the newest"`

	References []ObjectReference `json:"references,omitzero" op:"max=16,schema=3,since=12" doc:"the paths that contain the IDs of other objects; absent keeps the declared ones, and an empty list removes them"`

	FieldOrder   []string `json:"field_order,omitzero" op:"max=1000,schema=4,since=12" doc:"the order of the fields in tables and forms, as paths such as data.title; by default an unchanged schema keeps its order, and another one has the order in which its properties are written"`
	WrittenOrder []string `json:"written_order,omitempty" op:"prepared,schema=4,since=12" doc:"the paths of the properties in the order of the request"`

	Defaults *bool            `json:"defaults,omitempty" op:"schema=5,since=13" doc:"true makes a create fill absent fields from the keyword default; absent keeps the setting"`
	Label    []string         `json:"label,omitzero" op:"max=8,schema=5,since=13,words,clear=remove the label" doc:"the paths of the fields by which tables, pickers and diffs show an object, such as data.name; absent keeps them, and an empty list removes them"`
	ModelKey op.Patch[string] `json:"model_key,omitzero" op:"max=400,schema=5,since=13" doc:"a key that assigns a contract of the cluster to the model of an application, such as crm/contact; absent keeps it, and null or an empty text removes it"`

	Renamed map[string]string `json:"renamed,omitzero" op:"schema=5,since=13" doc:"up to 64 renamed fields, from the old path to the new one, as in {\"data.phone\":\"data.mobile\"}; guards then cover both; only for the cluster; absent keeps the entries, and an empty object removes them"`

	Grants map[string]DataGrant `json:"grants,omitzero" op:"schema=6,since=13" doc:"up to 8 grants by name, which give access to each object that matches; only for the cluster, with the permission data.read, and for write also data.write; absent keeps them, and an empty object removes them"`

	op.Strictness
}

// Set creates a contract or appends a version.
var Set = op.NewCommand(Ops, op.Spec[SetInput, Contract]{
	Name:    "set",
	Since:   feature.Contracts,
	Schema:  6,
	Summary: "Set the JSON Schema that the data of a type must satisfy.",
	Doc: "The call replaces all settings, but keeps references, grants, renamed, defaults, label and model_key if " +
		"they are omitted. It reactivates an archived contract. Existing objects stay as they are; their next change must " +
		"satisfy the schema. The contract of an organization applies to its objects in addition to the contract of " +
		"the cluster.",
	Route:      "PUT /v1/contracts/{type}",
	Access:     Managed("update"),
	Faults:     []fault.Code{fault.ValidationFailed, fault.VersionConflict, fault.LimitExceeded},
	Example:    SetInput{Type: example.Type, Schema: example.Schema},
	Result:     example,
	Undo:       op.Reversible("contract.set"),
	Versioned:  true,
	Options:    []op.Option{op.ManyNames, op.ChangesOrgOfCall},
	Alone:      true,
	Validate:   func(in *SetInput) *fault.Fault { return CheckType(in.Type) },
	Needs:      Needs,
	NeedsBasis: func(v *op.View, _ any) bool { return feature.ContractEditions.Enabled(v) },
	Prepare:    prepareSet,
	Explain: func(out *Contract) {
		out.Warning = cmp.Or(objects.WildcardWarning(out.Type), fault.Explain(out.Warning))
	},
}, set)

// prepareSet notes the order of the properties, which the log would lose. It also refuses an invalid schema below the feature level
// at which the handler asks for that.
func prepareSet(env op.Env, in *SetInput) (string, error) {
	var level uint64
	err := env.Look(func(v *op.View) { level = v.FeatureLevel() })
	if feature.FieldOrder.EnabledAt(level) && in.FieldOrder == nil {
		in.WrittenOrder = writtenOrder(env.Received().Input, in.Schema)
	}

	if err := prepareOptions(env, in.References); err != nil {
		return "", err
	}

	// The pipeline refuses an edition at earlier levels.
	if err != nil || feature.ContractEditions.EnabledAt(level) || in.Edition != 0 {
		return "", err
	}
	return "", op.Use[Validator](env).Compile(NewSchema(in.Schema, in.Formats, FirstEdition), nil).ErrorOrNil()
}

// askValid asks the basis whether a schema compiles. The node thus compiles only for a manager, and in the turns of its tenant.
func askValid(tx *op.Tx, in SetInput, edition uint64) error {
	question := op.SubjectOf(op.JSON(in.Schema)).Question("schema", strconv.FormatUint(edition, 10))
	_, err := tx.Ask(question, func(r *op.Rehearsal) ([]byte, error) {
		f := op.UseIn[Validator](r.View).Compile(NewSchema(in.Schema, in.Formats, edition), op.TurnOf(r.View))
		if f != nil {
			return nil, op.Refusal{Fault: fit(f, fullVerdicts, "the schema is not valid")}
		}
		return nil, nil
	})
	return err
}

func set(tx *op.Tx, in SetInput) (Contract, error) {
	org, err := RequireManager(tx.View(), "update")
	if err != nil {
		return Contract{}, err
	}

	c, exists := contracts.Get(tx, keyOf(org, in.Type))
	if !exists {
		c = &Contract{Type: in.Type, OrgID: org, CreatedAt: tx.Time()}
	}

	if f := tx.CheckVersion(c.Version, in.Version); f != nil {
		return Contract{}, f
	}

	if c.Status != Active && isFull(tx, org) {
		return Contract{}, fault.New(fault.LimitExceeded, "an organization can have at most %d contracts; archive one first", maxPerOrg)
	}

	edition := cmp.Or(in.Edition, defaultEdition(tx, in.Schema, c))
	if feature.ContractEditions.Enabled(tx) {
		if err := askValid(tx, in, edition); err != nil {
			return Contract{}, err
		}
	}

	entries, renamed, f := c.nextRenamed(in)
	if f != nil {
		return Contract{}, f
	}

	references, f := c.nextReferences(in, renamed, RenamedFields(tx, c.Type))
	if f != nil {
		return Contract{}, f
	}

	order, f := c.nextOrder(in)
	if f != nil {
		return Contract{}, f
	}

	content := Content{
		Schema: in.Schema, Mode: cmp.Or(in.Mode, ModeEnforce), Formats: cmp.Or(in.Formats, FormatsAssert), Description: in.Description, Status: Active,
		References: references, FieldOrder: order,
		Renamed: entries, RenamedFields: renamed,
	}

	if err := c.addModelFields(tx, in, &content); err != nil {
		return Contract{}, err
	}

	if content.Grants, err = c.nextGrants(tx, in); err != nil {
		return Contract{}, err
	}

	if err := c.checkOpenings(tx, "update", &content); err != nil {
		return Contract{}, err
	}

	if err := c.checkCascades(tx, content); err != nil {
		return Contract{}, err
	}

	failed := c.failedBuilds(tx, in, references)
	if err := c.withoutReferences(failed).checkBuilds(tx, content); err != nil {
		return Contract{}, err
	}

	action := "update"
	if !exists {
		action, c.ID = "create", tx.NewID(prefix)
	}

	tx.SetReason(in.Reason)
	out := c.changeAndRepeat(tx, action, content.withEdition(edition), failed).withBuilds(tx.View(), false)
	out.RemovedRenames = LostEntries(c.Renamed, out.RenamedFields)
	out.Warning = c.warnOfTargets(tx, in.References)
	return out, nil
}

// ArchiveInput names a contract to archive.
type ArchiveInput struct {
	Type   string `json:"type" op:"path,compared=object_type,min=1,max=128" doc:"the object type"`
	Reason string `json:"reason,omitempty" op:"max=1024" doc:"reason for the change, kept in the audit trail"`
}

// Archive ends the checks of a contract.
var Archive = op.NewCommand(Ops, op.Spec[ArchiveInput, Contract]{
	Name:      "archive",
	Since:     feature.Contracts,
	Summary:   "Stop checking the data of a type; the versions of its contract stay readable.",
	Route:     "POST /v1/contracts/{type}/archive",
	Access:    Managed("archive"),
	Faults:    []fault.Code{fault.NotFound, fault.VersionConflict},
	Example:   ArchiveInput{Type: example.Type},
	Result:    example,
	Undo:      op.Reversible("contract.set"),
	Relief:    true,
	Versioned: true,
	Options:   []op.Option{op.ChangesOrgOfCall},
}, func(tx *op.Tx, in ArchiveInput) (Contract, error) {
	org, err := RequireManager(tx.View(), "archive")
	if err != nil {
		return Contract{}, err
	}
	c, ok := contracts.Get(tx, keyOf(org, in.Type))
	if !ok {
		return Contract{}, missing()
	}
	if f := tx.CheckVersion(c.Version, 0); f != nil {
		return Contract{}, f
	}
	tx.SetReason(in.Reason)
	return c.change(tx, "archive", c.archived()), nil
})

func (c Content) archived() Content {
	c.Status = Archived
	return c
}

// change appends a version with its audit entry, unless the contract has this content.
func (c *Contract) change(tx *op.Tx, action string, content Content) Contract {
	if reflect.DeepEqual(c.Content, content) {
		return *c
	}

	return c.write(tx, action, content)
}

// write appends a version with its audit entry.
func (c *Contract) write(tx *op.Tx, action string, content Content) Contract {
	next := c.appendVersion(tx, content)
	r := op.Record{Action: action, Entity: Entity, TargetID: c.ID, ScopeID: c.OrgID, After: next}
	if c.Version > 0 {
		r.Before = c
	}
	r.Metadata = []fault.Member{{Name: "type", Value: c.Type}, {Name: "version", Value: next.Version}}
	tx.Record(r)
	return *next
}

func (c *Contract) appendVersion(tx *op.Tx, content Content) *Contract {
	next := *c
	next.Content, next.Digest = content, sha256.Sum256(content.Schema)
	next.Version, next.UpdatedAt, next.UpdatedBy = c.Version+1, tx.Time(), tx.Caller.ID
	contracts.Put(tx.Tx, &next)
	versions.Insert(tx.Tx, &next)
	if changed := rename.Changed(c.RenamedFields, next.RenamedFields); changed != nil {
		state.Wired[Wiring](tx).Renamed(tx, c.Type, changed)
	}
	followBuilds(tx, c, &next)
	state.Wired[Wiring](tx).FollowOpenings(tx, c, &next)
	return &next
}

// isFull reports whether an organization has the most active contracts. It does not read their schemas.
func isFull(v state.View, org urn.ID) bool {
	return org != "" && active.Open(v, state.After("", key.ContractActive, string(org))).Count(v, maxPerOrg) == maxPerOrg
}
