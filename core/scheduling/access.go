package scheduling

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// manageable reports whether the caller owns the schedule or administers its scope.
func (s *Row) manageable(v *op.View) bool {
	if org := v.OrgID(); org != "" && org != cmp.Or(s.OrgID, op.Personal) {
		return false
	}
	return s.OwnerID == v.Caller.ID || administers(v, s.ScopeID)
}

func administers(v *op.View, scope urn.ID) bool {
	return scope != "" && v.Decide("read", op.Admin, op.Scope(scope)).Allowed
}

// findManaged returns the current state of a schedule that the caller can manage.
func findManaged(v *op.View, action string, id urn.ID) (*Row, error) {
	s, ok := Find(v.Now, id)
	if !ok || !s.manageable(v) {
		return nil, system.MissingTarget(v, action, op.Target{Entity: Entity, ID: id})
	}
	return s, nil
}

// findOpen returns a schedule that the caller can manage and that is not archived.
func findOpen(tx *op.Tx, action string, id urn.ID) (*Row, error) {
	s, err := findManaged(tx.View(), action, id)
	if err == nil && s.Status == Archived {
		return nil, fault.New(fault.InvalidTransition, "the schedule is archived; create a new one")
	}
	return s, err
}

func (s *Row) denied(action, detail string) error {
	return &op.AccessDenied{Fault: fault.New(fault.PermissionDenied, "%s", detail), Action: action, Target: op.Target{Entity: Entity, ID: s.ID}, Decision: op.Decision{Visible: true}}
}

// obstacle returns the reason why the schedule cannot create jobs now; empty if it can.
func (s *Row) obstacle(v *op.View) string {
	if origin := s.origin(0); !job.MayRun(v, &origin) {
		return SkipAccessRevoked
	}
	for _, id := range [...]urn.ID{s.ScopeID, s.OrgID} {
		if h, ok := tenancy.Find(v.Now, id); ok && h.CheckOpen() != nil {
			return SkipScopeFrozen
		}
	}
	return ""
}
