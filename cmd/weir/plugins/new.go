package plugins

import (
	_ "embed" // for the program
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/integrations"
)

//go:embed starter/main.go
var starterProgram string

const (
	starterManifest = `{
  "name": %q,
  "version": "1.0.0",
  "description": "Refuses invoices with a negative total",
  "hooks": [{"before": "object.write", "types": ["invoice"], "rollbacks": true}],
  "permissions": []
}
`
	starterModule = "module example.com/plugin\n\ngo 1.21\n" // the first version with WASI
	buildCommand  = "GOOS=wasip1 GOARCH=wasm go build -o plugin.wasm ."
	nextCommands  = `Created %[1]s with plugin.json, go.mod and main.go. Next:
  (cd %[1]s && %[3]s)
  echo '{"items": [{"type": "invoice", "data": {"total": -1}}]}' | weir plugin test %[1]s --input -
  weir plugin install %[1]s --grant-all
  weir plugin activate %[2]s
`
	maxName = 64
)

func newStarter(target *remote.Target) *cobra.Command {
	return &cobra.Command{
		Use: "new NAME", Short: "Create a folder with a small plugin in Go.", Example: "  weir plugin new check-total",
		Long: "Create a folder with a small plugin in Go.\n\nIt refuses invoices with a negative total, and needs no library. The folder must not exist yet.",
		RunE: func(c *cobra.Command, args []string) error {
			dir := filepath.Clean(args[0])
			name := filepath.Base(dir)
			if integrations.CheckName(name) != nil || len(name) > maxName {
				return &failure.UsageError{Key: "NAME", Problem: "is not the name of a plugin", Fix: "use up to 64 ASCII letters, digits and hyphens, such as check-total"}
			}
			if err := os.Mkdir(dir, 0o750); errors.Is(err, fs.ErrExist) {
				return &failure.UsageError{Key: output.Clean(dir), Problem: "exists already", Fix: "choose another name, or remove it"}
			} else if err != nil {
				return &failure.UsageError{Key: output.Clean(dir), Problem: "can't be created: " + cause(err), Fix: "use a folder that you can write to"}
			}
			for file, text := range map[string]string{integrations.ManifestFile: fmt.Sprintf(starterManifest, name), "go.mod": starterModule, "main.go": starterProgram} {
				if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
					return errors.Join(err, os.RemoveAll(dir))
				}
			}
			return target.Report(c, map[string]string{"name": name, "folder": dir}, fmt.Sprintf(nextCommands, quote(dir), quote(name), buildCommand))
		},
	}
}
