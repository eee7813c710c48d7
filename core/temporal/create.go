package temporal

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Modes of a rollback.
const (
	// Strict rejects a rollback if the entity was changed later.
	Strict = "strict"
	// Overwrite also undoes later changes.
	Overwrite = "overwrite"
	// Fields reverts only the paths that the selected changes have changed, as a write of the caller.
	Fields = "fields"
)

// CreateInput selects what to roll back: the change of one audit entry, all changes of an entity
// since a time, or all changes of a request or an actor.
type CreateInput struct {
	EntryID urn.ID `json:"entry_id,omitempty" op:"id=aud" doc:"the audit entry whose change is rolled back; specify one of entry_id, target, request_id, actor_id, and scope_id with since"`
	Target  string `json:"target,omitempty" op:"takesid,max=512" doc:"the entity to restore to an earlier state"`
	Entity  string `json:"entity,omitempty" op:"max=64" doc:"the type of the target, such as object or scope; derived from its ID when absent"`
	At      string `json:"at,omitempty" op:"max=64,past" doc:"the revision or time to restore"`
	Reason  string `json:"reason,omitempty" op:"max=1024" doc:"the reason, for the history"`
	DryRun  bool   `json:"dry_run,omitempty" doc:"report the effects without changing anything"`
	Mode    string `json:"mode,omitempty" op:"enum=strict|overwrite|fields,below=13:strict|overwrite" doc:"strict (default) rejects the rollback if the entity was changed later; overwrite also undoes later changes; fields reverts only the changed fields, keeps all other work, and undoes each command whole"`
	Cascade bool   `json:"cascade,omitempty" doc:"also roll back the rest of the same call or batch, and the changes that it caused, newest first"`
	Partial bool   `json:"partial,omitempty" doc:"roll back what you are allowed to and report the rest, instead of failing as a whole"`

	RequestID   string            `json:"request_id,omitempty" op:"min=1,max=128,schema=2,since=7" doc:"roll back all changes of this request"`
	ActorID     urn.ID            `json:"actor_id,omitempty" op:"id=principal,schema=2,since=7,selects" doc:"roll back all changes that this principal made since a time"`
	Since       state.Time        `json:"since,omitzero" op:"schema=2,since=7" doc:"only changes from this time on; required with actor_id, and with scope_id alone"`
	Until       state.Time        `json:"until,omitzero" op:"schema=2,since=7" doc:"only changes up to this time"`
	ScopeID     urn.ID            `json:"scope_id,omitempty" op:"id=scp|org,schema=2,since=7" doc:"only changes of this scope and of the objects shared into it; for an organization, also of its scopes and objects; without request_id and actor_id, all changes of these objects"`
	Cursor      string            `json:"cursor,omitempty" op:"max=64,schema=2,since=7" doc:"continue with the next changes: next_cursor of the previous response"`
	ContentOnly bool              `json:"content_only,omitempty" op:"schema=2,since=7,on" doc:"restore only the content of objects: owners, access rights and settings stay, unless the entry or target is one of them; the command line sets it by default"`
	Ranges      []Range           `json:"ranges,omitzero" op:"max=1000,schema=2,since=7" doc:"the ranges of a dry run; the request fails if it would roll back anything else, or if a target has changed since"`
	Selected    *Selection        `json:"selected,omitempty" op:"prepared,schema=2,since=7" doc:"the audit entries of the request or actor"`
	OwnChanges  []uint64          `json:"own_changes,omitempty" op:"prepared,schema=3,since=12" doc:"the sequence numbers of all changes that the caller made in the request"`
	Commands    *SelectedCommands `json:"commands,omitempty" op:"prepared,schema=5,since=13" doc:"how the mode fields treats the selected entries"`
	Split       bool              `json:"split,omitempty" op:"schema=5,since=13" doc:"in the mode fields, allow to undo a part of a command, such as one side of a transfer in a batch"`
	AllData     bool              `json:"all_data,omitempty" op:"schema=4,since=13" doc:"undo changes that were made with all_data, in the objects of any owner; requires the permission data.write"`
}

