package compliance

import "github.com/weir-store/weir/core/objects/blob"

// checkFiles reads no object in a cluster without files.
func checkFiles(c *checkRun) bool {
	return !blob.Exist(c.v) || forRows(func(c *checkRun, row any) {
		if id, problem := blob.Verify(c.v, row); problem != "" {
			c.violation(id, "%s", problem)
		}
	}, blob.Spaces()...)(c)
}
