package deployments

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

const (
	// Entity is the name of deployments in audit entries.
	Entity = "deployment"
	prefix = "dep"
)

// Ops contains the operations on deployments.
var Ops = &op.Set{Noun: Entity, Group: "Release", Short: "Bring approved versions to external systems", InOrgs: true, Doc: "A deployment " +
	"brings fixed versions of objects to a target. It starts when all gates of the target pass."}

// The statuses of a deployment.
const (
	Pending    = "pending"
	Deploying  = "deploying"
	Deployed   = "deployed"
	Failed     = "failed"
	Cancelled  = "cancelled"
	RolledBack = "rolled_back"
)

// The values of Summary.EndReason.
const (
	EndCancelled     = "cancelled"
	EndSuperseded    = "superseded"
	EndTargetChanged = "target_changed"
	EndExpired       = "expired"
	EndJobDead       = "job_dead"
	EndJobCancelled  = "job_cancelled"
)

// The actions of audit entries. Rules deny deployments by ActionDeploy.
const (
	ActionDeploy   = "deploy"
	ActionCheck    = "gate_check"
	ActionStart    = "deploy_start"
	ActionComplete = "deploy_complete"
	ActionFail     = "deploy_fail"
	ActionCancel   = "deploy_cancel"
	// ActionRollback creates a rollback, and marks the deployment that it has undone.
	ActionRollback = "deploy_rollback"
)

// Summary is the part of a deployment that has a small, fixed size. One command can end hundreds of deployments, and writes only this.
type Summary struct {
	ID           urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the deployment"`
	TargetID     urn.ID     `cbor:"2,keyasint" json:"target_id" doc:"ID of its target"`
	ScopeID      urn.ID     `cbor:"3,keyasint" json:"scope_id" doc:"the scope of the target"`
	OrgID        urn.ID     `cbor:"4,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the target"`
	Number       uint64     `cbor:"5,keyasint" json:"number" doc:"its number in the target, from 1 without gaps"`
	Status       string     `cbor:"6,keyasint" json:"status" doc:"pending, deploying, deployed, failed, cancelled or rolled_back"`
	EndReason    string     `cbor:"7,keyasint,omitempty" json:"end_reason,omitempty" doc:"why it failed or was cancelled: cancelled, superseded, target_changed, expired, job_dead or job_cancelled"`
	DeployerID   urn.ID     `cbor:"8,keyasint" json:"deployer_id" doc:"the principal that created it"`
	Reason       string     `cbor:"9,keyasint,omitempty" json:"reason" doc:"the reason that the deployer stated"`
	RollbackOf   urn.ID     `cbor:"10,keyasint,omitempty" json:"rollback_of,omitempty" doc:"for a rollback: the deployment that it undoes"`
	RollbackTo   urn.ID     `cbor:"11,keyasint,omitempty" json:"rollback_to,omitempty" doc:"for a rollback: the deployment whose objects it has"`
	ObjectCount  int        `cbor:"12,keyasint" json:"object_count" doc:"the number of its objects, including those that a rule hides from you"`
	Digest       string     `cbor:"13,keyasint" json:"objects_digest" doc:"SHA-256 of the canonical JSON of objects, by which audit entries commit to them"`
	JobID        urn.ID     `cbor:"14,keyasint,omitempty" json:"job_id,omitempty" doc:"the job that carries it out, from its start"`
	Version      uint64     `cbor:"15,keyasint" json:"version" doc:"increases with each change"`
	CreatedAt    state.Time `cbor:"16,keyasint" json:"created_at" doc:"when it became pending"`
	StartedAt    state.Time `cbor:"17,keyasint,omitempty" json:"started_at,omitzero" doc:"when it became deploying"`
	DeployedAt   state.Time `cbor:"18,keyasint,omitempty" json:"deployed_at,omitzero" doc:"when it succeeded"`
	FailedAt     state.Time `cbor:"19,keyasint,omitempty" json:"failed_at,omitzero" doc:"when it failed"`
	CancelledAt  state.Time `cbor:"20,keyasint,omitempty" json:"cancelled_at,omitzero" doc:"when it was cancelled before its start"`
	RolledBackAt state.Time `cbor:"21,keyasint,omitempty" json:"rolled_back_at,omitzero" doc:"when a rollback of it succeeded"`
}

