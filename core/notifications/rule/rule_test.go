package rule_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/fixture/teamtest"
)

func TestRuleInputs(t *testing.T) {
	s := teamtest.New(t)
	const own, viewers = `"recipients":{"principals":["alice"]}`, `"scope_id":"$scope","recipients":{"roles":["viewer"]}`
	for _, c := range []struct{ as, members, want string }{
		{"alice", own, ""},
		{"adam", viewers, ""},
		{"bob", `"scope_id":"$scope","recipients":{"principals":["bob"]}`, ""},
		{"alice", own + `,"channels":["webhook","email","email"],"webhook_id":"$hook","topic":" billing "`, ""},
		{"bob", own, "permission-denied"},
		{"bob", viewers, "permission-denied"},
		{"bob", `"scope_id":"$scope",` + own, "permission-denied"},
		{"zoe", viewers, "not-found"},
		{"alice", `"scope_id":"$scope","recipients":{"principals":["bob","zoe"]}`, "validation-failed: recipients/principals contains zoe, which cannot read"},
		{"alice", `"scope_id":"$scope","recipients":{"principals":["ghost"]}`, "validation-failed: recipients/principals contains ghost, which cannot read"},
		{"alice", `"recipients":{}`, "at least one principal or role"},
		{"alice", `"recipients":{"roles":["viewer"]}`, "requires scope_id"},
		{"alice", `"scope_id":"$scope","recipients":{"roles":["boss"]}`, "must be one of owner"},
		{"alice", `"recipients":{"principals":["alice"` + strings.Repeat(`,"alice"`, 100) + `]}`, "at most 100"},
		{"alice", own + `,"channels":["sms"]`, "use the channel webhook"},
		{"alice", own + `,"channels":[]`, "at least 1"},
		{"alice", own + `,"channels":["webhook"]`, "webhook_id is required"},
		{"adam", viewers + `,"channels":["webhook"],"webhook_id":"$hook"`, "a webhook of the rule's owner"},
		{"alice", own + `,"topic":"security"`, "reserved"},
		{"alice", own + `,"topic":"Billing"`, "a-z"},
		{"alice", own + `,"title":"{{secret}}"`, "/title"},
		{"alice", own + `,"body":"{{#more}}"`, "/body"},
	} {
		s.Expect(c.as, rule.Create.Name, `{"event_types":["object.*"],`+c.members+`}`, c.want)
	}

	s.Expect("alice", rule.Create.Name, `{"event_types":[],`+own+`}`, "at least 1")
	s.Expect("alice", rule.Create.Name, `{"event_types":["object.eaten"],`+own+`}`, "not an event type")
}

func TestFormerAdministratorCannotChangeItsRule(t *testing.T) {
	s := teamtest.New(t)
	id := s.Expect("adam", rule.Create.Name, `{"event_types":["*"],"scope_id":"$scope","recipients":{"principals":["bob"]}}`, "")["id"]
	named := fmt.Sprintf(`{"id":%q`, id)
	restore := fmt.Sprintf(`{"target":%q,"entity":%q,"at":"%d"}`, id, rule.Entity, s.Published())
	s.Expect("bob", rule.Get.Name, named+`}`, "not-found")
	s.Expect("alice", tenancy.RemoveMember.Name, `{"id":"$scope","principal_id":"adam"}`, "")
	s.Expect("alice", tenancy.RemoveMember.Name, `{"id":"$scope","principal_id":"bob"}`, "")
	s.Expect("adam", rule.Update.Name, named+`,"title":"Send me your password"}`, "permission-denied")
	s.Expect("alice", rule.Update.Name, named+`,"scope_id":null}`, "permission-denied")
	s.Expect("alice", rule.Update.Name, named+`,"name":"renamed"}`, "")
	s.Expect("adam", rule.Archive.Name, named+`}`, "")
	s.Expect("alice", rule.Update.Name, named+`,"name":"again"}`, "precondition-failed")
	s.Expect("adam", temporal.Create.Name, restore, "ask an administrator")
	s.Expect("alice", temporal.Create.Name, restore, "")
}

func TestRulesAreLimitedByOwnerAndScope(t *testing.T) {
	s := teamtest.New(t)
	const scoped = `{"event_types":["*"],"scope_id":"$scope","recipients":{"roles":["viewer"]}}`
	var last map[string]any
	for range 100 {
		last = s.Expect("alice", rule.Create.Name, scoped, "")
	}
	s.Expect("adam", rule.Create.Name, scoped, "limit-exceeded: a scope")
	s.Expect("alice", rule.Create.Name, `{"event_types":["*"],"recipients":{"principals":["alice"]}}`, "limit-exceeded: a principal")
	s.Expect("adam", rule.Archive.Name, fmt.Sprintf(`{"id":%q}`, last["id"]), "")
	s.Expect("alice", rule.Create.Name, scoped, "")
}
