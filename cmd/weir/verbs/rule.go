package verbs

import (
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
)

// targetFlags adds the flags of rule.bind to rule.create, as a short form of --targets.
func (v *verb) targetFlags() {
	f := v.command.Flags()
	kind := f.String("target-type", "",
		"the type of the targets in --target-id: scope, principal, object_type, object, environment or connector")
	ids := f.StringArray("target-id", nil, "a target to bind the rule to; for object_type, the type. Can be repeated")

	field, _ := rules.Bind.Input.Field("target_type")
	completeFlag(v.command, "target-type", field.Enum...)

	v.command.PreRunE = func(*cobra.Command, []string) error {
		if *kind == "" && len(*ids) == 0 {
			return nil
		}

		if *kind == "" || len(*ids) == 0 || f.Changed("targets") {
			return &failure.UsageError{
				Key: "--target-type and --target-id", Problem: "belong together, and replace --targets",
				Fix: "write them as in --target-type object_type --target-id invoice",
			}
		}

		targets := make([]rules.Target, len(*ids))
		for i, id := range *ids {
			targets[i] = rules.Target{TargetType: *kind, TargetID: id}
		}

		text, err := op.Marshal(targets)
		if err != nil {
			return err
		}

		return f.Set("targets", string(text))
	}
}
