//go:build e2e

package webapps_test

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// environment creates an environment of the user.
func (c *trial) environment(isBranch bool) string {
	c.Helper()
	created, err := environments.Create.Call(c.Context(), c.direct, environments.CreateInput{Name: "cleanup", Branch: isBranch})
	check(c, err)
	return string(created.ID)
}

func inBranch(id string, in call) call {
	in.Derive = slices.Concat([][2]string{{"in_branch", id}}, in.Derive)
	return in
}

// branchCases run against each client.
var branchCases = map[string]func(c *trial){
	"a client changes drafts in a branch, and its origin merges them": func(c *trial) {
		id, branch := c.note(`{"n":1}`), c.environment(true)
		update := call{Op: "object.update", Input: object{"id": id, "data": object{"n": 2}, "version": 1}}
		c.succeeds(inBranch(branch, update))
		draft := c.succeeds(inBranch(branch, get(id)))
		c.equal("base version", draft["draft"].(object)["base_version"], 1)
		c.fails(inBranch(branch, update), 409, fault.VersionConflict)
		c.succeeds(inBranch(branch, call{Op: "object.patch", Input: object{"id": id, "patch": object{"n": 3}, "version": draft["version"]}}))
		c.equal("live data", c.succeeds(get(id))["data"], object{"n": 1})

		_, err := objects.Update.Call(c.Context(), c.direct, objects.UpdateInput{ID: id, Data: op.JSON(`{"m":1,"n":7}`)})
		check(c, err)
		item := c.succeeds(call{Op: "environment.diff", Input: object{"id": branch}})["items"].([]any)[0].(object)
		c.equal("conflicts", item["conflicts"], []object{{"path": "n", "base": 1, "draft": 3, "original": 7}})
		reviewed := object{"id": id, "state": item["state"]}
		merge := call{Op: "environment.merge", Input: object{"id": branch, "items": []object{reviewed}}}
		c.fails(merge, 409, fault.MergeConflict)
		reviewed["resolve"] = "draft"
		c.succeeds(merge)
		c.equal("merged data", c.stored(id), `{"m":1,"n":3}`)
	},
	"each attempt of each kind of call names the branch": func(c *trial) {
		id, branch := c.note(`{"n":1}`), c.environment(true)
		own := c.succeeds(inBranch(branch, create))
		c.equal("environment of a new object", own["environment_id"], branch)
		batch := []object{{"op": "object.update", "input": object{"id": id, "data": object{"n": 2}}}}
		for _, in := range []call{
			get(id),
			{Op: "object.list"},
			{Op: "batch", Input: object{"operations": batch}},
			{Op: "file.put", Input: object{"id": own["id"], "key": "a.txt", "content": "text"}},
			{Op: "object.delete", Input: object{"id": id}},
		} {
			c.next(refuse(failure(fault.NoLeader)))
			c.succeeds(inBranch(branch, in))
			c.equal(in.Op, c.received(wire.HeaderEnvironment), []string{branch, branch})
		}
		c.equal("live data", c.stored(id), `{"n":1}`)
	},
	"clients that are derived from one in a branch stay there": func(c *trial) {
		c.needs(derivation)
		c.config.Token = c.project.Root
		branch, user := c.environment(true), [2]string{"acting_as", string(c.user.id)}
		for _, derive := range [][][2]string{{user}, {{"with_token", c.user.token}}, {user, {"in_org", "none"}}} {
			in := create
			in.Derive = derive
			c.equal(string(encode(derive)), c.succeeds(inBranch(branch, in))["environment_id"], branch)
		}
	},
	"an ID that is not a branch's is refused before the call": func(c *trial) {
		branch := c.environment(true)
		for id, cause := range map[string]string{
			"": "empty", "cleanup": "not a name", c.environment(false): "plain environment",
			"scp" + branch[3:]: "another ID", branch + "\n": "another ID",
		} {
			out := c.try(c.Context(), inBranch(id, create))
			if text := string(encode(out)); !strings.Contains(text, "ID of a branch") || !strings.Contains(text, cause) {
				c.Errorf("%q: %s, want the cause %q", id, text, cause)
			}
		}
		c.sent(0)
	},
	"a call in a discarded branch does not reach live data": func(c *trial) {
		id, branch := c.note(`{"n":1}`), c.environment(true)
		c.succeeds(call{Op: "environment.discard", Input: object{"id": branch}})
		c.fails(inBranch(branch, call{Op: "object.update", Input: object{"id": id, "data": object{}}}), 404, fault.NotFound)
		c.equal("live data", c.stored(id), `{"n":1}`)
	},
	"a client in a branch can log in": func(c *trial) {
		branch := c.environment(true)
		c.fails(inBranch(branch, wrongPassword(string(c.user.id))), 401, fault.Unauthenticated)
	},
	"numbers keep their digits in a draft": func(c *trial) {
		const data = `{"count":9007199254740993}`
		id, branch := c.note(data), c.environment(true)
		c.succeeds(inBranch(branch, call{Op: "rewrite", Input: object{"id": id}}))
		c.equal("changes", c.succeeds(call{Op: "environment.diff", Input: object{"id": branch}})["items"], []object{})
	},
}
