// Package portable imports and exports objects in bulk, and upserts single ones. The command line handles the files.
package portable

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on objects, to which this package adds its own.
var Ops = objects.Ops

// ImportItem is the data of a new or an existing object.
type ImportItem struct {
	Type   string  `json:"type" op:"required,compared=object_type,segment,min=1,max=128" doc:"the type of the object"`
	Data   op.JSON `json:"data" op:"required,content,max=256KiB" doc:"the content, a JSON object"`
	ID     urn.ID  `json:"id,omitempty" op:"id=obj" doc:"an existing object, whose content is replaced"`
	Reason string  `json:"reason,omitempty" op:"content,max=1024" doc:"reason for the change, kept in the history"`
}

// ImportInput is the input of Import.
type ImportInput struct {
	Items         []ImportItem     `json:"items" op:"required,max=500" doc:"the objects, at most 500; they are written in order"`
	Key           string           `json:"key,omitempty" op:"compared,max=64" doc:"a unique constraint of the type; an item is merged into the object that has its values"`
	ScopeID       urn.ID           `json:"scope_id,omitempty" op:"id=scp|org" doc:"a scope into which each new object is shared"`
	Level         string           `json:"level,omitempty" op:"enum=read|write|admin" doc:"highest level for the members of the scope; read if absent"`
	EnvironmentID urn.ID           `json:"environment_id,omitempty" op:"id=env,schema=2,since=11" doc:"the environment to create the objects in; items with id must be in it"`
	DryRun        bool             `json:"dry_run,omitempty" doc:"report the results without changing anything"`
	Refused       []op.RefusedItem `json:"refused,omitempty" op:"prepared" doc:"the items that the receiving node removed"`
}

// The values of ImportResult.Status.
const (
	Created   = "created"
	Updated   = "updated"
	Unchanged = "unchanged"
	Failed    = "failed"
)

// ItemError is the reason why an item failed.
type ItemError = op.ItemError

// ImportResult is the result of one item.
type ImportResult struct {
	Status     string     `json:"status" doc:"created, updated, unchanged or failed"`
	ID         urn.ID     `json:"id,omitempty" doc:"the object; absent if the item failed, and for new objects in a dry run"`
	Warning    string     `json:"warning,omitempty" doc:"a warning about the item, for example from a contract in the mode warn"`
	Error      *ItemError `json:"error,omitempty" doc:"why the item failed"`
	HookReason *op.Sealed `json:"reason,omitempty" doc:"if a plugin has refused the item, its reasons; error contains them too"`
	ConflictID urn.ID     `json:"conflict_id,omitempty" doc:"for an owner of the organization: the object that has the unique values of the item, if its owner is a guest or not an active member"`

	Shared  *bool  `json:"shared,omitempty" doc:"if key has found an object: whether it is shared into scope_id"`
	OwnerID urn.ID `json:"owner_id,omitempty" doc:"for a host: the other user that owns the object in id or conflict_id"`
}

// ImportOutput is the output of Import.
type ImportOutput struct {
	Items  []ImportResult  `json:"items" doc:"the results, in the order of the request"`
	DryRun bool            `json:"dry_run" doc:"whether this was a dry run, which changes nothing"`
	Public *tenancy.Public `json:"public,omitempty" doc:"the public access of scope_id, by which others than its members read the objects; absent if it has none"`
	op.Examined
}

// SetFindings replaces the findings, and repeats those about new objects in the warning of each of them.
func (o *ImportOutput) SetFindings(all []op.GuardFinding) {
	o.Examined.SetFindings(all)

	isOfMerge := func(f op.GuardFinding) bool {
		return f.Code == objects.CodeRenamedKept || f.Code == op.CodeSentToPartner
	}
	ofNew := slices.DeleteFunc(slices.Clone(all), isOfMerge)
	for i, r := range o.Items {
		if r.Status == Created {
			o.Items[i].Warning = objects.WithFindings(r.Warning, ofNew)
		}
	}
}

