package gateway_test

import (
	"testing"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
)

func TestDiskUse(t *testing.T) {
	use := gateway.DiskUse(core.NewCatalog())
	for _, row := range []struct {
		ops  []string
		want disk.Weight
	}{
		{[]string{"key.revoke"}, disk.Relief},
		{[]string{"scope.remove_member", "object.delete"}, disk.Relief},
		{[]string{"audit.trace"}, disk.Relief},
		{[]string{"object.create"}, disk.Growth},
		{[]string{"connector.receive"}, disk.Growth},
		{[]string{"connector.notice"}, disk.Relief},
		{[]string{"key.revoke", "object.create"}, disk.Growth},
		{[]string{"no.such"}, disk.Growth},
	} {
		c := entry.Command{}
		for _, o := range row.ops {
			c.Items = append(c.Items, entry.Item{Op: o, Schema: 1, Input: []byte("{}")})
		}
		encoded, err := entry.EncodeCommand(&c)
		if err != nil {
			t.Fatal(err)
		}
		if got := use(encoded); got != row.want {
			t.Errorf("%v: %v, want %v", row.ops, got, row.want)
		}
	}
	proposal := entry.Command{Items: []entry.Item{{Op: "object.delete", Schema: 1, Input: []byte("{}")}}}
	proposal.Trace.EnvironmentID = urn.ID("env_01890a5d0c1e7000a000000000000001").AsBranch()
	if encoded, err := entry.EncodeCommand(&proposal); err != nil || use(encoded) != disk.Growth {
		t.Errorf("a deletion in a branch is not disk.Growth: %v", err)
	}
	if use([]byte("no command")) != disk.Growth {
		t.Error("an invalid command is not disk.Growth")
	}
}
