package scheduling

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// findManaged returns the current state of a schedule that the caller can manage.
func findManaged(v *op.View, action string, id urn.ID) (*Row, error) {
	s, ok := Find(v.Now, id)
	if !ok || !s.owned().Manageable(v) {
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
