package agents

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
)

// newCreate returns the command of agent.create, which also prints the configuration of common MCP clients.
func newCreate(target *remote.Target) *cobra.Command {
	create := verbs.Form{
		Example: "weir agent create --name assistant -o jsonpath=.token > agent.key\n  weir agent create --name support --org acme",
		Printer: func(c *cobra.Command, created op.JSON) error { return printCreated(c, target, created) },
	}.Command(agent.Create.Operation, target)
	create.PreRunE = func(*cobra.Command, []string) error {
		if target.OrgFlag() == op.Personal {
			return &failure.UsageError{Key: "--org", Problem: "is none, but an agent can be confined only to an organization", Fix: "name an organization, or omit the flag"}
		}
		return nil
	}
	return create
}

func printCreated(c *cobra.Command, target *remote.Target, created op.JSON) error {
	var a agent.Agent
	if err := op.Unmarshal(created, &a); err != nil {
		return fmt.Errorf("read the response: %w", err)
	}

	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}
	runner = target.Patient(runner)
	if target.OrgFlag() != "" && a.OrgID == "" {
		if _, err := agent.Revoke.Call(c.Context(), runner, agent.RevokeInput{ID: a.ID}); err != nil {
			c.PrintErrf("warning: failed to revoke the agent %s, whose token is not shown\n", output.Clean(string(a.ID)))
		}
		return fault.New(fault.FeatureLevel, "--org confines an agent only from feature level 12; raise the level, or create the agent with an API key of the organization")
	}

	if err := output.Show(c.OutOrStdout(), target.Output, created); err != nil {
		return err
	}
	text, err := configuration(programPath(os.Args[0]), endpoint)
	c.PrintErr(text + howToReview(a))
	if endpoint.Org == op.Personal && a.OrgID == "" {
		c.PrintErrln("\nwarning: the agent is not confined; WEIR_ORG confines it only to an organization")
	} else if endpoint.Org != "" && a.OrgID == "" {
		c.PrintErrln("\nwarning: the agent is not confined; WEIR_ORG confines it only from feature level 12")
	}

	c.PrintErr(limitOfOrg(c.Context(), runner, a))
	if found, _ := named(c, runner, a.Name); len(found) > 1 { // the key need not allow the list
		c.PrintErrf("\nwarning: %d of your agents have this name, so weir agent undo needs the ID %s\n", len(found), output.Clean(string(a.ID)))
	}
	return err
}

// limitOfOrg returns a warning if the organization of a new agent refuses all its changes.
func limitOfOrg(ctx context.Context, runner op.Runner, a agent.Agent) string {
	if a.OrgID == "" {
		return ""
	}

	o, _ := org.Get.Call(ctx, runner, org.GetInput{ID: a.OrgID}) // the key need not allow it
	if o.Agents == tenancy.AgentsRead {
		return "\nwarning: the organization lets agents only read\n"
	}

	if o.Agents == tenancy.AgentsPropose && !a.EnvironmentID.IsBranch() {
		return "\nwarning: the organization lets agents only propose changes; for that, create one with --branch\n"
	}

	return ""
}

// howToReview returns the commands for the branch of a new agent; nothing if it has none.
func howToReview(a agent.Agent) string {
	if !a.EnvironmentID.IsBranch() {
		return ""
	}
	return fmt.Sprintf("\nIts changes are proposals in a branch. To review and merge them:\n  weir environment merge %s\n", output.Clean(string(a.EnvironmentID)))
}