// Import creates and updates objects. Unlike in objects.CreateMany, each item succeeds or fails by itself.
var Import = op.NewCommand(Ops, op.Spec[ImportInput, ImportOutput]{
	Name:    "import",
	Schema:  2,
	Since:   feature.ObjectImports,
	Summary: "Create or update up to 500 objects, each with its own result.",
	Doc: "A failed item changes nothing and does not stop the others. An item with id replaces the content of that object. With key, an item is merged " +
		"(RFC 7396) into the object that has its values, and equal data create no version. That object must be your own, or shared into scope_id with " +
		"the level write or admin; otherwise the item fails with already-exists. All other items create objects. " +
		"An object that the key finds keeps its owner and its shares. " +
		"If you cannot read the object with the same key, the status is updated also for equal data. " +
		"The audit trail records the first denied item of a call, also in a dry run, and each dry run. The operation can't be part of a batch. " +
		"The whole call fails if an item is for an organization that does not let the caller create objects as a guest. " +
		objects.ScopeSelectsOrg,
	Route:   "POST /v1/objects/import",
	Access:  op.Anyone("create").RulesInHandler().Impersonable().InBranches(op.OwnObjects),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.OrgNotActive},
	Example: ImportInput{Items: []ImportItem{{Type: "note", Data: op.JSON(`{"title":"draft"}`)}}},
	Result:  ImportOutput{Items: []ImportResult{{Status: Created, ID: sample.Object}}},
	Undo:    op.Reversible("rollback.create with the ID of the request"),
	Options: []op.Option{
		op.SeparateItems,
		op.WithScopeOfNew(func(in ImportInput) urn.ID { return in.ScopeID }),
		op.WithTested(testedByImport),
	},
	Alone: true, // undone items do not count towards the size of a command, so nothing would bound a batch
	Explain: func(out *ImportOutput) {
		for i, r := range out.Items {
			if r.Shared != nil && !*r.Shared {
				out.Items[i].Warning = strings.TrimPrefix(r.Warning+"; "+NotShared, "; ")
			}

			if r.HookReason != nil {
				f := fault.New(fault.HookRefused, "%s", r.Error.Detail)
				*r.HookReason = op.Sealed(f.SetReason(string(*r.HookReason)))
				*r.Error = op.ItemErrorOf(f)
			}
		}
	},
	Validate: func(in *ImportInput) *fault.Fault {
		if f := objects.ValidateShare(in.ScopeID, in.Level, in.EnvironmentID); f != nil {
			return f
		}
		if in.EnvironmentID != "" && in.Key != "" {
			return fault.Invalid("/key", "cannot be combined with environment_id, since unique constraints apply only from the promotion on")
		}
		return nil
	},
	NeedsBasis: func(v *op.View, in any) bool {
		checked := objects.CheckedNew(v.SharingInto(in.(ImportInput).ScopeID), in.(ImportInput).EnvironmentID)
		return slices.ContainsFunc(in.(ImportInput).Items, func(item ImportItem) bool {
			return item.ID == "" && checked(item.Type) || item.ID != "" && objects.Checked(v, item.ID)
		})
	},
}, runImport)

// testedByImport returns the stored objects on which the results of items without a change depend. A result without
// an ID does not identify its item, so each item that has not changed an object counts, by its ID or else by its type.
func testedByImport(in ImportInput, out ImportOutput) (tested []op.Target) {
	changed := map[urn.ID]bool{}
	var failed, searched bool
	for _, r := range out.Items {
		switch {
		case r.Error != nil:
			failed = true
			searched = searched || in.Key != "" || r.Error.Code == string(fault.AlreadyExists)
		case r.ID == "":
			searched = true
		case out.DryRun || r.Status == Unchanged:
			tested = append(tested, op.Object(r.ID))
		default:
			changed[r.ID] = true
		}
	}

	for _, item := range in.Items {
		switch {
		case item.ID == "" && searched:
			tested = append(tested, op.NewObject(item.Type))
		case item.ID != "" && failed && !changed[item.ID]:
			tested = append(tested, op.Object(item.ID))
		}
	}

	return tested
}
