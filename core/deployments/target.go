// Package deployments brings fixed versions of objects to systems outside Weir. A deployment starts only when all gates of its
// target pass, and a worker of the operator carries it out.
package deployments

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	layer = "deployments"
	// TargetPrefix begins the IDs of targets.
	TargetPrefix = "tgt"
)

// Targets contains the operations on targets.
var Targets = &op.Set{Noun: "target", Group: "Release", Short: "Describe external systems and their gates", InOrgs: true, Doc: "A target is a " +
	"system outside Weir, such as a web server, with the gates that a deployment to it must pass."}

// TargetRow is a stored target.
type TargetRow struct {
	record.Header `cbor:"1,keyasint"`
	Settings      `cbor:"2,keyasint"`
}

// Settings are the part of a target that a rollback restores.
type Settings struct {
	Type           string  `cbor:"1,keyasint,omitempty" json:"type" doc:"a free label, such as nginx"`
	Config         op.JSON `cbor:"2,keyasint" json:"config,omitempty" doc:"the settings for the program of the worker; only members of the scope see them"`
	RunnerID       urn.ID  `cbor:"3,keyasint" json:"runner_id" doc:"the principal that owns the jobs of the deployments"`
	Gates          []Gate  `cbor:"4,keyasint" json:"gates" doc:"the conditions for the start of a deployment"`
	Locked         bool    `cbor:"5,keyasint,omitempty" json:"locked" doc:"whether deployments are kept from starting"`
	TimeoutSeconds int     `cbor:"6,keyasint" json:"timeout_seconds" doc:"the longest run of one attempt"`
	// ConfiguredIn is the system.CopyID of the cluster in which Config was set.
	ConfiguredIn string `cbor:"7,keyasint,omitempty" json:"configured_in,omitempty" doc:"the ID of the cluster in which config was set, if that is a copy of another one"`
}

var targets = record.Declare(Targets, record.Kind[TargetRow]{
	Entity: "target", Prefix: TargetPrefix, Noun: "target", Since: feature.Deployments,
	Spaces:   record.NewSpaces(0xE230, layer, "target"),
	Content:  func(t *TargetRow) []any { return []any{&t.Settings} },
	Manage:   owned.ScopeAdmin,
	See:      owned.ScopeMember,
	PerOwner: 1000, PerScope: 100, Stoppable: true,
	Redact: func(v *op.View, _ *TargetRow, past any) any { return new(past.(*TargetRow).redacted(v)) },
})

var _ = targets.OnWrite(follow).OnRollback(checkRollback)

var _ = op.Declare(Ops, system.Inheritable{
	Kind: "target", Prefix: TargetPrefix, Remedy: "as its administrator: weir target update ID --config JSON",
	Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
		targets.Table.After(v, after)(func(t *TargetRow) bool {
			return add(t.ID, t.Status != record.Archived && system.Inherited(v, t.ConfiguredIn))
		})
	},
})

func (t *TargetRow) allows(v *op.View, roles owned.Roles) bool {
	return owned.Record{ScopeID: t.ScopeID}.Allows(v, roles)
}

// redacted returns the target without its config, unless the caller is a member of its scope.
func (t *TargetRow) redacted(v *op.View) TargetRow {
	shown := *t
	if !t.allows(v, owned.ScopeMember) {
		shown.Config = nil
	}
	return shown
}

// Target is a target in outputs.
type Target struct {
	TargetRow
	CurrentDeploymentID urn.ID `json:"current_deployment_id,omitempty" doc:"the last deployment that succeeded"`
	RunningDeploymentID urn.ID `json:"running_deployment_id,omitempty" doc:"the deployment that runs; the target is busy while there is one"`
	Dirty               bool   `json:"dirty" doc:"whether a deployment has failed since the last success, so that the external system may differ from the current one"`
}

// Columns implements op.Tabular.
func (Target) Columns() []string {
	return []string{"id", "name", "type", "status", "locked", "dirty", "current_deployment_id"}
}

func (t *TargetRow) show(v *op.View) Target {
	p := progressOf(v, t.ID)
	return Target{t.redacted(v), p.CurrentID, p.RunningID, p.FailedID != ""}
}

