//go:build e2e

package acceptance_test

import "testing"

func TestCountsGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "counts.md"),
		"sum(data.total)  120.3", "SUM(DATA.TOTAL)", "acme     2      0.3", "2027-02  1      0.1", "2027-03  2      120.2")
}

func TestCountersGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "counters.md"), "sale", "sold out")
}

func TestA24_06QueriesGuide(t *testing.T) {
	shareCluster(t)
	expect(t, runCommands(t, "queries.md"),
		"DATA.TITLE", "Café menu is wrong", "Printer on fire", "MATCH.SNIPPET", "Café menu is wrong", "open   2", "done   1", "active", "already-exists", "taken\n")
}
