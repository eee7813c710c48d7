package temporal_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const bobID = "usr_01890a5d0c1e7000a0000000000000b2"

// colleagues is a store in which ann has an agent, and the scope team with the editor bob.
type colleagues struct {
	*testkit.Solo
	t             *testing.T
	ann, bob, bot op.Runner
	team, botID   any
}

func newColleagues(t *testing.T, s *testkit.Solo) *colleagues {
	t.Helper()
	c := &colleagues{Solo: s, t: t, ann: s.User(annID), bob: s.User(bobID)}
	s.Call(s.Admin(), "cluster.configure", `{"trust_all_users":true}`)
	c.team = s.Call(c.ann, "scope.create", `{"name":"team"}`)["id"]
	s.Call(c.ann, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, c.team, bobID)
	agent := s.Call(c.ann, "agent.create",
		`{"name":"bot","scopes":["*.read","object.*","file.*","scope.*","environment.*","rollback.*"]}`)
	c.bot, c.botID = s.As(agent["token"].(string)), agent["id"]
	return c
}

// note creates an object that bob can edit.
func (c *colleagues) note(as op.Runner) any {
	c.t.Helper()
	id := c.Call(as, "object.create", `{"type":"note","data":{"n":0}}`)["id"]
	c.Call(c.ann, "scope.project", `{"id":%q,"object_id":%q,"level":"write"}`, c.team, id)
	return id
}

func (c *colleagues) attach(as op.Runner, object any, text string) any {
	c.t.Helper()
	put := op.Call{Op: "file.put", Body: strings.NewReader(text), BodySize: int64(len(text))}
	return testkit.Call(c.t, as, put, `{"id":%q,"key":"a.txt"}`, object)["id"]
}

// firstMarked is a Runner whose first call is the request "made".
type firstMarked struct {
	op.Runner
	used bool
}

func (f *firstMarked) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if f.used {
		return f.Runner.Run(ctx, call)
	}
	f.used = true
	return within{f.Runner, "made"}.Run(ctx, call)
}

func (c *colleagues) environment(as op.Runner) (id, scope any) {
	c.t.Helper()
	e := c.Call(as, "environment.create", `{"name":"try"}`)
	return e["id"], e["scope_id"]
}

func (c *colleagues) draft(as op.Runner, environment any) any {
	c.t.Helper()
	return c.Call(as, "object.create", `{"type":"note","data":{},"environment_id":%q}`, environment)["id"]
}

