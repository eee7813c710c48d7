package gateway_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// The adapters of web frameworks call principal.me and access.check with the key of each request.
func TestKeysForObjectsCanAskAboutThemselves(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	alice := s.User("alice")
	s.User("bob")
	s.Call(s.Admin(), "principal.update", `{"id":"alice","metadata":{"floor":3}}`)
	note := s.Call(alice, "object.create", `{"type":"note","data":{}}`)["id"]
	scope := s.Call(alice, "scope.create", `{"name":"team"}`)["id"]
	for _, row := range []struct {
		scope string
		// me is the part of the principal that the key gets: all, some or none.
		me string
		// actions are those about which it can ask.
		actions string
	}{
		{"object.read", "some", "read list"},
		{"object.get", "some", "read"},
		{"object.create", "some", ""},
		{"object.patch", "some", "write update"},
		{"object.*", "some", "read list write update delete"},
		{"*.delete", "some", "delete"},
		{"principal.me", "all", ""},
		{"object.nothing", "none", ""},
		{"flag.evaluate", "none", ""},
		{"*.evaluate", "none", ""},
	} {
		key := s.As(s.Call(alice, "key.create", `{"id":"alice","name":"test","scopes":[%q]}`, row.scope)["token"].(string))
		t.Run(row.scope, func(t *testing.T) {
			me, err := testkit.Try(t, key, op.Call{Op: "principal.me"}, `{"admit":"objects"}`)
			if row.me == "none" {
				testkit.ExpectCode(t, "principal.me", err, fault.InsufficientScope)
			} else if me["id"] != "alice" || (me["metadata"] != nil) != (row.me == "all") {
				t.Errorf("principal.me: %v, %v", me, err)
			}
			if row.me != "all" {
				testkit.Refused(t, fault.InsufficientScope, key, "principal.me", `{}`)
			}
			for _, action := range []string{"read", "list", "write", "update", "delete", "share"} {
				verdict, err := testkit.Try(t, key, op.Call{Op: "access.check"}, `{"admit":"objects","action":%q,"object_id":%q}`, action, note)
				if !strings.Contains(row.actions, action) {
					testkit.ExpectCode(t, action, err, fault.InsufficientScope)
				} else if why, _ := verdict["why"].([]any); verdict["allowed"] != true || len(why) > 0 {
					t.Errorf("%s: %v, %v", action, verdict, err)
				}
			}
			testkit.Refused(t, fault.InsufficientScope, key, "access.check", `{"admit":"objects","action":"read","object_id":%q,"principal_id":"bob"}`, note)
			testkit.Refused(t, fault.InsufficientScope, key, "access.check", `{"admit":"objects","action":"read","scope_id":%q}`, scope)
			testkit.Refused(t, fault.InsufficientScope, key, "access.check", `{"action":"read","object_id":%q}`, note)
			testkit.Refused(t, fault.InsufficientScope, key, "access.explain", `{"admit":"objects","action":"read","object_id":%q}`, note)
		})
	}
}
