package agents

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/transport/sample"
)

// configuration returns the settings with which clients start the bridge. It contains no token, because standard error is often logged. Its paths
// are absolute, because clients start programs in other folders and without the PATH of a shell.
func configuration(program string, e remote.Endpoint) (string, error) {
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
	command, _ := json.Marshal(program) // strings never fail
	list, _ := json.Marshal(args)
	return fmt.Sprintf(`
Keep the token in the file agent.key, and add the server to your client:

Claude Code:
  claude mcp add weir -- %s %s

Claude Desktop (claude_desktop_config.json) and Cursor (.cursor/mcp.json):
  {"mcpServers": {"weir": {"command": %[3]s, "args": %[4]s}}}

VS Code (.vscode/mcp.json):
  {"servers": {"weir": {"type": "stdio", "command": %[3]s, "args": %[4]s}}}
`, sample.Quote(program), strings.Join(slicesx.Map(args, sample.Quote), " "), command, list), nil
}

// programPath returns the absolute path of this program, which was started under a name. It keeps a symbolic link, because package
// managers link to a folder that the next upgrade removes.
func programPath(name string) string {
	running, err := os.Executable()
	if err != nil {
		return name
	}
	found, err := exec.LookPath(name)
	if err != nil {
		return running
	}
	found, err = filepath.Abs(found)
	if err != nil || !isSameFile(found, running) {
		return running
	}
	return found
}

func isSameFile(a, b string) bool {
	first, errFirst := os.Stat(a)
	second, errSecond := os.Stat(b)
	return errFirst == nil && errSecond == nil && os.SameFile(first, second)
}
