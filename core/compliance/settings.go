package compliance

import "github.com/weir-store/weir/core/tenancy/setting"

func checkSetting(c *checkRun, row any) {
	if id, problem := setting.Verify(c.v, row); problem != "" {
		c.violation(id, "%s", problem)
	}
}
