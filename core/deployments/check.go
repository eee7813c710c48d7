package deployments

import (
	"slices"

	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
)

// Inconsistencies compares a deployment with its gates, its approvals, its target and its job. now is the newest state.
func (d *Summary) Inconsistencies(v, now state.View) (found []string) {
	c, p := d.content(v), progressOf(v, d.TargetID)
	if c == nil || d.target(v) == nil {
		return []string{"its target or its list of objects does not exist"}
	}
	report := func(wrong bool, text string) {
		if wrong {
			found = append(found, text)
		}
	}
	report(len(c.Objects) != d.ObjectCount || digestOf(c.Objects) != d.Digest, "its objects do not match their digest")
	report(slices.ContainsFunc(c.Approvals, func(a Approval) bool { return a.By == d.DeployerID }), "its deployer has approved it")
	report((d.StartedAt == 0) != (d.Status == Pending || d.Status == Cancelled), "its time of start does not match its status")
	for _, r := range c.Verdicts {
		approvals := 0
		for _, a := range c.Approvals {
			if a.Gate == r.Name && !a.Rejected {
				approvals++
			}
		}
		report(d.StartedAt != 0 && (!r.Passed || approvals < r.Count || r.Skipped && d.RollbackOf == ""), "it has started without passing one of its gates")
	}
	report(d.Number > p.Number || (d.Status == Pending) != slices.Contains(p.PendingIDs, d.ID) || (d.Status == Deploying) != (p.RunningID == d.ID) ||
		p.CurrentID == d.ID && d.Status != Deployed, "its number or its status does not match its target")
	if newest, _ := find(now, d.ID); newest != nil && newest.Status == Deploying { // jobs have no history
		j, ok := job.Find(now, newest.JobID)
		report(!ok || j.Status != job.Queued && j.Status != job.Running, "it runs, but its job has ended")
	}
	return found
}
