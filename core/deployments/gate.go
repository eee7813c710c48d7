package deployments

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The types of gates.
const (
	GateStage    = "stage"
	GateApproval = "approval"
)

// Gate is a condition for the start of a deployment: a stage gate if it has PipelineID, and otherwise an approval gate.
type Gate struct {
	Name           string   `cbor:"1,keyasint" json:"name" op:"required,compared,min=1,max=64" doc:"identifies the gate in blocked_by and in approvals"`
	Type           string   `cbor:"8,keyasint" json:"type,omitempty" op:"enum=stage|approval" doc:"stage or approval; by default it follows from the other fields, and answers always have it"`
	PipelineID     urn.ID   `cbor:"2,keyasint,omitempty" json:"pipeline_id,omitempty" op:"id=pip" doc:"for a stage gate: a pipeline of the same scope"`
	Stage          string   `cbor:"3,keyasint,omitempty" json:"stage,omitempty" op:"compared,min=1,max=128" doc:"for a stage gate: the stage at which each object must be with the version that is deployed"`
	Count          int      `cbor:"4,keyasint,omitempty" json:"count,omitempty" op:"min=1,max=10" doc:"for an approval gate: the number of approvals, 1 (default) to 10"`
	Role           string   `cbor:"5,keyasint,omitempty" json:"role,omitempty" op:"enum=viewer|member|editor|admin|owner" doc:"for an approval gate: the lowest role of the approvers"`
	PrincipalIDs   []urn.ID `cbor:"6,keyasint,omitempty" json:"principal_ids,omitempty" op:"id=principal,max=100" doc:"instead of role: the users and services that can approve while they are members"`
	SkipOnRollback bool     `cbor:"7,keyasint,omitempty" json:"skip_on_rollback,omitempty" doc:"for an approval gate: whether deployment.rollback needs no approval"`
}

func (g Gate) isStage() bool { return g.Type == GateStage || g.PipelineID != "" || g.Stage != "" }

func (g Gate) hasApprovalMembers() bool {
	return g.Count != 0 || g.Role != "" || len(g.PrincipalIDs) > 0 || g.SkipOnRollback
}

func (g Gate) equal(h Gate) bool {
	return g.Name == h.Name && g.PipelineID == h.PipelineID && g.Stage == h.Stage && g.Count == h.Count && g.Role == h.Role &&
		slices.Equal(g.PrincipalIDs, h.PrincipalIDs) && g.SkipOnRollback == h.SkipOnRollback
}

// withDefaults returns the gates as they are stored, and as they are when they are read again.
func withDefaults(gates []Gate) []Gate {
	all := []Gate{}
	for _, g := range gates {
		g.PrincipalIDs = append([]urn.ID(nil), g.PrincipalIDs...)
		if g.isStage() {
			g.Type = GateStage
		} else {
			g.Type, g.Count = GateApproval, cmp.Or(g.Count, 1)
		}
		all = append(all, g)
	}
	return all
}

func invalidGate(i int, member, detail string) *fault.Fault {
	return fault.Invalid("/gates/"+strconv.Itoa(i)+"/"+member, detail)
}

// checkGates makes the checks that need no state.
func checkGates(gates []Gate) *fault.Fault {
	for i, g := range gates {
		named := len(slices.Compact(slices.Sorted(slices.Values(g.PrincipalIDs))))
		switch {
		case slices.ContainsFunc(gates[:i], func(h Gate) bool { return h.Name == g.Name }):
			return invalidGate(i, "name", "must differ from the names of the other gates")
		case slices.Contains(conditions, g.Name):
			return invalidGate(i, "name", "is reserved for blocked_by; choose another one")
		case g.Type == GateApproval && g.isStage() || g.Type == GateStage && g.hasApprovalMembers():
			return invalidGate(i, "type", "must match the other fields: only a stage gate has pipeline_id and stage, and it has no others")
		case g.isStage() && g.PipelineID == "":
			return invalidGate(i, "pipeline_id", "is required for a stage gate")
		case g.isStage() && g.Stage == "":
			return invalidGate(i, "stage", "is required with pipeline_id")
		case g.isStage() && g.hasApprovalMembers():
			return invalidGate(i, "stage", "must not be combined with count, role, principal_ids or skip_on_rollback; use two gates")
		case g.isStage():
		case g.Role == "" && named == 0:
			return invalidGate(i, "role", "is required, unless the gate has principal_ids, or pipeline_id and stage")
		case g.Role != "" && named > 0:
			return invalidGate(i, "principal_ids", "must not be combined with role; omit one of them")
		case g.Role == "" && g.Count > named:
			return invalidGate(i, "count", "must not exceed the number of different principal_ids")
		}
	}
	return nil
}

