package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/op"
)

// refusal lists restricting flags that a command cannot apply. Without them, it would do more than the user has asked for.
type refusal struct {
	flags    []string
	why, fix string
}

var (
	callerFlags = []string{"org", "branch", "act-as", "impersonation"}
	orgFlag     = []string{"org"}

	wholeBackup  = refusal{[]string{"org", "branch"}, "a backup contains the whole cluster", "omit it, or use weir export"}
	wholeRestore = refusal{callerFlags, "a restore creates a whole cluster", "omit it, or use weir import"}
	wholeModel   = refusal{[]string{"org", "branch"}, "a model belongs to the whole cluster", "omit it"}
	clusterRight = refusal{orgFlag, "the right applies in the whole cluster", "omit it, or give a role in the organization with weir org add-member"}
)

// refusals has them by command. They concern flags only, since a variable such as WEIR_ORG is set for many commands.
var refusals = map[string]refusal{
	"weir audit prune":         {orgFlag, "the trail is pruned for the whole cluster", "omit it"},
	"weir backup create":       wholeBackup,
	"weir backup restore":      wholeRestore,
	"weir bench":               {[]string{"org", "branch", "impersonation"}, "the measured calls do not send it", "omit it"},
	"weir db backup":           wholeBackup,
	"weir db restore":          wholeRestore,
	"weir erasure create":      {orgFlag, "the subject is erased in the whole cluster", "omit it, or remove the member with weir membership admin-remove"},
	"weir impersonation start": {orgFlag, "an impersonation covers all that the user can see", "pass it to the calls under the impersonation"},
	"weir login":               {callerFlags, "a context does not save it", "pass it to each command, or log in with a restricted API key"},
	"weir mirror":              {[]string{"branch"}, "a mirror follows the live objects", "omit it, or use weir export"},
	"weir model apply":         wholeModel,
	"weir model diff":          wholeModel,
	"weir model pull":          wholeModel,
	"weir principal permit":    clusterRight,
	"weir principal give-role": clusterRight,
}

// guardRestrictions makes the commands below c refuse the flags in refusals. Other commands that administer the cluster warn of --org.
func guardRestrictions(c *cobra.Command, sets []*op.Set) {
	for _, below := range c.Commands() {
		guardRestrictions(below, sets)
	}
	run := c.RunE
	if run == nil {
		return
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		r := refusals[c.CommandPath()]
		for _, flag := range r.flags {
			if restricts(c, flag) {
				return &failure.UsageError{Key: "--" + flag, Problem: "cannot restrict this command: " + r.why, Fix: r.fix}
			}
		}
		applied := c.Flags().Changed("org-id") || verbs.AppliesOrg(c)
		if restricts(c, "org") && !applied && administersCluster(sets, verbs.OperationOf(c)) {
			c.PrintErrln("warning: --org does not restrict this command, which administers the cluster")
		}
		return run(c, args)
	}
}

// restricts reports whether a flag names a restriction. Scripts pass an empty value for an unset variable, and --org none to override WEIR_ORG.
func restricts(c *cobra.Command, flag string) bool {
	f := c.Flags().Lookup(flag)
	if f == nil || !f.Changed {
		return false
	}
	value := f.Value.String()
	return value != "" && (flag != "org" || value != string(op.Personal))
}

// administersCluster reports whether an operation is a command that needs a cluster permission, and is not about one organization.
func administersCluster(sets []*op.Set, name string) bool {
	for _, set := range sets {
		for _, o := range set.Operations() {
			if o.Name == name {
				return o.Kind == op.KindCommand && o.Class == op.ClassAdmin && !set.InOrgs && !strings.Contains(o.Path, "/orgs/")
			}
		}
	}
	return false
}
