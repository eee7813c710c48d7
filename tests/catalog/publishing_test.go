package catalog_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestPublishing(t *testing.T) { runStories(t, "testdata/publishing.txt") }

func TestImpersonationChangesNoPublicAccess(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	const una = "usr_01890a5d0c1e7000a0000000000000b1"
	owner, host := s.User(una), s.Host("svc_01890a5d0c1e7000a0000000000000b4")
	blog := s.Call(owner, "scope.create", `{"name":"blog"}`)["id"]
	s.Call(s.For(host, una), "scope.update", `{"id":%q,"public":{"read":"users"}}`, blog)

	started := s.Call(s.Admin(), "impersonation.start", `{"user_id":%q,"reason":"a support case","mode":"write"}`, una)
	call := op.Call{Op: "scope.update", Impersonation: urn.ID(started["id"].(string))}
	testkit.Call(t, s.Admin(), call, `{"id":%q,"name":"news"}`, blog)
	_, err := testkit.Try(t, s.Admin(), call, `{"id":%q,"public":null}`, blog)
	testkit.ExpectCode(t, "ending public access", err, fault.PermissionDenied)
}

// follower reads a stream of events by opening it again after the last position.
type follower struct {
	t      *testing.T
	as     op.Runner
	filter events.Filter
	cursor op.Cursor
	// access and outside are the parameters access_changes and outside_scope.
	access, outside bool
}

// until returns the events up to and including the first one about a target, as type and actor.
func (f *follower) until(target any) (seen []string) {
	f.t.Helper()
	in, err := op.Marshal(events.StreamInput{Filter: f.filter, Cursor: f.cursor, AccessChanges: f.access, OutsideScope: f.outside})
	if err != nil {
		f.t.Fatal(err)
	}
	reply, err := f.as.Run(f.t.Context(), &op.Call{Op: events.Stream.Name, Input: in})
	if err != nil {
		f.t.Fatal(err)
	}
	defer func() { testkit.ExpectCode(f.t, "close", reply.Feed.Close(), "") }()
	for {
		messages, err := reply.Feed.Next(f.t.Context())
		if err != nil || len(messages) == 0 {
			f.t.Fatalf("no event about %v after %v: %v", target, seen, err)
		}
		for _, m := range messages {
			f.cursor = m.Cursor
			var e events.Event
			if m.Kind == op.MessageItem {
				testkit.ExpectCode(f.t, "decode", op.Unmarshal(m.Data, &e), "")
				seen = append(seen, fmt.Sprintf("%s(%s)", e.Type, e.ActorID))
			}
			if target == nil || e.TargetID != "" && string(e.TargetID) == target {
				return seen
			}
		}
	}
}

func TestUsersFollowAPublicScopeFromNowOn(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	root, alice, zoe := s.Admin(), s.User("alice"), s.User("zoe")
	blog := s.Call(root, "scope.create", `{"name":"blog"}`)["id"]
	s.Call(root, "scope.update", `{"id":%q,"public":{"read":"users","share":"users"}}`, blog)
	create := func(as op.Runner, typ string) any {
		return s.Call(as, "object.create", `{"type":%q,"data":{}}`, typ)["id"]
	}
	share := func(as op.Runner, object any) { s.Call(as, "scope.project", `{"id":%q,"object_id":%q}`, blog, object) }
	patch := func(as op.Runner, object any) {
		s.Call(as, "object.patch", `{"id":%q,"patch":{"n":%d}}`, object, s.Length())
	}
	own, old := create(zoe, "post"), create(alice, "post")
	share(alice, old)
	patch(alice, old)

	scope := urn.ID(blog.(string))
	followers := []*follower{{t: t, as: zoe, filter: events.Filter{ScopeID: scope}}, {t: t, as: zoe, filter: events.Filter{ScopeID: scope, Since: 1}}}
	plain := &follower{t: t, as: zoe}
	for _, f := range append(followers, plain) {
		testkit.EqualText(t, f.until(nil), "[]")
	}
	rule := s.Call(root, "rule.create", `{"name":"r","rule_type":"access","effect":"deny","conditions":{"object_type":"draft","role":"viewer"},"scope_id":%q}`, blog)["id"]
	s.Call(root, "rule.bind", `{"id":%q,"target_type":"scope","target_id":%q}`, rule, blog)
	s.Call(root, "scope.add_member", `{"id":%q,"principal_id":"alice","role":"editor"}`, blog)
	share(alice, create(alice, "draft"))
	post := create(alice, "post")
	patch(alice, post)
	share(alice, post)
	patch(alice, post)
	s.Call(root, "scope.unproject", `{"id":%q,"object_id":%q}`, blog, post)
	patch(alice, post)
	s.Call(root, "object.delete", `{"id":%q}`, old)
	s.Call(alice, "object.restore", `{"id":%q}`, old)
	share(zoe, own)
	patch(zoe, own)
	for _, f := range followers {
		testkit.EqualText(t, f.until(own),
			"[projection.created(alice) object.updated(alice) projection.revoked() object.deleted() object.restored(alice) projection.created(zoe) object.updated(zoe)]")
	}
	testkit.EqualText(t, plain.until(own), "[projection.created(zoe) object.updated(zoe)]")
	testkit.EqualText(t, s.Call(zoe, "event.list", `{"scope_id":%q,"actor_id":"alice"}`, blog)["items"], "[]")

	patch(alice, old)
	s.Call(root, "scope.update", `{"id":%q,"public":null}`, blog)
	patch(alice, old)
	patch(zoe, own)
	for _, f := range followers {
		testkit.EqualText(t, f.until(own), "[object.updated(zoe)]")
	}
}
