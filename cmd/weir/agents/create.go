package agents

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/transport/sample"
)

// newCreate returns the command of agent.create, which also prints the configuration of common MCP clients.
func newCreate(target *remote.Target) *cobra.Command {
	return verbs.Form{
		Example: "weir agent create --name assistant -o jsonpath=.token > agent.key",
		Printer: func(c *cobra.Command, created op.JSON) error {
			if err := output.Show(c.OutOrStdout(), target.Output, created); err != nil {
				return err
			}
			endpoint, err := target.Endpoint()
			if err != nil {
				return err
			}
			text, err := configuration(endpoint)
			c.PrintErr(text + howToReview(created))
			return err
		},
	}.Command(agent.Create.Operation, target)
}

// howToReview returns the commands for the branch of a new agent; nothing if it has none.
func howToReview(created op.JSON) string {
	var a agent.Agent
	if op.Unmarshal(created, &a) != nil || !a.EnvironmentID.IsBranch() {
		return ""
	}
	return fmt.Sprintf("\nIts changes are proposals in a branch. To review and merge them:\n  weir environment merge %s\n", output.Clean(string(a.EnvironmentID)))
}

// configuration returns the settings with which clients start the bridge. It contains no token, because standard error is often logged. Its paths
// are absolute, because clients start programs in other folders.
func configuration(e remote.Endpoint) (string, error) {
	args := []string{"mcp", "--server", strings.Join(e.Servers, ",")}
	for _, file := range [][2]string{{"--ca-file", e.CAFile}, {"--token-file", "agent.key"}} {
		if file[1] == "" {
			continue
		}
		path, err := filepath.Abs(file[1])
		if err != nil {
			return "", fmt.Errorf("the agent was created, but the current folder is unknown: %w", err)
		}
		args = append(args, file[0], path)
	}
	list, _ := json.Marshal(args) // strings never fail
	return fmt.Sprintf(`
Keep the token in the file agent.key, and add the server to your client:

Claude Code:
  claude mcp add weir -- weir %s

Claude Desktop (claude_desktop_config.json) and Cursor (.cursor/mcp.json):
  {"mcpServers": {"weir": {"command": "weir", "args": %[2]s}}}

VS Code (.vscode/mcp.json):
  {"servers": {"weir": {"type": "stdio", "command": "weir", "args": %[2]s}}}
`, strings.Join(slicesx.Map(args, sample.Quote), " "), list), nil
}
