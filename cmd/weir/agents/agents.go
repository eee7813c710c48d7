// Package agents contains the commands of weir agent that do more than one call.
package agents

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Commands returns create, revoke and undo.
func Commands(target *remote.Target) []*cobra.Command {
	return []*cobra.Command{newCreate(target), newRevoke(target), newUndo(target)}
}

// newRevoke returns the command of agent.revoke, which also accepts a name.
func newRevoke(target *remote.Target) *cobra.Command {
	revoke := verbs.Form{Example: "weir agent revoke assistant", Words: map[string]string{"id": "name"}}.Command(agent.Revoke.Operation, target)
	run := revoke.RunE
	revoke.RunE = target.RunE(func(c *cobra.Command, args []string, runner op.Runner) error {
		if len(args) == 0 || isID(args[0]) {
			return run(c, args)
		}
		found, err := named(c, runner, args[0])
		if err != nil {
			return err
		}
		if live := slices.DeleteFunc(slices.Clone(found), hasEnded); len(live) > 0 {
			found = live
		}
		a, err := only(found)
		if err != nil {
			return err
		}
		if hasEnded(a) { // a client that has connected again has a name with a suffix
			c.PrintErrln("warning: the agent with this name had ended already; see weir agent list --status active")
		}
		return run(c, []string{string(a.ID)})
	})
	return revoke
}

func isID(text string) bool { return urn.IsValid(urn.ID(text), urn.PrefixService) }

func hasEnded(a agent.Agent) bool {
	return a.Status == apikey.StatusRevoked || a.Status == apikey.StatusExpired
}

// named returns the caller's own agents that have a name. Other users can choose any name, so their agents are selected only by ID.
func named(c *cobra.Command, runner op.Runner, name string) (found []agent.Agent, err error) {
	if name == "" || urn.ContainsToken([]byte(name)) {
		return nil, nil
	}
	me, err := identity.Me.Call(c.Context(), runner, identity.MeInput{})
	if err != nil {
		return nil, &failure.CallError{Err: err}
	}
	for a, err := range client.Pages(c.Context(), runner, agent.List, agent.ListInput{Name: name, UserID: me.ID}) {
		if err != nil {
			return nil, &failure.CallError{Err: err}
		}
		found = append(found, a)
	}
	return found, nil
}

// only returns the agent that a name means, or an error that lists the choices.
func only(found []agent.Agent) (agent.Agent, error) {
	switch len(found) {
	case 0:
		return agent.Agent{}, &failure.UsageError{Key: "NAME", Problem: "none of your agents has this name", Fix: "see weir agent list, or use the ID"}
	case 1:
		return found[0], nil
	}
	fix := []string{"use one of the IDs:"}
	for _, a := range found[max(0, len(found)-10):] {
		use := "never used"
		if a.LastUsedAt != 0 {
			use = "last used " + a.LastUsedAt.String()
		}
		fix = append(fix, fmt.Sprintf("  %s  %s, created %s, %s", a.ID, a.Status, a.CreatedAt, use))
	}
	return agent.Agent{}, &failure.UsageError{Key: "NAME", Problem: fmt.Sprintf("is the name of %d agents", len(found)), Fix: strings.Join(fix, "\n")}
}