// follow cancels the pending deployments after a change of something that their approvers have agreed to.
func follow(tx *op.Tx, t, before *TargetRow) {
	if before == nil || t.Status == before.Status && t.RunnerID == before.RunnerID && t.ConfiguredIn == before.ConfiguredIn &&
		bytes.Equal(t.Config, before.Config) && slices.EqualFunc(t.Gates, before.Gates, Gate.equal) {
		return
	}
	id := t.ID
	tx.AfterHandler(func() error { // so that the entry of the target is the first of the command
		for _, pending := range progressOf(tx, id).PendingIDs {
			mustFind(tx, pending).end(tx, Cancelled, EndTargetChanged)
		}
		return nil
	})
}

var (
	busyTarget      = fault.Reason("target-is-busy", "a deployment of the target runs; wait for its end, or cancel it")
	invalidSettings = fault.Reason("target-settings-invalid", "the runner of that time cannot write to the scope, or a pipeline or stage of a gate is gone; update the target instead")
)

// checkRollback applies the checks of Update and Archive.
func checkRollback(tx *op.Tx, t, before *TargetRow) error {
	archived := t.Status == record.Archived
	switch {
	case archived && progressOf(tx, t.ID).RunningID != "":
		return fault.New(fault.PreconditionFailed, "%s", busyTarget)
	case !archived && t.check(tx, before) != nil:
		return fault.New(fault.PreconditionFailed, "%s", invalidSettings)
	}
	return nil
}

// check returns a fault if the runner or the gates are invalid. It skips those that an active target had before, which can be nil.
func (t *TargetRow) check(tx *op.Tx, before *TargetRow) (f *fault.Fault) {
	all := before == nil || before.Status == record.Archived
	if all || t.RunnerID != before.RunnerID {
		f = t.checkRunner(tx)
	}
	if all || !slices.EqualFunc(t.Gates, before.Gates, Gate.equal) {
		f = cmp.Or(f, checkPipelines(tx, t.ScopeID, t.Gates), checkApprovers(tx.View(), t.Gates))
	}
	return f
}

// checkRunner requires the write level from a caller that names itself, and an accepted grant from any other runner. A cluster
// permission does not count for that one, since hosts have access to the organizations of strangers.
func (t *TargetRow) checkRunner(tx *op.Tx) *fault.Fault {
	runner, scope := viewOf(tx.View(), t.RunnerID), op.Scope(t.ScopeID)
	switch {
	case relation.IsGroup(tx, t.RunnerID):
	case access.Chosen(runner, op.Write, scope):
		return nil
	case t.RunnerID == tx.Caller.ID && runner.Decide("read", op.Write, scope).Allowed:
		p := progressOf(tx, t.ID)
		p.RunnerID, p.RunnerGrantIDs = t.RunnerID, t.writeGrants(runner)
		progresses.Put(tx.Tx, p)
		return nil
	}
	return fault.Invalid("/runner_id", "must be you, or a user or service that has accepted a role with the write level on the scope")
}

// writeGrants returns the tuples of the memberships that give the caller the write level on the scope. A member that leaves and is
// added again keeps the ID of its membership, but gets another tuple.
func (t *TargetRow) writeGrants(v *op.View) (ids []urn.ID) {
	all := *v
	all.AllReasons = true
	for _, way := range all.Decide("read", op.Write, op.Scope(t.ScopeID)).Reasons {
		if way.Level < op.Write || way.MembershipID == "" {
			continue
		}
		if m, ok := tenancy.FindMembership(v.Now, way.MembershipID); ok {
			ids = append(ids, m.TupleID)
		}
	}
	return ids
}

// runnerAgrees reports whether the runner has the write level by an accepted grant, or by an offer with which it named itself.
func (t *TargetRow) runnerAgrees(v *op.View) bool {
	runner, p := viewOf(v, t.RunnerID), progressOf(v, t.ID)
	return access.Accepted(runner, op.Write, op.Scope(t.ScopeID)) ||
		p.RunnerID == t.RunnerID && slices.ContainsFunc(t.writeGrants(runner), func(id urn.ID) bool { return slices.Contains(p.RunnerGrantIDs, id) })
}

// viewOf returns the view of a principal that is independent of the credential and the headers of the call.
func viewOf(v *op.View, principal urn.ID) *op.View {
	other := *v
	other.Caller, other.Trace, other.IgnoresBlocks = op.Caller{ID: principal}, op.Trace{}, true
	return &other
}
