package verbs

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// withSettings returns a runner that sets the members with the hint On, unless a call has them. Clusters that do
// not support such a member yet get the call without it.
func withSettings(r op.Runner, o *op.Operation) op.Runner {
	for _, f := range o.Input.Fields {
		if f.Hints.On {
			r = setting{r, f.Name}
		}
	}
	return r
}

type setting struct {
	op.Runner
	name string
}

// add returns an input with the setting, unless it has a value for it.
func (s setting) add(input op.JSON) op.JSON {
	in := map[string]json.RawMessage{}
	if err := json.Unmarshal(input, &in); err != nil || in[s.name] != nil {
		return input
	}
	in[s.name] = json.RawMessage("true")
	raw, _ := op.Marshal(in) // it was JSON before
	return raw
}

// Run implements op.Runner.
func (s setting) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	set := *call
	set.Input, set.Items = s.add(call.Input), nil
	for _, item := range call.Items {
		set.Items = append(set.Items, op.Item{Op: item.Op, Input: s.add(item.Input), IDs: item.IDs})
	}
	reply, err := s.Runner.Run(ctx, &set)
	if s.unsupported(err) {
		return s.Runner.Run(ctx, call)
	}
	return reply, err
}

// unsupported reports whether the feature level is too low for the setting, or the node runs a release
// without it.
func (s setting) unsupported(err error) bool {
	f, ok := fault.Of(err)
	return ok && (f.Code == fault.FeatureLevel || slices.ContainsFunc(f.Items, func(i fault.Item) bool { return i.Pointer == "/"+s.name }))
}
