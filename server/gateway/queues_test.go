package gateway_test

import (
	"context"
	"testing"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// classifyingLog keeps the class of the last command.
type classifyingLog struct {
	*testkit.Solo
	last lane.Class
}

func (l *classifyingLog) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	l.last = gateway.NewClassifier(l.Gateway).Classify(command)
	return l.Solo.Propose(ctx, command)
}

func TestCommandsAreQueuedByTenant(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	log := &classifyingLog{Solo: s}
	s.Configure(func(c *gateway.Config) { c.Log = log })
	field := func(as op.Runner, name string, in map[string]any, field string) string {
		return testkit.Call(t, as, op.Call{Op: name}, in)[field].(string)
	}
	id, token := s.Register("ann@example.com")
	ann := s.As(token)
	org := testkit.Call(t, ann, op.Call{Op: "org.create"}, map[string]any{})["org"].(map[string]any)["id"].(string)
	service := field(ann, "principal.create", map[string]any{"kind": "service", "org_id": org}, "id")
	serviceKey := field(ann, "key.create", map[string]any{"id": service, "name": "test"}, "token")
	agentKey := field(ann, "agent.create", map[string]any{"name": "helper"}, "token")
	bob, host := s.User("bob"), s.Host("shop")
	spare := testkit.Call(t, bob, op.Call{Op: "key.create"}, map[string]any{"id": "bob", "name": "spare"})["key"].(map[string]any)["id"].(string)

	create := op.Call{Op: "object.create", Input: op.JSON(`{"type":"note","data":{}}`)}
	revoke := op.Call{Op: "key.revoke", Input: op.JSON(`{"id":"` + spare + `"}`)}
	batch := func(calls ...op.Call) (batch op.Call) {
		for _, c := range calls {
			batch.Items = append(batch.Items, op.Item{Op: c.Op, Input: c.Input})
		}
		return batch
	}
	chosen := create
	chosen.CausedBy = "bob"
	register := op.Call{Op: "auth.register", Input: op.JSON(`{"email":"eve@example.com","password":"Correct-Horse-7"}`), Address: "[2001:db8::7]:1"}
	step := op.Call{Op: "deadline.run", Input: op.JSON(`{"keys":[]}`)}
	for _, c := range []struct {
		name   string
		as     op.Runner
		call   op.Call
		tenant string
		lane   lane.Lane
	}{
		{"a user", ann, create, string(id), lane.Ordinary},
		{"its agent", s.As(agentKey), create, string(id), lane.Ordinary},
		{"a service account of its organization", s.As(serviceKey), create, string(id) + "/services", lane.Ordinary},
		{"a caller cannot choose", ann, chosen, string(id), lane.Ordinary},
		{"a host for a user", s.For(host, "bob"), create, "bob", lane.Ordinary},
		{"no credential", s.As(""), register, "network/2001:db8::/64", lane.Ordinary},
		{"a revocation", bob, revoke, "bob", lane.Revocation},
		{"a batch of revocations", bob, batch(revoke, revoke), "bob", lane.RevocationBatch},
		{"a revocation with other work", bob, batch(revoke, create), "bob", lane.Ordinary},
		{"the cluster", s.Gateway.System(), step, "", lane.Cluster},
		{"a step for a user", op.CausedBy(s.Gateway.System(), "bob"), step, "bob", lane.Step},
		{"a step for an organization", op.CausedBy(s.Gateway.System(), urn.ID(org)), step, string(id) + "/services", lane.Step},
	} {
		log.last = lane.Class{Tenant: "not proposed"}
		_, err := c.as.Run(t.Context(), &c.call) // a rejected command takes a turn too
		if log.last.Tenant != c.tenant || log.last.Lane != c.lane {
			t.Errorf("%s: %+v, %v; want %s in lane %d", c.name, log.last, err, c.tenant, c.lane)
		}
	}
	flagKey := testkit.Call(t, bob, op.Call{Op: "key.create"}, map[string]any{"id": "bob", "name": "flags", "scopes": []string{"flag.evaluate"}})
	ofEarlierRelease, err := entry.EncodeCommand(&entry.Command{Actor: "bob", Credential: urn.ID(flagKey["key"].(map[string]any)["id"].(string))})
	if err != nil {
		t.Fatal(err)
	}
	if got := gateway.NewClassifier(s.Gateway).Classify(ofEarlierRelease); got.Tenant != "bob/flag_keys" {
		t.Errorf("a flag key on a node that names no queue: %+v", got)
	}
	for _, data := range s.Entries {
		e, err := entry.Decode(data)
		if err != nil {
			t.Fatal(err)
		}
		if c := e.Commands[0]; c.Queue != "" || c.CausedBy != "" {
			t.Errorf("the log has the tenant of %s", c.Operation())
		}
	}
}
