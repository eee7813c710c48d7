package verbs

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// adjustments change the derived commands of a noun or of one operation.
var adjustments = map[string]func(*verb){
	"compliance.report": (*verb).printReportText,
	"contract.check":    (*verb).checkAllPages,
	"file":              (*verb).matchETags,
	"file.get":          (*verb).downloadTo,
	"file.put":          (*verb).uploadPath,
	"object.create":     (*verb).shareFlags,
	"org.members":       (*verb).hideEnded,
	"schedule.apply":    (*verb).nameArgument,
	"secret":            (*verb).keepLineEnds,
	"subscription.set":  (*verb).describeEnd,
	"upload.append":     (*verb).appendInput,
	"usage.record":      (*verb).failWithItems,
}

// describeEnd names the flag that ends a subscription, in place of the null of the API.
func (v *verb) describeEnd() {
	f := v.command.Flags()
	f.Lookup("plan").Usage = "the name of the plan (required without --clear-plan)"
	f.Lookup("clear-plan").Usage = "end the subscription"
}

// nameArgument accepts the value of --name as an argument.
func (v *verb) nameArgument() {
	c := v.command
	c.Use += " NAME"
	c.Example = strings.Replace(c.Example, "--name ", "", 1)
	c.Args = func(c *cobra.Command, args []string) error {
		switch {
		case len(args) == 0:
			return nil
		case len(args) > 1 || c.Flags().Changed("name"):
			return &failure.UsageError{Key: v.noun(c) + " " + c.Name(), Problem: "takes one NAME", Fix: "put a name with spaces in quotes, and omit --name"}
		}
		return c.Flags().Set("name", args[0])
	}
	c.RunE = func(c *cobra.Command, _ []string) error { return v.run(c, nil) }
}

// hideEnded limits a list to active members, unless a flag asks for others. Existing scripts expect all of them in JSON and YAML.
func (v *verb) hideEnded() {
	f := v.command.Flags()
	ended := f.Bool("ended", false, "also list suspended and ended memberships, as the formats json and yaml always do")
	v.command.PreRunE = func(*cobra.Command, []string) error {
		if format := v.target.Output; *ended || f.Changed("status") || format == output.JSON || format == output.YAML {
			return nil
		}
		return f.Set("status", "active")
	}
}

func (v *verb) keepLineEnds() {
	for _, in := range v.inputs {
		in.wholeFiles = true
	}
}

// settings are members that commands set unless their flag is given. The API leaves them off,
// because programs that are older than the member depend on that.
var settings = map[string]string{"org.create": "owns_objects", "rollback.create": "content_only"}

// withSettings returns a runner that adds the setting of the operation to a call. Clusters that do
// not support it yet get the call without it.
func withSettings(r op.Runner, o *op.Operation) op.Runner {
	if name := settings[o.Name]; name != "" {
		return setting{r, name}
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
		set.Items = append(set.Items, op.Item{Op: item.Op, Input: s.add(item.Input)})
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