// Object is one version of an object.
type Object struct {
	ID      urn.ID `cbor:"1,keyasint" json:"id" op:"required,id=obj" doc:"an object that is shared into the scope of the target"`
	Version uint64 `cbor:"2,keyasint" json:"version,omitempty" op:"min=1" doc:"its version; by default the newest"`
}

// Approval is the decision of one principal about one gate.
type Approval struct {
	Gate     string     `cbor:"1,keyasint" json:"gate" doc:"name of the gate"`
	By       urn.ID     `cbor:"2,keyasint" json:"by" doc:"the principal that decided"`
	At       state.Time `cbor:"3,keyasint" json:"at" doc:"time of the decision"`
	Rejected bool       `cbor:"4,keyasint,omitempty" json:"rejected" doc:"whether it is a rejection"`
	Comment  string     `cbor:"5,keyasint,omitempty" json:"comment" doc:"the comment of the principal"`
}

// content is the large part of a deployment. It does not change after the start.
type content struct {
	ID urn.ID `cbor:"1,keyasint"`
	// Config is copied from the target at the creation, so a later update does not reach a running deployment without its gates.
	Config    op.JSON    `cbor:"2,keyasint"`
	Objects   []Object   `cbor:"3,keyasint"`
	Approvals []Approval `cbor:"4,keyasint,omitempty"`
	// Verdicts are from the last attempt to start that succeeded as a command.
	Verdicts []Verdict `cbor:"5,keyasint,omitempty"`
	// Queued reports that this attempt was for a rollback, and found the target busy.
	Queued bool `cbor:"6,keyasint,omitempty"`
}

// progress is the state of the deployments of a target. It is not in the row of the target, so deployments do not change its
// version or conflict with its rollbacks.
type progress struct {
	TargetID urn.ID `cbor:"1,keyasint"`
	// Number counts the deployments.
	Number     uint64   `cbor:"2,keyasint"`
	PendingIDs []urn.ID `cbor:"3,keyasint,omitempty"`
	RunningID  urn.ID   `cbor:"4,keyasint,omitempty"`
	// CurrentID and PreviousID are the last two successes. FailedID is the last failure after them.
	CurrentID  urn.ID `cbor:"5,keyasint,omitempty"`
	PreviousID urn.ID `cbor:"6,keyasint,omitempty"`
	FailedID   urn.ID `cbor:"7,keyasint,omitempty"`
	// RunnerID is the last principal that named itself as the runner without an accepted grant, and RunnerGrantIDs are the offers
	// that it had then. They are here so that a rollback cannot restore this consent.
	RunnerID       urn.ID   `cbor:"8,keyasint,omitempty"`
	RunnerGrantIDs []urn.ID `cbor:"9,keyasint,omitempty"`
}

// Totals contains the numbers of deployments by status.
type Totals struct {
	ByStatus [len(Statuses)]int64 `cbor:"1,keyasint"`
}

// Statuses is the order of Totals.ByStatus.
var Statuses = [...]string{Pending, Deploying, Deployed, Failed, Cancelled, RolledBack}

// Space contains the rows of type Summary.
var Space = key.Declare(key.Space{ID: 0xE235, Layer: layer, Name: "deployment"})

var (
	byTarget   = state.IndexOn(key.Declare(key.Space{ID: 0xE236, Layer: layer, Name: "deployment_target"}), func(d *Summary) []any { return []any{d.TargetID, d.ID} })
	summaries  = state.TableOn(Space, func(d *Summary) []any { return []any{d.ID} }, byTarget)
	contents   = state.TableOn(key.Declare(key.Space{ID: 0xE237, Layer: layer, Name: "deployment_content"}), func(c *content) []any { return []any{c.ID} })
	progresses = state.TableOn(key.Declare(key.Space{ID: 0xE238, Layer: layer, Name: "target_progress"}), func(p *progress) []any { return []any{p.TargetID} })
	totals     = state.SingleRow[Totals](key.Declare(key.Space{ID: 0xE239, Layer: layer, Name: "deployment_totals", Volatile: true}))
)

