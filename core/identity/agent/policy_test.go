package agent_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestPolicies(t *testing.T) {
	t.Parallel()

	story.Run(t, "testdata/policies.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

func TestOwnersFindTheAgentsOfEarlierLevels(t *testing.T) {
	t.Parallel()

	story.New(t, testkit.At(t, 12)).Play(`otto agent.create {"name":"old","org_id":"$org"} old=id
		otto agent.create {"name":"private"}
		eve agent.create {"name":"foreign","org_id":"$rival"}
		una agent.create {"name":"own"}
		una org.update {"id":"$org","agents":"read"} -> feature-level
		una agent.list {"all":true} -> items.*.name=own
		una agent.revoke {"id":"$old"} -> not-found
		root cluster.raise_level {"level":13}
		ada agent.create {"name":"new","org_id":"$org"}
		una agent.list {"all":true} -> items.*.name=old,own,new
		una agent.list {"org_id":"$org","limit":1} next=next_cursor -> items.*.name=old
		una agent.list {"org_id":"$org","limit":1,"cursor":"$next"} -> items.*.name=new has_more=false
		una agent.revoke {"id":"$old"}`)
}