// Each case creates an entity by its first call with creator, and returns it. Then other adds to it.
var additionCases = map[string]struct {
	byAgent bool
	play    func(c *colleagues, creator, other op.Runner) (entity any)
}{
	"a file": {true, func(c *colleagues, creator, other op.Runner) any {
		id := c.note(creator)
		c.attach(other, id, "x")
		return id
	}},
	"a version of a file": {true, func(c *colleagues, creator, other op.Runner) any {
		id := c.note(creator)
		c.attach(creator, id, "x")
		c.attach(other, id, "y")
		c.attach(creator, id, "z")
		return id
	}},
	"a file of a promoted object": {false, func(c *colleagues, creator, other op.Runner) any {
		environment, _ := c.environment(c.ann)
		id := c.draft(c.ann, environment)
		c.Call(creator, "environment.promote", `{"id":%q,"object_ids":[%q]}`, environment, id)
		c.Call(c.ann, "scope.project", `{"id":%q,"object_id":%q,"level":"write"}`, c.team, id)
		c.attach(other, id, "x")
		c.Call(c.ann, "scope.unproject", `{"id":%q,"object_id":%q}`, c.team, id)
		return id
	}},
	"a share": {true, func(c *colleagues, creator, other op.Runner) any {
		id := c.Call(creator, "scope.create", `{"name":"new"}`)["id"]
		c.Call(other, "scope.project", `{"id":%q,"object_id":%q}`, id, c.note(c.ann))
		return id
	}},
	"an object in an environment": {true, func(c *colleagues, creator, other op.Runner) any {
		id, _ := c.environment(creator)
		c.draft(other, id)
		return id
	}},
	"an edit in an environment": {true, func(c *colleagues, creator, other op.Runner) any {
		id, _ := c.environment(creator)
		c.Call(other, "object.patch", `{"id":%q,"patch":{"n":1}}`, c.draft(creator, id))
		return id
	}},
	"a file in an environment": {true, func(c *colleagues, creator, other op.Runner) any {
		id, _ := c.environment(creator)
		c.attach(other, c.draft(creator, id), "x")
		return id
	}},
	"a member of an environment": {true, func(c *colleagues, creator, other op.Runner) any {
		id, scope := c.environment(creator)
		c.Call(other, "scope.add_member", `{"id":%q,"principal_id":%q}`, scope, bobID)
		return id
	}},
	"an object of a former member of an organization": {false, func(c *colleagues, creator, other op.Runner) any {
		id := c.Call(creator, "org.create", `{"name":"Acme"}`)["org"].(map[string]any)["id"]
		m := c.Call(c.ann, "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, id, bobID)["id"]
		testkit.Call(c.t, other, op.Call{Op: "object.create", Trace: op.Trace{OrgID: urn.ID(id.(string))}}, `{"type":"note","data":{}}`)
		c.Call(c.bob, "membership.self_leave", `{"id":%q}`, m)
		return id
	}},
	"a member of a team": {false, func(c *colleagues, creator, other op.Runner) any {
		org := c.Call(c.ann, "org.create", `{"name":"Acme"}`)["org"].(map[string]any)["id"]
		c.Call(c.ann, "org.add_member", `{"id":%q,"usr_id":%q,"role":"admin"}`, org, bobID)
		id := c.Call(creator, "principal.create", `{"kind":"team","org_id":%q}`, org)["id"]
		c.Call(other, "relationship.add", `{"parent_id":%q,"child_id":%q}`, id, bobID)
		return id
	}},
	"an object in a pipeline": {false, func(c *colleagues, creator, other op.Runner) any {
		id := c.Call(creator, "pipeline.create", `{"name":"review","scope_id":%q,"stages":[{"name":"draft"}]}`, c.team)["id"]
		c.Call(other, "pipeline.move", `{"id":%q,"object_id":%q,"to":"draft"}`, id, c.note(c.ann))
		return id
	}},
}

func TestUndoingACreationKeepsTheWorkOfOthers(t *testing.T) {
	t.Parallel()
	for name, row := range additionCases {
		// play returns a store after the case. The other principal is the user of an agent, or bob.
		play := func(t *testing.T, s *testkit.Solo, alone bool) (c *colleagues, entity any) {
			c = newColleagues(t, s)
			creator, other := c.ann, c.bob
			if row.byAgent {
				creator, other = c.bot, c.ann
			}
			if alone {
				other = creator
			}
			return c, row.play(c, &firstMarked{Runner: creator}, other)
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, entity := play(t, testkit.New(t), false)
			if f := c.Refused(fault.RollbackConflict, c.ann, "rollback.create", `{"request_id":"made"}`); f["target_id"] != entity {
				t.Errorf("the conflict is %v, want one of %v", f, entity)
			}
			if row.byAgent {
				c.expectKept(entity)
			}
			testkit.EqualText(t, c.Call(c.ann, "rollback.create", `{"request_id":"made","partial":true}`)["rolled_back"], "[]")

			c, _ = play(t, testkit.New(t), false)
			if strings.HasPrefix(fmt.Sprint(entity), "org_") { // no mode destroys its objects
				c.Refused(fault.RollbackConflict, c.ann, "rollback.create", `{"request_id":"made","mode":"overwrite"}`)
			} else {
				c.Call(c.ann, "rollback.create", `{"request_id":"made","mode":"overwrite"}`)
				c, _ = play(t, testkit.New(t), true)
				c.Call(c.ann, "rollback.create", `{"request_id":"made"}`)
			}

			c, _ = play(t, testkit.At(t, 11), false)
			c.Call(c.ann, "rollback.create", `{"request_id":"made"}`)
		})
	}
}

