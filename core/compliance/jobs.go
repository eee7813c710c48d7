package compliance

import (
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/storage/key"
)

// checkJobs reads the current state, because jobs have no history. Each row is compared with others of the same revision.
func checkJobs(c *checkRun) bool {
	checker := job.NewChecker(c.v.Now)
	spaces := []key.Space{key.Job, key.JobUnique, key.JobCount, key.JobLane, key.JobIndex}
	return c.walk(c.v.Now, spaces, func(_ key.Key, _ []byte, row any) {
		for _, text := range checker.Check(row) {
			c.result.violation(text)
		}
	})
}
