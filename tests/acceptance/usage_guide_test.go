//go:build e2e

package acceptance_test

import "testing"

func TestUsageGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "usage.md"), "recorded\n", "over the limit\n", "status        draft\n", "prorated      true\n", "charge  emails  pro   150       0         300",
		"no room\n", "one draft only\n",
		`{"campaign":"spring"}`, "team  scheduled", "draft   pro")
}