// expectKept undoes all changes of the agent, and checks that the result lists a conflict for an entity.
func (c *colleagues) expectKept(entity any) {
	c.t.Helper()
	out := c.Call(c.ann, "rollback.create", `{"actor_id":%q,"since":%q,"partial":true}`, c.botID, start)
	reasons, _ := out["reasons"].([]any)
	for _, r := range reasons {
		if r := r.(map[string]any); r["target_id"] == entity && r["code"] == string(fault.RollbackConflict) {
			return
		}
	}
	c.t.Errorf("%v is not listed in %v", entity, out)
}

// The object has the newer entry, so its step comes before that which restores the file.
func TestAFileThatTheRollbackRestoresKeepsItsObject(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.NewSealed(t))
	note := c.note(c.bot)
	c.attach(c.bob, note, "x")
	c.Call(c.bot, "file.delete", `{"id":%q,"key":"a.txt"}`, note)
	c.Call(c.bot, "object.patch", `{"id":%q,"patch":{"n":1}}`, note)
	c.expectKept(note)
	c.Call(c.bob, "file.delete", `{"id":%q,"key":"a.txt"}`, note)
	c.Call(c.ann, "rollback.create", `{"actor_id":%q,"since":%q,"partial":true}`, c.botID, start)
	c.Refused(fault.NotFound, c.bob, "object.get", `{"id":%q}`, note)
}

func TestUndoingARestoreKeepsOnlyLaterFiles(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	note := c.note(c.ann)
	c.attach(c.bob, note, "before")
	c.Call(c.ann, "object.delete", `{"id":%q}`, note)
	c.Call(within{c.ann, "first"}, "object.restore", `{"id":%q}`, note)
	c.Call(c.ann, "rollback.create", `{"request_id":"first"}`)
	c.Call(within{c.ann, "second"}, "object.restore", `{"id":%q}`, note)
	c.attach(c.bob, note, "after")
	c.Refused(fault.RollbackConflict, c.ann, "rollback.create", `{"request_id":"second"}`)
}

func TestUndoingTheCreationOfAUserKeepsItsObjectsButNoOffers(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.Call(within{s.Admin(), "made"}, "principal.create", `{"id":"new","kind":"user"}`)
	stranger := s.User("zoe")
	s.Call(stranger, "object.transfer", `{"id":%q,"owner_id":"new"}`, s.Call(stranger, "object.create", `{"type":"note","data":{}}`)["id"])
	if out := s.Call(s.Admin(), "rollback.create", `{"request_id":"made","dry_run":true}`); out["success"] != true {
		t.Errorf("with an offer: %v", out)
	}
	key := s.Call(s.Admin(), "key.create", `{"id":"new","name":"laptop"}`)
	s.Call(s.As(key["token"].(string)), "object.create", `{"type":"note","data":{}}`)
	s.Refused(fault.RollbackConflict, s.Admin(), "rollback.create", `{"request_id":"made"}`)
}

func TestAnEnvironmentThatIsTooLargeToCheckIsKept(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("creates 8,500 objects")
	}
	c := newColleagues(t, testkit.New(t))
	id, _ := c.environment(within{c.ann, "made"})
	items := strings.Repeat(`,{"type":"note","data":{}}`, 500)[1:]
	for range 17 {
		c.Call(c.ann, "object.create_many", `{"environment_id":%q,"items":[%s]}`, id, items)
	}
	f := c.Refused(fault.RollbackConflict, c.ann, "rollback.create", `{"request_id":"made"}`)
	if detail, _ := f["detail"].(string); !strings.Contains(detail, "too many records") {
		t.Errorf("the conflict is %v", f)
	}
	c.Call(c.ann, "rollback.create", `{"request_id":"made","mode":"overwrite"}`)
}
