// Package environments implements workspaces for one task. Their objects are visible to their members only, and end together.
package environments

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on environments.
var Ops = &op.Set{Noun: "environment", Group: "Release", Short: "Work in private, then keep or discard", InOrgs: true, Doc: "An environment is a " +
	"workspace for one task. Only its members see the objects that are created in it, and these end with it unless they are promoted."}

// Entity is the name of environments in audit entries.
const Entity = "environment"

// The statuses besides record.Active.
const (
	Suspended = "suspended"
	Completed = "completed"
	Promoted  = "promoted"
	Discarded = "discarded"
)

// expired is the end reason of an environment whose time has passed.
const expired = "expired"

// The actions of audit entries.
const (
	ActionCreate   = "env_spawn"
	ActionSuspend  = "env_suspend"
	ActionResume   = "env_resume"
	ActionComplete = "env_complete"
	ActionDiscard  = "env_discard"
	ActionSnapshot = "env_snapshot"
)

// lifetime is the default time until an environment expires.
const lifetime = 7 * state.Day

// Environment is a workspace. Its scope has the same digits, and follows its name, description, metadata and status.
type Environment struct {
	record.Header `cbor:"1,keyasint"`
	Description   string     `cbor:"2,keyasint,omitempty" json:"description" doc:"purpose of the environment"`
	Metadata      op.JSON    `cbor:"3,keyasint" json:"metadata" doc:"your own data"`
	ExpiresAt     state.Time `cbor:"4,keyasint,omitempty" json:"expires_at,omitzero" doc:"when it is discarded; absent if it is kept"`
	EndReason     string     `cbor:"5,keyasint,omitempty" json:"end_reason,omitempty" doc:"discarded or expired; absent unless the status is discarded"`
	Snapshots     []Snapshot `cbor:"6,keyasint,omitempty" json:"snapshots,omitzero" doc:"the newest 100 snapshots, oldest first; absent in lists"`
	Branch        bool       `cbor:"7,keyasint,omitempty" json:"branch,omitempty" doc:"true for a branch, in which outside objects can be changed as drafts"`
	op.Examined
}

// Columns implements op.Tabular.
func (Environment) Columns() []string {
	return []string{"id", "name", "status", "expires_at", "updated_at"}
}

// shown returns the environment with an empty list of snapshots instead of none.
func (e Environment) shown() Environment {
	e.Snapshots = append([]Snapshot{}, e.Snapshots...)
	return e
}

var spaces = record.NewSpaces(0xE200, "environments", Entity)

// Space contains the rows of environments.
var Space = spaces.Rows

var store = record.Declare(Ops, record.Kind[Environment]{
	Entity: Entity, Prefix: urn.PrefixEnvironment, Noun: "environment", Since: feature.Environments, Spaces: spaces,
	Content: func(e *Environment) []any {
		return []any{&e.Description, &e.Metadata, &e.ExpiresAt, &e.EndReason, &e.Snapshots}
	},
	Manage: owned.ScopeAdmin, See: owned.ScopeRole, PerOwner: 1000,
	Ended: Discarded, Transitions: transitions, Events: "created updated discarded restored",
}).OnWrite(func(tx *op.Tx, e, before *Environment) {
	if before != nil {
		tenancy.SetEnvironmentScope(tx, e.scope())
	}
	if e.Status == Discarded {
		deadline.Set(tx, Entity, string(e.ID), 0)
	} else {
		deadline.Set(tx, Entity, string(e.ID), e.ExpiresAt)
	}
}).OnRollback(func(tx *op.Tx, e, _ *Environment) error {
	if e.Status == Discarded {
		e.EndReason = cmp.Or(e.EndReason, Discarded)
	} else if e.isDue(tx.Time()) {
		e.ExpiresAt = tx.Time() + lifetime
	}
	return nil
})

// scope returns the part of the scope that follows from the environment.
func (e *Environment) scope() tenancy.Header {
	return tenancy.Header{
		ID: e.ScopeID, ParentID: e.OrgID, Name: e.Name, Description: e.Description, Metadata: e.Metadata,
		Frozen: e.Status != record.Active && e.Status != Discarded, Archived: e.Status == Discarded,
	}
}

// Matches reports whether a scope has the kind, the parent and the state that the environment requires.
func (e *Environment) Matches(h *tenancy.Header) bool {
	want := e.scope()
	return h.Kind == tenancy.KindEnvironment && h.ParentID == want.ParentID && h.Name == want.Name && h.Frozen == want.Frozen && h.Archived == want.Archived
}

func (e *Environment) isDue(at state.Time) bool { return e.ExpiresAt != 0 && e.ExpiresAt <= at }

// Find returns an environment without checking access.
func Find(v state.View, id urn.ID) (*Environment, bool) { return store.Find(v, id) }

// FindSeen returns an environment that the caller sees.
func FindSeen(v *op.View, id urn.ID) (Environment, error) { return store.Get(v, id) }

// Seen is the Access of an operation whose handler calls FindSeen.
func Seen(action string) op.Access { return store.Seen(action) }

// FindOpen returns an environment that the caller administers, and that is not discarded.
func FindOpen(tx *op.Tx, action string, id urn.ID) (*Environment, error) {
	return store.FindOpen(tx, action, id)
}

// Changed is the Access of an operation whose handler calls FindOpen.
func Changed(action string) op.Access { return store.Changed(action) }

// MarkPromoted records a promotion in the status of a completed environment.
func (e *Environment) MarkPromoted(tx *op.Tx) {
	if e.Status == Completed {
		store.SetStatus(tx, "update", e, Promoted)
	}
}

// Example is an environment for the documentation.
var Example = func() Environment {
	e := Environment{Header: record.ExampleHeader(urn.PrefixEnvironment, "try"), Metadata: op.JSON("{}"), ExpiresAt: sample.Time + lifetime}
	e.ScopeID = objects.HomeOf(e.ID)
	return e.shown()
}()

var _ = store.OnErase(func(e *Environment) {
	e.Description, e.Metadata = "", nil
	for i := range e.Snapshots {
		e.Snapshots[i].Name = personal.Name
	}
}, nil, nil)