func find(v state.View, id urn.ID) (*Summary, bool) {
	return summaries.FindByID(v, prefix, id)
}

// mustFind returns a deployment that another row names.
func mustFind(v state.View, id urn.ID) *Summary {
	d, _ := find(v, id)
	return d
}

func (d *Summary) content(v state.View) *content {
	c, _ := contents.Find(v, d.ID)
	return c
}

func (d *Summary) target(v state.View) *TargetRow {
	t, _ := targets.Find(v, d.TargetID)
	return t
}

func progressOf(v state.View, target urn.ID) *progress {
	return progresses.FindOr(v, &progress{TargetID: target})
}

// TotalsOf returns the totals. The view must be of the newest state.
func TotalsOf(v state.View) Totals {
	return *state.OrZero(totals.Find(v))
}

func digestOf(objects []Object) string {
	encoded, _ := op.Marshal(objects) // it has only IDs and numbers, and its members are in canonical order
	sum := sha256.Sum256(encoded)
	return hex.EncodeToString(sum[:])
}

// save stores the next version of a deployment with its audit entry, and updates the progress of its target and the totals.
func (d *Summary) save(tx *op.Tx, action string, facts ...fault.Member) {
	d.Version++
	facts = append(facts, fault.Member{Name: "target_id", Value: string(d.TargetID)}, fault.Member{Name: "number", Value: d.Number})
	if d.OrgID != "" {
		facts = append(facts, fault.Member{Name: "org_id", Value: string(d.OrgID)})
	}
	entry := op.Record{Action: action, Entity: Entity, TargetID: d.ID, ScopeID: d.ScopeID, After: new(*d), Metadata: facts}
	was := ""
	if before, ok := find(tx, d.ID); ok {
		entry.Before, was = before, before.Status
	}
	summaries.Put(tx.Tx, d)
	tx.Record(entry)
	if was == d.Status {
		return
	}
	t := TotalsOf(tx)
	t.ByStatus[slices.Index(Statuses[:], d.Status)]++
	if was != "" {
		t.ByStatus[slices.Index(Statuses[:], was)]--
	}
	totals.Put(tx.Tx, &t)
	progresses.Put(tx.Tx, progressOf(tx, d.TargetID).after(d))
}

// after returns the progress after a deployment has got its status.
func (p progress) after(d *Summary) *progress {
	p.PendingIDs = slices.DeleteFunc(slices.Clone(p.PendingIDs), func(id urn.ID) bool { return id == d.ID })
	switch d.Status {
	case Pending:
		p.Number, p.PendingIDs = d.Number, append(p.PendingIDs, d.ID)
	case Deploying:
		p.RunningID = d.ID
	case Deployed:
		p.RunningID, p.FailedID, p.CurrentID, p.PreviousID = "", "", d.ID, p.CurrentID
	case Failed:
		p.RunningID, p.FailedID = "", d.ID
	}
	return &p
}

// isFinal is the reason why the entries of deployments cannot be rolled back.
var isFinal = fault.Reason("deployment-is-final", "a deployment can change an external system; use deployment.cancel or deployment.rollback, or create another deployment")

var _ = op.NewRowEntity(Ops, op.RowEntity[Summary]{
	Name: Entity, Since: feature.Deployments, Prefixes: []string{prefix}, Find: find,
	State: func(_ state.View, d *Summary) op.EntityState {
		return op.EntityState{ScopeID: d.ScopeID, OrgID: d.OrgID, Version: d.Version, State: d}
	},
	RowRights: func(v state.View, d *Summary) (see, revert []op.Right) {
		r := owned.Record{ScopeID: d.ScopeID}
		return r.Rights(v, owned.ScopeMember), r.Rights(v, owned.ScopeAdmin)
	},
	Revert: func(_ *op.Tx, d, _ *Summary) error {
		if d.EndReason == EndTargetChanged { // it must not keep a cascade from restoring the target
			return op.NothingToRevert(isFinal)
		}
		return fault.New(fault.PreconditionFailed, "%s", isFinal)
	},
})
