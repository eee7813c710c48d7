package live_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

func TestWatchesOfRoutedImports(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		solo, script := testkit.NewScripted(t)
		s := &store{Solo: solo, t: t}
		s.Clock.Follow()
		s.Configure(func(c *gateway.Config) { c.Hold = 0 })

		const ann, bob, eve = "usr_01890a5d0c1e7000a0000000000000e0", "usr_01890a5d0c1e7000a0000000000000e1",
			"usr_01890a5d0c1e7000a0000000000000e2"
		owner := s.User(ann)
		reader := s.User(bob)
		other := s.User(eve)
		org := s.id(owner, "org.create", `{"name":"o"}`)
		team := s.id(owner, "scope.create", `{"name":"team","parent_id":%q}`, org)
		s.Call(owner, "org.add_member", `{"id":%q,"usr_id":%q,"role":"viewer"}`, org, bob)
		s.Call(owner, "org.add_member", `{"id":%q,"usr_id":%q,"role":"viewer"}`, org, eve)
		s.Call(owner, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, team, bob)

		c := script.NewImporter(urn.ID(org), ann)
		c.Lease(time.Hour)
		c.Route(true)
		id := c.Receive("", "invoice", 1, `{"n":1}`)

		routed := s.watch(reader, `{"type":"invoice"}`)
		unrelated := s.watch(other, `{"type":"invoice"}`)
		s.settle()
		routed.changed()
		unrelated.changed()

		for _, step := range []struct {
			name string
			run  func()
		}{
			{"the share", func() { s.Call(owner, "scope.project", `{"id":%q,"object_id":%q}`, team, id) }},
			{"a new version", func() { c.Receive(id, "invoice", 2, `{"n":2}`) }},
			{"the loss of the lease", func() { c.Hide(true) }},
			{"its return", func() { c.Hide(false) }},
			{"the end of the term", func() { c.Route(false) }},
			{"its return", func() { c.Route(true) }},
			{"the withdrawal", func() { c.Withdraw(id) }},
		} {
			step.run()
			s.expect(routed, step.name, 0)
			s.expect(unrelated, step.name)
		}
	})
}
