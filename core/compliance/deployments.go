package compliance

import "github.com/weir-store/weir/core/deployments"

func checkDeployment(c *checkRun, row any) {
	d := row.(*deployments.Summary)
	for _, text := range d.Inconsistencies(c.v, c.v.Now) {
		c.violation(d.ID, "%s", text)
	}
}