// Outcome lists audit entries by their result. A dry run fills the lists with the prefix
// would.
type Outcome struct {
	Success          bool          `json:"success" doc:"whether the rollback succeeded, or would succeed"`
	DryRun           bool          `json:"dry_run" doc:"whether this was a dry run, which changes nothing"`
	RolledBack       []urn.ID      `json:"rolled_back,omitzero" doc:"the entries that were rolled back, newest first"`
	RollbackTraceIDs []urn.ID      `json:"rollback_trace_ids,omitzero" doc:"the audit entries of the rollbacks, one per entity"`
	Skipped          []urn.ID      `json:"skipped,omitzero" doc:"entries that needed no rollback, because they had no effect or were already rolled back"`
	Denied           []urn.ID      `json:"denied,omitzero" doc:"entries that could not be rolled back"`
	WouldRollback    []urn.ID      `json:"would_rollback,omitzero" doc:"the entries that would be rolled back, newest first"`
	WouldSkip        []urn.ID      `json:"would_skip,omitzero" doc:"entries that would need no rollback"`
	WouldDeny        []urn.ID      `json:"would_deny,omitzero" doc:"entries that could not be rolled back"`
	EntryCount       uint64        `json:"entry_count" doc:"the number of entries in the lists"`
	Ranges           []Range       `json:"ranges" doc:"the ranges of the audit trail whose changes to an entity are no longer in effect"`
	Reasons          []Reason      `json:"reasons,omitempty" doc:"why entries were skipped or denied"`
	Rights           []RightChange `json:"rights,omitzero" doc:"in a dry run, every owner, access right and setting that would change"`
	Cascades         []urn.ID      `json:"cascades,omitempty" doc:"the objects that you can read, and that a deletion by this rollback deletes too; at most 1,000"`
	HasMore          bool          `json:"has_more,omitempty" doc:"whether changes of the request or actor are left; repeat the request with next_cursor"`
	NextCursor       string        `json:"next_cursor,omitempty" doc:"cursor for the next changes"`
	Remaining        uint64        `json:"remaining,omitempty" doc:"the number of changes that are left; at most 10,000 are counted"`
	Warnings         []string      `json:"warnings,omitempty" doc:"effects that the lists do not show: files that stay as they are, a cascade that a deletion starts, or public referrers that return or stay deleted"`
	op.Examined
}

// SetFindings replaces the findings, and repeats them in the warnings.
func (o *Outcome) SetFindings(all []op.GuardFinding) {
	o.Examined.SetFindings(all)
	for _, f := range all {
		o.Warnings = append(o.Warnings, f.Warning())
	}
}

// Range is a range of audit entries whose changes to one entity were rolled back.
type Range struct {
	Entity       string `json:"entity" doc:"the type of the entity"`
	TargetID     urn.ID `json:"target_id" doc:"the ID of the entity"`
	FromSequence uint64 `json:"from_sequence" doc:"the sequence number of the last entry before the range"`
	ToSequence   uint64 `json:"to_sequence" doc:"the sequence number of the last entry in the range"`
}

// Reason explains why an entry was not rolled back.
type Reason struct {
	TraceID urn.ID `json:"trace_id" doc:"the audit entry"`
	Code    string `json:"code" doc:"skipped, or the error code that a rollback of only this entry would return"`
	Detail  string `json:"detail" doc:"the reason as text"`

	Entity   string `json:"entity,omitempty" doc:"for a denied entry, the type of its entity"`
	TargetID urn.ID `json:"target_id,omitempty" doc:"for a denied entry, the ID of its entity"`
	Cause    string `cbor:"-" json:"cause,omitempty" doc:"a code for the detail, such as field-changed; codes never change, and not every detail has one"`
}

// RolledBackBy begins the detail of the Reason for an entry that was undone earlier. The ID of that rollback's entry follows.
const RolledBackBy = "it was rolled back by "