// checkPipelines returns a fault unless each stage gate names a stage of a pipeline in the scope.
func checkPipelines(v state.View, scope urn.ID, gates []Gate) *fault.Fault {
	for i, g := range gates {
		switch p, ok := flow.FindPipeline(v, g.PipelineID); {
		case !g.isStage():
		case !ok || !tenancy.SameScope(p.ScopeID, scope) || p.Status == record.Archived:
			return invalidGate(i, "pipeline_id", "must be an active pipeline in the scope of the target")
		case !p.HasStage(g.Stage):
			return invalidGate(i, "stage", "must be a stage of the pipeline")
		}
	}
	return nil
}

// groupQuestion asks whether an ID names a group that the caller can see.
type groupQuestion urn.ID

func isVisibleGroup(v *op.View, id urn.ID) bool {
	return relation.IsGroup(v, id) && state.OncePerCommand(v, groupQuestion(id), func(state.View) bool { return identity.CanSee(v, id) })
}

// checkApprovers returns a fault if a gate names a group. One that the caller cannot see is accepted, like an unknown ID.
func checkApprovers(v *op.View, gates []Gate) (f *fault.Fault) {
	for _, g := range gates {
		state.Charge(v, (1+len(g.PrincipalIDs))*state.RecordWork/2)
	}
	state.ChargeIfVisible(v, func() bool {
		for i, g := range gates {
			if j := slices.IndexFunc(g.PrincipalIDs, func(id urn.ID) bool { return isVisibleGroup(v, id) }); j >= 0 {
				f = invalidGate(i, "principal_ids/"+strconv.Itoa(j), "must be a user or service; list the members of the team, or use role")
				return true
			}
		}
		return false
	})
	return f
}

// ranks are the roles that can approve, lowest first.
var ranks = []tenancy.Role{tenancy.Viewer, tenancy.Member, tenancy.Editor, tenancy.Admin, tenancy.Owner}

// qualifies reports whether the approval of a principal counts for the gate now.
func (g Gate) qualifies(v *op.View, scope, principal urn.ID) bool {
	if g.isStage() || g.Role == "" && !slices.Contains(g.PrincipalIDs, principal) {
		return false
	}
	lowest := max(slices.Index(ranks, tenancy.Role(g.Role)), 0)
	d := viewOf(v, principal).Decide(ActionCheck, op.Read, op.Scope(scope))
	return d.Allowed && slices.ContainsFunc(d.Reasons, func(way op.Reason) bool {
		return way.Via == op.ViaMembership && way.Level > op.None && slices.Index(ranks, tenancy.Role(way.Role)) >= lowest
	})
}

// skipped reports whether the gate does not apply to a deployment.
func (g Gate) skipped(d *Summary) bool {
	return d.RollbackOf != "" && (g.isStage() || g.SkipOnRollback)
}

// Verdict is the result of a gate for one deployment.
type Verdict struct {
	Name       string `cbor:"1,keyasint" json:"name" doc:"name of the gate"`
	Type       string `cbor:"8,keyasint" json:"type" doc:"stage or approval"`
	Passed     bool   `cbor:"2,keyasint,omitempty" json:"passed" doc:"whether the gate lets the deployment start"`
	Skipped    bool   `cbor:"3,keyasint,omitempty" json:"skipped,omitempty" doc:"whether it passes because the deployment is a rollback"`
	Count      int    `cbor:"4,keyasint,omitempty" json:"count,omitempty" doc:"the number of approvals that it needs"`
	Approvals  int    `cbor:"5,keyasint,omitempty" json:"approvals,omitempty" doc:"the number of approvers that qualify"`
	Rejections int    `cbor:"6,keyasint,omitempty" json:"rejections,omitempty" doc:"the number of rejections by principals that qualify"`
	NotAtStage int    `cbor:"7,keyasint,omitempty" json:"not_at_stage,omitempty" doc:"the number of objects that are not at the stage with the version that is deployed"`
	// ObjectIDs depends on the caller, so it is not stored.
	ObjectIDs *[]urn.ID `cbor:"-" json:"object_ids,omitempty" op:"max=500" doc:"while the deployment is pending: the objects of not_at_stage that you can read"`
}

// evaluate returns the verdict of the gate, and the objects that are not at its stage.
func (g Gate) evaluate(v *op.View, d *Summary, c *content, versions *flow.Versions) (r Verdict, notAtStage []urn.ID) {
	r = Verdict{Name: g.Name, Type: g.Type, Skipped: g.skipped(d)}
	switch {
	case r.Skipped:
	case g.isStage():
		notAtStage = versions.NotAt(g.PipelineID, g.Stage)
		r.NotAtStage = len(notAtStage)
	default:
		r.Count = g.Count
		for _, a := range c.Approvals {
			switch {
			case a.Gate != g.Name || !g.qualifies(v, d.ScopeID, a.By):
			case a.Rejected:
				r.Rejections++
			default:
				r.Approvals++
			}
		}
	}
	r.Passed = r.NotAtStage == 0 && r.Rejections == 0 && r.Approvals >= r.Count
	return r, notAtStage
}

func (r Verdict) word() string {
	switch {
	case r.Skipped:
		return "skipped"
	case r.Passed:
		return "passed"
	}
	return "failed"
}
