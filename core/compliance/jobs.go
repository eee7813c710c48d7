package compliance

import (
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/storage/key"
)

// checkJobs reads the current state, because jobs have no history. Each row is compared with others of the same revision.
func checkJobs(c *checkRun) bool {
	checker := job.NewChecker(c.v.Now)
	for _, space := range []key.Space{key.Job, key.JobUnique, key.JobCount, key.JobLane, key.JobIndex} {
		done := c.Walk(c.v.Now, space, func(_ key.Key, _ []byte, row any) {
			c.result.Checked++
			for _, text := range checker.Check(row) {
				c.result.violation(text)
			}
		}, c.inconsistent)
		if !done {
			return false
		}
	}
	return true
}
