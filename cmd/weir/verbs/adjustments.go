package verbs

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
)

// adjustments lists the nouns and operations whose commands have code of their own. Properties of a member are op.Hints instead.
var adjustments = map[string]func(*verb){
	"audit.reads":         (*verb).omitTitles,
	"backup.health":       (*verb).warnOfFindings,
	"compliance.report":   (*verb).printReportText,
	"contract.check":      (*verb).checkAllPages,
	"contract.set":        (*verb).awaitReferences,
	"deployment.create":   (*verb).awaitDeployment,
	"deployment.diff":     (*verb).showDifferences,
	"deployment.rollback": (*verb).awaitDeployment,
	"file":                (*verb).matchETags,
	"file.get":            (*verb).downloadTo,
	"file.list":           (*verb).showLifecycle,
	"file.put":            (*verb).uploadPath,
	"job.enqueue":         (*verb).warnOfGrant,
	"key.create":          (*verb).confineToOrg,
	"key.issue":           (*verb).confineToOrg,
	"object.count":        (*verb).printCounts,
	"object.create":       (*verb).shareFlags,
	"object.diff":         (*verb).compareNewest,
	"object.list":         (*verb).showData,
	"object.modify":       (*verb).refuseRepeats,
	"org.members":         (*verb).hideEnded,
	"rollback.create":     (*verb).adjustRollback,
	"rule.create":         (*verb).targetFlags,
	"schedule.apply":      (*verb).nameArgument,
	"scope.members":       (*verb).nameFormerMembers,
	"scope.update":        (*verb).publicFlags,
	"subscription.set":    (*verb).describeEnd,
	"upload.append":       (*verb).appendInput,
	"usage.record":        (*verb).failWithItems,
	"user.update":         (*verb).acceptSavedUser,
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
	v.nameFormerMembers()
	v.command.Short = "List the active members of an organization; with --ended, all its memberships."
	v.command.Long = strings.Replace(v.command.Long, v.op.Summary, v.command.Short, 1)
	f := v.command.Flags()
	ended := f.Bool("ended", false, "also list suspended and ended memberships, as the formats json and yaml always do")
	v.command.PreRunE = func(*cobra.Command, []string) error {
		if format := v.target.Output; *ended || f.Changed("status") || format == output.JSON || format == output.YAML {
			return nil
		}
		return f.Set("status", "active")
	}
}
