package compliance

import "github.com/weir-store/weir/core/scheduling"

func checkSchedule(c *checkRun, row any) {
	s := row.(*scheduling.Row)
	if s.Job.Queue == "" || s.Job.Name == "" {
		c.violation(s.ID, "its job has no queue or no name")
	}
	if (s.Cron == "") == (s.IntervalSeconds == 0) {
		c.violation(s.ID, "it must have either a cron expression or an interval")
	}
	// The progress has no history.
	p := scheduling.ProgressOf(c.v.Now, s.ID)
	due := p.DueAt != 0 || p.Waits
	if now, ok := scheduling.Find(c.v.Now, s.ID); ok && due != (now.Status == scheduling.Active) {
		c.violation(s.ID, "it is %s, but a schedule must have a due time exactly while it is active", now.Status)
	}
}