// Create rolls back changes, all in one log entry.
var Create = op.NewCommand(Rollbacks, op.Spec[CreateInput, Outcome]{
	Name:    "create",
	Schema:  5,
	Summary: "Roll back a change, everything it caused, all changes of an entity since a time, or all changes of a request or an actor.",
	Doc: "A rollback is a new change that restores the previous content; the history remains complete. " +
		"It requires the admin level on an object, the role owner for changes in a scope, and otherwise the right to change the entity. " +
		"With content_only, the owners of an organization can roll back all of its objects. " +
		"With the level write you can undo your own updates and uploads, as a whole request in the mode strict; contracts and hooks then apply. " +
		"In the mode strict, undoing a creation is a conflict if another principal has added a file, an object or a member. " +
		"The changes of your own agents need only the level that they needed, and with the level write contracts and hooks apply too. " +
		"A rollback of an object to a time leaves its files as they are. " +
		"Rules that deny the action rollback apply, and so do those that deny its effect, such as update or delete. To undo a rollback, roll back its own audit entry. " +
		"The rollback of a deletion by its request, by its actor or with cascade also restores the referrers that were deleted with the object. " +
		"One rollback of its request undoes the merge of a branch, also with content_only, and opens its drafts again. " +
		"The mode fields reverts only the fields that were changed, and add, insert and remove by their inverse. " +
		"It is an ordinary write, so it needs the rights for the reverse change. " +
		"It undoes each command whole or not at all. " +
		"Changes of a request or an actor are rolled back newest first, at most 500 entities per request; the response contains a cursor for the rest.",
	Route:  "POST /v1/rollbacks",
	Access: op.Anyone("rollback").InBranches(op.OwnObjects),
	Faults: []fault.Code{
		fault.NotFound, fault.RollbackDenied, fault.RollbackFailed, fault.RollbackConflict, fault.PreconditionFailed,
		fault.LimitExceeded, fault.ScopeFrozen, fault.AlreadyExists, fault.IsolationViolation, fault.PrincipalInactive, fault.ImportedObject,
		fault.SoleOwner, fault.OrgNotActive, fault.StepUpRequired, fault.VersionConflict, fault.InvalidCursor, fault.LegalHold,
		fault.Erased, fault.DependencyUnavailable, fault.HookRefused, fault.HookFailed,
	},
	Example: CreateInput{EntryID: exampleEntry, Reason: "a mistake"},
	Result: Outcome{
		Success: true, RolledBack: []urn.ID{exampleEntry}, RollbackTraceIDs: []urn.ID{exampleRollback}, Skipped: []urn.ID{}, Denied: []urn.ID{},
		EntryCount: 1, Ranges: []Range{{Entity: op.EntityObject, TargetID: sample.Object, FromSequence: 6, ToSequence: 7}},
	},
	Undo: op.Reversible("roll back the rollback"),
	Normalize: func(in *CreateInput) *fault.Fault {
		in.At, in.RequestID = NormalizeAt(in.At), strings.TrimSpace(in.RequestID)
		return nil
	},
	Validate:   func(in *CreateInput) *fault.Fault { return in.validate() },
	Prepare:    func(env op.Env, in *CreateInput) (string, error) { return "", in.prepare(env) },
	NeedsBasis: func(v *op.View, in any) bool { return in.(CreateInput).Mode == Fields && objects.SealingOf(v).On },
	Explain:    (*Outcome).Explain,
	Options:    []op.Option{op.OnRecords(checkRollback), op.WithTested(Tested[CreateInput])},
	Frozen:     op.Reverts,
}, func(tx *op.Tx, in CreateInput) (Outcome, error) {
	return execute(tx, request{CreateInput: in})
})

const oneSelection = "specify either entry_id, or target and at, or request_id, or actor_id and since, " +
	"or scope_id and since"

func (in *CreateInput) validate() *fault.Fault {
	named := 0
	selections := [...]bool{in.EntryID != "", in.Target != "", in.RequestID != "", in.ActorID != "", in.selectsScope()}
	for _, given := range selections {
		if given {
			named++
		}
	}

	member := "entry_id"
	var detail string
	switch {
	case named != 1:
		detail = oneSelection
	case (in.Target == "") != (in.At == ""):
		detail = "target and at must be specified together"
	case in.Target == "" && in.Entity != "":
		detail = "entity requires target"
	case in.Target != "" && (in.Cascade || in.Mode != ""):
		detail = "cascade and mode cannot be used with target; select the changes with entry_id"
	case in.Cascade && in.EntryID == "":
		member, detail = "cascade", "cascade requires entry_id"
	case in.ActorID != "" && in.Since == 0:
		member, detail = "since", "actor_id requires since, the time from which changes are rolled back"
	case !in.selects() && (in.Since != 0 || in.Until != 0 || in.ScopeID != "" || in.Cursor != ""):
		member, detail = "request_id", "since, until, scope_id and cursor require request_id or actor_id"
	case in.Split && in.Mode != Fields:
		member = "split"
		detail = "split requires the mode fields; the other modes always allow parts"
	case in.AllData && (in.Target != "" || in.selectsScope()):
		member = "all_data"
		detail = "all_data requires entry_id, request_id or actor_id"
	case in.Until != 0 && in.Until < in.Since:
		member, detail = "until", "until must not be before since"
	default:
		return nil
	}

	return fault.InvalidInput("/"+member, "one-of", detail)
}

const (
	exampleEntry    urn.ID = "aud_01890a5d0c1e7000a000000000000007"
	exampleRollback urn.ID = "aud_01890a5d0c1e7000a000000000000008"
)

// Tested is the function of op.WithTested for a command with an Outcome. A rollback skips equal data, and can be denied
// because of a unique value.
func Tested[In any](_ In, out Outcome) []op.Target {
	return slicesx.Map(slices.Concat(out.Skipped, out.Denied, out.WouldRollback, out.WouldSkip, out.WouldDeny), op.Object)
}
