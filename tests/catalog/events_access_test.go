package catalog_test

import (
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// next returns the events that a follower has not read yet, and last the creation of an object by which it finds their end.
func (f *follower) next(s *testkit.Solo) []string {
	f.t.Helper()
	return f.until(s.Call(f.as, "object.create", `{"type":"marker","data":{}}`)["id"])
}

func TestStreamsAnnounceChangesOfAccess(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	root, zoe, eve := s.Admin(), s.User("zoe"), s.User("eve")
	s.User("alice")
	blog := s.Call(root, "scope.create", `{"name":"blog"}`)["id"]
	private := s.Call(root, "scope.create", `{"name":"private"}`)["id"]
	note := s.Call(zoe, "object.create", `{"type":"note","data":{}}`)["id"]
	s.Call(root, "principal.create", `{"id":"crew","kind":"team"}`)
	follow := func(as op.Runner, scope any) *follower {
		f := &follower{t: t, as: as, filter: events.Filter{Type: "object.created", ScopeID: urn.ID(scope.(string))}, access: true, outside: true}
		f.until(nil)
		return f
	}
	concerned, stranger, released := follow(zoe, blog), follow(eve, private), follow(zoe, blog)
	released.access = false

	var relationship any
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"public", func() { s.Call(root, "scope.update", `{"id":%q,"public":{"read":"users"}}`, blog) }},
		{"no longer public", func() { s.Call(root, "scope.update", `{"id":%q,"public":null}`, blog) }},
		{"joins a group", func() { relationship = s.Call(root, "relationship.add", `{"parent_id":"crew","child_id":"zoe"}`)["id"] }},
		{"group is added", func() { s.Call(root, "scope.add_member", `{"id":%q,"principal_id":"crew","role":"viewer"}`, private) }},
		{"group is suspended", func() { s.Call(root, "principal.suspend", `{"id":"crew"}`) }},
		{"group is resumed", func() { s.Call(root, "principal.resume", `{"id":"crew"}`) }},
		{"group is removed", func() { s.Call(root, "scope.remove_member", `{"id":%q,"principal_id":"crew"}`, private) }},
		{"leaves the group", func() { s.Call(root, "relationship.remove", `{"id":%q}`, relationship) }},
		{"transfer", func() { s.Call(root, "object.transfer", `{"id":%q,"owner_id":"alice"}`, note) }},
	} {
		step.run()
		t.Log(step.name)
		testkit.EqualText(t, stranger.next(s), "[object.created(eve)]")
		marker := s.Call(zoe, "object.create", `{"type":"marker","data":{}}`)["id"]
		testkit.EqualText(t, concerned.until(marker), "[access.changed() object.created(zoe)]")
		testkit.EqualText(t, released.until(marker), "[object.created(zoe)]")
	}

	// The group no longer concerns its former member.
	s.Call(root, "scope.add_member", `{"id":%q,"principal_id":"crew","role":"viewer"}`, private)
	testkit.EqualText(t, concerned.next(s), "[object.created(zoe)]")
}

func TestStreamsInAnOrganizationAnnounceOnlyItsAccess(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	const member = "usr_01890a5d0c1e7000a000000000000002"
	una, zoe := s.User("usr_01890a5d0c1e7000a000000000000001"), s.User(member)
	org := s.Call(una, "org.create", `{"name":"Acme"}`)["org"].(map[string]any)["id"].(string)
	elsewhere := s.Call(una, "scope.create", `{"name":"elsewhere"}`)["id"]
	s.Call(una, "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, org, member)
	f := &follower{t: t, as: inOrg{zoe, urn.ID(org)}, filter: events.Filter{Type: "object.created"}, access: true}
	f.until(nil)

	s.Call(una, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, elsewhere, member)
	testkit.EqualText(t, f.next(s), "[object.created("+member+")]")
	inside := s.Call(una, "scope.create", `{"name":"inside","parent_id":%q}`, org)["id"]
	s.Call(una, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, inside, member)
	testkit.EqualText(t, f.until(member), "[access.changed()]")
}

// A stream that starts in the past must not get the history of a public scope by changing its filters when it resumes.
func TestResumedStreamsHaveNoPublicHistory(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	root, zoe := s.Admin(), s.User("zoe")
	blog := s.Call(root, "scope.create", `{"name":"blog"}`)["id"]
	s.Call(root, "scope.update", `{"id":%q,"public":{"read":"users"}}`, blog)
	post := s.Call(root, "object.create", `{"type":"post","data":{},"scope_id":%q}`, blog)["id"]
	s.Call(root, "object.patch", `{"id":%q,"patch":{"n":1}}`, post)

	f := &follower{t: t, as: zoe, filter: events.Filter{Type: "object.*", Since: 1}}
	f.until(nil)
	f.filter.ScopeID, f.access, f.outside = urn.ID(blog.(string)), true, true
	testkit.EqualText(t, f.next(s), "[object.created(zoe)]")
}
