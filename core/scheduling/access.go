package scheduling

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/tenancy"
)

func (s *Row) denied(action, detail string) error {
	return schedules.Denied(action, s.ID, fault.New(fault.PermissionDenied, "%s", detail))
}

// obstacle returns the reason why the schedule cannot create jobs now; empty if it can.
func (s *Row) obstacle(v *op.View) string {
	if origin := s.origin(0); !job.MayRun(v, &origin) {
		return SkipAccessRevoked
	}
	if tenancy.CheckAllWritable(v.Now, s.ScopeID, s.OrgID) != nil {
		return SkipScopeFrozen
	}
	return ""
}
