package catalog_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOffersAndActors(t *testing.T) { runStories(t, "testdata/offers.txt") }

func TestAgentIsToldToAcceptTheOffer(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	dan, sam := s.User("dan"), s.User("sam")
	bot := s.As(s.Call(sam, "agent.create", `{"name":"assistant"}`)["token"].(string))
	given := s.Call(dan, "object.create", `{"type":"note","data":{}}`)["id"]
	s.Call(dan, "object.transfer", `{"id":%q,"owner_id":"sam"}`, given)
	detail := fmt.Sprint(s.Refused(fault.PermissionDenied, bot, "object.patch", `{"id":%q,"patch":{"n":1}}`, given)["detail"])
	if !strings.Contains(detail, "accept the offer") {
		t.Errorf("the detail is %q", detail)
	}
	imported, err := testkit.Try(t, bot, op.Call{Op: "object.import"}, `{"items":[{"id":%q,"type":"note","data":{"n":1}}]}`, given)
	if version := s.Call(sam, "object.get", `{"id":%q}`, given)["version"]; version != 1.0 {
		t.Errorf("an import has changed the object: %v, %v", imported, err)
	}
}

func TestRecordsNameTheImpersonator(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	sam := s.User("sam")
	id := s.Call(s.Admin(), "impersonation.start", `{"user_id":"sam","reason":"cannot create a scope","mode":"write"}`)["id"].(string)
	scope := testkit.Call(t, s.Admin(), op.Call{Op: "scope.create", Impersonation: urn.ID(id)}, `{"name":"team"}`)["id"]
	member := s.Call(sam, "scope.members", `{"id":%q}`, scope)["items"].([]any)[0].(map[string]any)
	testkit.EqualText(t, []any{member["granted_by"], member["granted_by_actor"]}, "[sam root]")
}
