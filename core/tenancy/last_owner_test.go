package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestOnlyAcceptedOwnersReplaceTheLastOwner(t *testing.T) {
	story.Run(t, "testdata/last_owner.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

func TestOfferedOwnersCountAtLevel12(t *testing.T) {
	story.New(t, testkit.At(t, 12)).Play(`root cluster.configure {"trust_all_users":false}
		eve org.add_member {"id":"$rival","usr_id":"$zoe","role":"owner"} -> accepted=false
		eve scope.leave {"id":"$rival"}`)
}
