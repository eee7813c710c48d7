package blackbox_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestPathsReachAndAuthors(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/boundary.txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		return story.New(t, solo)
	})
}

// Commands at feature level 12 read paths literally, and let an author outrank the organization. Queries do neither.
// After the level is raised, the stored rules keep hiding their paths.
func TestStoredRulesAreCorrected(t *testing.T) {
	t.Parallel()
	story.New(t, testkit.At(t, 12)).Play(`una org.update {"id":"$org","owns_objects":true}
		una scope.create {"name":"Team","parent_id":"$org"} team=id
		una scope.add_member {"id":"$team","principal_id":"$otto","role":"editor"}
		una scope.add_member {"id":"$team","principal_id":"$ada","role":"editor"}
		otto object.create {"type":"report","data":{"ssn":"1","status":"rejected"},"scope_id":"$team","level":"write"} report=id
		una rule.create {"name":"p","rule_type":"access","effect":"deny","scope_id":"$org","conditions":{"paths":["data.status"]}} -> validation-failed detail~13
		una rule.create {"name":"p","rule_type":"access","effect":"deny","scope_id":"$org","conditions":{"paths":["status"]}} p=id
		una rule.bind {"id":"$p","target_type":"scope","target_id":"$org"}
		otto rule.create {"name":"own","rule_type":"redaction","effect":"deny","object_id":"$report","conditions":{"redactions":{"data.ssn":{},"status":{"replacement":"approved"}}}} own=id
		otto rule.bind {"id":"$own","target_type":"object","target_id":"$report"} -> findings.*.code~upgrade-pending
		ada object.get {"id":"$report"} -> data.ssn=[REDACTED] data.status=[REDACTED]
		ada object.patch {"id":"$report","patch":{"n":1}} -> data.ssn=1 data.status=approved
		ada object.modify {"id":"$report","if":"data.ssn = '1'","set":{"n":1}} -> permission-denied
		una rule.archive {"id":"$own"} -> not-found
		root cluster.raise_level {"level":13}
		ada object.patch {"id":"$report","patch":{"n":2}} -> data.ssn=[REDACTED] data.status=[REDACTED]
		otto rule.update {"id":"$own","priority":1}
		una rule.archive {"id":"$own"} -> lifecycle=archived
		ada object.get {"id":"$report"} -> data.status=rejected`)
}
