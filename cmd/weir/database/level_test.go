package database_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/database"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/buildinfo"
)

// mixed is a cluster whose nodes run releases with the given feature levels.
type mixed struct {
	level uint64
	nodes []uint64
}

func (m *mixed) Run(_ context.Context, call *op.Call) (*op.Reply, error) {
	var out any = map[string]any{"epoch": 1}
	switch call.Op {
	case system.StatusQuery.Name:
		s := system.Status{Level: m.level}
		for i, level := range m.nodes {
			s.Nodes = append(s.Nodes, system.Node{ID: fmt.Sprint("n", i+1), Level: level})
		}
		out = s
	case system.RaiseLevel.Name:
		var in system.RaiseLevelInput
		if err := op.Unmarshal(call.Input, &in); err != nil {
			return nil, err
		}
		if in.Level > slices.Min(m.nodes) {
			return nil, fault.New(fault.FeatureLevel, "not all nodes support the feature level")
		}
		out, m.level = system.Levels{Level: in.Level, Before: m.level}, in.Level
	}
	raw, err := op.Marshal(out)
	return &op.Reply{Output: raw}, err
}

func TestRaisingTheLevel(t *testing.T) {
	t.Setenv("WEIR_TOKEN", "weir_01890a5d0c1e7000a000000000000002_"+strings.Repeat("x", 43))
	for _, row := range []struct {
		name, line string
		cluster    mixed
		status     int
		level      uint64
		text       string
	}{
		{"nothing to do", "migrate", mixed{10, []uint64{10, 10, 10}}, 0, 10, ""},
		{"all upgraded", "migrate", mixed{10, []uint64{11, 11, 11}}, 0, 11, "copy the keyring"},
		{"the steps of a level", "migrate", mixed{5, []uint64{6, 6, 6}}, 0, 6, "Raising the feature level to 6. From weir docs show upgrading:\n\nRelease 0.6.0"},
		{"the steps of the newest level", "migrate", mixed{system.Level - 1, []uint64{system.Level}}, 0, system.Level, "Release " + buildinfo.Release[:4]},
		{"one old node", "migrate", mixed{10, []uint64{11, 10, 11}}, 5, 10, "11: n2 supports only level 10;"},
		{"two old nodes", "migrate", mixed{9, []uint64{11, 10, 9}}, 5, 9, "n2 supports only level 10, n3 supports only level 9;"},
		{"a part of the way", "migrate", mixed{9, []uint64{11, 10, 11}}, 5, 10, "first epoch key"},
		{"a level that all support", "migrate --to 10", mixed{10, []uint64{11, 10, 11}}, 0, 10, ""},
		{"a level that one lacks", "migrate --to 11", mixed{9, []uint64{11, 10, 11}}, 5, 9, "n2 supports only level 10"},
		{"unreachable nodes", "migrate", mixed{10, []uint64{11, 0, 0}}, 6, 10, "n2, n3"},
		{"one step", "raise-level --level 11", mixed{10, []uint64{11, 11, 11}}, 0, 11, "copy the keyring"},
		{"the step to epoch keys", "raise-level --level 10", mixed{9, []uint64{11, 11, 11}}, 0, 10, "first epoch key"},
		{"one step with an old node", "raise-level --level 11", mixed{10, []uint64{11, 11, 10}}, 5, 10, "n3 supports only level 10"},
		{"one step beyond all nodes", "raise-level --level 11", mixed{10, []uint64{10, 10, 10}}, 5, 10, "not all nodes"},
	} {
		t.Run(row.name, func(t *testing.T) {
			target := remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) { return &row.cluster, nil })
			c := database.Command(target, database.RaiseLevel(target))
			c.SilenceErrors, c.SilenceUsage = true, true
			var out bytes.Buffer
			c.SetOut(&out)
			c.SetErr(&out)
			c.SetArgs(strings.Fields(row.line + " --server http://127.0.0.1:1"))
			err := c.ExecuteContext(t.Context())
			if err != nil {
				failure.Print(&out, err)
			}
			if failure.Status(err) != row.status || row.cluster.level != row.level || !strings.Contains(out.String(), row.text) {
				t.Errorf("status %d, level %d:\n%s", failure.Status(err), row.cluster.level, &out)
			}
		})
	}
}
