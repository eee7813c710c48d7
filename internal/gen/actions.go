package main

import (
	"fmt"
	"strings"

	policy "github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
)

const actionsIntroduction = `# What rules can deny

The table shows whether a [rule](access/rules.md) that names an action denies its calls. That depends on the target of the rule, and on its
conditions. ` + "`rule.evaluate`" + ` answers by this table, and a rule that names a pair marked *no* or *partly* gets a [finding](access/guards.md).

- A rule on an environment counts like one on a principal. So does an action that is not in the table: no other target can deny it.
- A rule on a scope, or on an organization without ` + "`reach`" + `, denies only the access through it.
- A rule on an organization with ` + "`effects: false`" + ` and without ` + "`reach`" + ` denies neither the creation nor the purge of its objects.
- A copy that a connector receives is not compared with ` + "`paths`" + `. A rule on its organization denies it only
  with ` + "`reach`" + `, and no rule denies its withdrawal.
- The last two columns are for a rule on a principal that also has such a condition. ` + "`scope_id`" + ` counts like ` + "`role`" + `.
- The condition ` + "`paths`" + ` matches only ` + "`create` and `update`, and `stage` only `stage_transition`" + `.

`

// actionColumns are the columns of the table of actions.
var actionColumns = []struct {
	heading   string
	placement policy.Placement
}{
	{"principal", policy.Placement{TargetType: policy.TargetPrincipal}},
	{"type", policy.Placement{TargetType: policy.TargetObjectType}},
	{"object", policy.Placement{TargetType: policy.TargetObject}},
	{"scope", policy.Placement{TargetType: policy.TargetScope}},
	{"organization", policy.Placement{TargetType: policy.TargetScope, ScopeKind: tenancy.KindOrg}},
	{"with `reach`", policy.Placement{TargetType: policy.TargetScope, ScopeKind: tenancy.KindOrg, WholeOrg: true}},
	{"connector", policy.Placement{TargetType: policy.TargetConnector}},
	{"`object_type`", policy.Placement{TargetType: policy.TargetPrincipal, ByType: true}},
	{"`role`", policy.Placement{TargetType: policy.TargetPrincipal, ByScope: true}},
}

// actionsPage returns the page with the pairs of actions and targets that rules enforce.
func actionsPage() string {
	var table, gaps, exceptions strings.Builder
	table.WriteString("| action |")
	for _, column := range actionColumns {
		table.WriteString(" " + column.heading + " |")
	}

	table.WriteString("\n|" + strings.Repeat("---|", 1+len(actionColumns)) + "\n")
	for _, a := range policy.Actions() {
		if a.IsGeneralTerm() {
			continue
		}

		fmt.Fprintf(&table, "| `%s` |", a.Name)
		for _, column := range actionColumns {
			table.WriteString(" " + coverageText(a, column.placement) + " |")
		}

		table.WriteString("\n")
		if a.Gap != "" {
			fmt.Fprintf(&gaps, "- `%s` %s.%s\n", a.Name, a.Gap, insteadText(a))
		}

		if a.Except != "" {
			fmt.Fprintf(&exceptions, "- `%s`: %s\n", a.Name, a.Except)
		}
	}

	table.WriteString("\nWhere the table has *partly*, a rule against:\n\n")

	gaps.WriteString("\nOnly a rule on a principal or on an environment denies the following calls. " +
		"`rule.evaluate` answers for the other calls with the action.\n\n")

	return generated + actionsIntroduction + table.String() + gaps.String() + exceptions.String()
}

func coverageText(a policy.Action, p policy.Placement) string {
	switch {
	case a.On == policy.OnSecret && p.TargetType == policy.TargetObjectType:
		return "`secret`"
	case a.Name == "create" && p.TargetType == policy.TargetObject:
		return "its files"
	case a.On&policy.OnEnv != 0 && p.TargetType == policy.TargetScope && p.ScopeKind == "":
		return "of the environment"
	}

	return [...]string{policy.NoCalls: "no", policy.FurtherCalls: "partly", policy.MeantCalls: "yes"}[a.Coverage(p)]
}

func insteadText(a policy.Action) string {
	if a.Instead == "" {
		return ""
	}

	return " Deny `" + a.Instead + "` for that."
}
