package main

import (
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/agents"
	"github.com/weir-store/weir/cmd/weir/branches"
	"github.com/weir-store/weir/cmd/weir/bulk"
	"github.com/weir-store/weir/cmd/weir/connectors"
	"github.com/weir-store/weir/cmd/weir/database"
	"github.com/weir-store/weir/cmd/weir/editor"
	"github.com/weir-store/weir/cmd/weir/keyrings"
	"github.com/weir-store/weir/cmd/weir/launch"
	"github.com/weir-store/weir/cmd/weir/listen"
	"github.com/weir-store/weir/cmd/weir/plugins"
	"github.com/weir-store/weir/cmd/weir/prune"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/rewrite"
	"github.com/weir-store/weir/cmd/weir/secretenv"
	"github.com/weir-store/weir/cmd/weir/team"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/cmd/weir/work"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/userdata"
	"github.com/weir-store/weir/transport/sample"
)

// addNouns adds a command for each noun of the sets, with its verbs.
func addNouns(root *cobra.Command, sets []*op.Set, target *remote.Target) {
	for _, noun := range append(verbs.Commands(sets, target), team.Command(target)) {
		target.Register(noun)
		noun.Args, noun.RunE = noArguments, showHelp
		addToGroup(root, noun.GroupID, noun)
	}
	for _, set := range sets {
		noun, _, _ := root.Find([]string{sample.Word(set.Noun)}) // a set with verbs of its own also has a derived one
		verbs.Replace(noun, handWritten(set, target)...)
		if set == backups.Ops {
			addBackupVerbs(noun, target)
		}
	}
}

// verbPackages lists the nouns whose hand-written verbs all come from one package.
var verbPackages = map[*op.Set]func(*remote.Target) []*cobra.Command{
	agent.Ops:        agents.Commands,
	connector.Ops:    connectors.Commands,
	environments.Ops: branches.Commands,
	integrations.Ops: plugins.Commands,
	marketplace.Ops:  plugins.Listings,
	secrets.Ops:      secretenv.Commands,
}

// handWritten returns the verbs of a noun that are not derived from an operation. They replace derived verbs with the same names.
func handWritten(set *op.Set, target *remote.Target) []*cobra.Command {
	if commands := verbPackages[set]; commands != nil {
		return commands(target)
	}

	switch set {
	case audit.Ops:
		return []*cobra.Command{keyrings.CheckData(newVerify(target)), newExport(target), prune.Command(target)}
	case compliance.Ops:
		return []*cobra.Command{keyrings.CheckData(newCheck(target)), newFuzz(target)}
	case deployments.Ops:
		return []*cobra.Command{work.Deployments(target)}
	case job.Ops:
		return []*cobra.Command{work.Command(target)}
	case keys.Ops:
		return []*cobra.Command{keyrings.Check(&target.Output), keyrings.Rewrap(&target.Output), keyrings.Recover(&target.Output)}
	case objects.Ops:
		return append(verbs.Sharing(target), verbs.History(target), editor.Command(target),
			bulk.ObjectParse(target), bulk.ObjectRender(target), rewrite.Command(target))
	case system.Ops:
		return []*cobra.Command{newScrub(target), newSeries(target), newHeal(target), launch.Join(), newRecover(target), newRotateKeys(target), database.RaiseLevel(target)}
	case unique.Ops:
		return []*cobra.Command{newCreateUnique(target)}
	case userdata.Ops:
		return []*cobra.Command{bulk.UserExport(target), bulk.UserImport(target)}
	case webhook.Ops:
		return []*cobra.Command{listen.Command(&target.Output)}
	}
	return nil
}
