package events_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/testkit"
)

// store has a scope that alice owns, with the administrator adam and the viewer bob, and a webhook of alice.
type store struct {
	*testkit.Solo
	t     *testing.T
	as    map[string]op.Runner
	names *strings.Replacer
}

func newStore(t *testing.T) *store {
	s := &store{Solo: testkit.New(t), t: t}
	s.as = map[string]op.Runner{"alice": s.User("alice"), "adam": s.User("adam"), "bob": s.User("bob"), "zoe": s.User("zoe")}
	scope := s.Call(s.as["alice"], tenancy.Create.Name, `{"name":"team"}`)["id"].(string)
	hook := s.Call(s.as["alice"], webhook.Create.Name, `{"url":"https://app.example/hooks"}`)["id"].(string)
	s.names = strings.NewReplacer("$scope", scope, "$hook", hook)
	s.call("alice", tenancy.Add.Name, `{"id":"$scope","principal_id":"adam","role":"admin"}`, "")
	s.call("alice", tenancy.Add.Name, `{"id":"$scope","principal_id":"bob"}`, "")
	return s
}

// call replaces $scope and $hook in the input and runs an operation. want is a part of its error, including the code; empty if it
// must succeed.
func (s *store) call(as, name, input, want string) map[string]any {
	s.t.Helper()
	out, err := testkit.Try(s.t, s.as[as], op.Call{Op: name}, "%s", s.names.Replace(input))
	if err == nil && want == "" {
		return out
	}
	if f, ok := fault.Of(err); !ok || want == "" || !strings.Contains(fmt.Sprint(f, f.Items), want) {
		s.t.Errorf("%s %.200s as %s: got %v, want %q", name, input, as, err, want)
	}
	return nil
}

func TestRuleInputs(t *testing.T) {
	s := newStore(t)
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
		s.call(c.as, rule.Create.Name, `{"event_types":["object.*"],`+c.members+`}`, c.want)
	}
	s.call("alice", rule.Create.Name, `{"event_types":[],`+own+`}`, "at least 1")
	s.call("alice", rule.Create.Name, `{"event_types":["object.eaten"],`+own+`}`, "not an event type")
}

func TestFormerAdministratorCannotChangeItsRule(t *testing.T) {
	s := newStore(t)
	id := s.call("adam", rule.Create.Name, `{"event_types":["*"],"scope_id":"$scope","recipients":{"principals":["bob"]}}`, "")["id"]
	named := fmt.Sprintf(`{"id":%q`, id)
	restore := fmt.Sprintf(`{"target":%q,"entity":%q,"at":"%d"}`, id, rule.Entity, s.Published())
	s.call("bob", rule.Get.Name, named+`}`, "not-found")
	s.call("alice", tenancy.RemoveMember.Name, `{"id":"$scope","principal_id":"adam"}`, "")
	s.call("alice", tenancy.RemoveMember.Name, `{"id":"$scope","principal_id":"bob"}`, "")
	s.call("adam", rule.Update.Name, named+`,"title":"Send me your password"}`, "permission-denied")
	s.call("alice", rule.Update.Name, named+`,"scope_id":null}`, "permission-denied")
	s.call("alice", rule.Update.Name, named+`,"name":"renamed"}`, "")
	s.call("adam", rule.Archive.Name, named+`}`, "")
	s.call("alice", rule.Update.Name, named+`,"name":"again"}`, "precondition-failed")
	s.call("adam", temporal.Create.Name, restore, "ask an administrator")
	s.call("alice", temporal.Create.Name, restore, "")
}

func TestRulesAreLimitedByOwnerAndScope(t *testing.T) {
	s := newStore(t)
	const scoped = `{"event_types":["*"],"scope_id":"$scope","recipients":{"roles":["viewer"]}}`
	var last map[string]any
	for range 100 {
		last = s.call("alice", rule.Create.Name, scoped, "")
	}
	s.call("adam", rule.Create.Name, scoped, "limit-exceeded: a scope")
	s.call("alice", rule.Create.Name, `{"event_types":["*"],"recipients":{"principals":["alice"]}}`, "limit-exceeded: a principal")
	s.call("adam", rule.Archive.Name, fmt.Sprintf(`{"id":%q}`, last["id"]), "")
	s.call("alice", rule.Create.Name, scoped, "")
}

func TestPreferenceInputs(t *testing.T) {
	s := newStore(t)
	const get, set = "notification.preferences", "notification.set_preferences"
	many := make([]string, 101)
	for i := range many {
		many[i] = fmt.Sprintf(`"t%d":{}`, i)
	}
	for _, c := range [][2]string{
		{`{"topics":{"billing":{"in_app":"daily"}}}`, "/topics/billing/in_app"},
		{`{"topics":{"billing":{"webhook":"daily"}}}`, "validation-failed"},
		{`{"topics":{"billing":{"sms":"off"}}}`, "sms"},
		{`{"topics":{"security":{"email":"daily"}}}`, "only immediate"},
		{`{"topics":{"a/b":{}}}`, "/topics/a~1b"},
		{`{"topics":{` + strings.Join(many, ",") + `}}`, "at most 100"},
		{`{"daily_hour":24}`, "/daily_hour"},
		{`{"daily_hour":-1}`, "/daily_hour"},
		{`{"timezone":"Mars/Olympus"}`, "/timezone"},
		{`{"quiet_hours":{"start":"7:00","end":"08:00"}}`, "/quiet_hours/start"},
		{`{"quiet_hours":{"start":"07:00","end":"24:00"}}`, "/quiet_hours/end"},
		{`{"quiet_hours":{"start":"07:00","end":"07:00"}}`, "must differ"},
	} {
		s.call("bob", set, c[0], c[1])
	}
	for _, want := range []string{
		`{"topics":{"*":{"email":"off"},"security":{"email":"immediate"}},"daily_hour":0,"timezone":"Asia/Tokyo","quiet_hours":{"start":"22:00","end":"07:00"},"email":"none"}`,
		`{"topics":{},"daily_hour":9,"timezone":"UTC","email":"none"}`,
	} {
		// The outputs are compared byte for byte, so they are not decoded.
		for _, call := range []*op.Call{{Op: set, Input: op.JSON(want)}, {Op: get, Input: op.JSON(`{}`)}} {
			reply, err := s.as["bob"].Run(t.Context(), call)
			if err != nil {
				t.Fatalf("%s: %v", call.Op, err)
			}
			testkit.EqualText(t, string(reply.Output), want)
		}
	}
	s.Verify()
}
