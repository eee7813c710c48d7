package keyrings

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
)

// Rewrap returns the command weir keyring rewrap.
func Rewrap(format *output.Format) *cobra.Command {
	var out string
	var source Copies
	c := &cobra.Command{
		Use: "rewrap", Short: "Wrap a copy of the keyring under the newest key versions",
		Long: "Rewrap replaces a copy of the keyring by one under the newest key of each wrapper, and adds wrappers that the copy\n" +
			"lacks. Its keys, its other wrappers and its recovery recipient stay, so it opens the same backups. It calls no store.\n\n" +
			"Run it for the copies that old backups need, before you retire a key version. Nodes rewrap their own keyrings.",
		Example: "  weir keyring rewrap --keyring /safe/keyring --keyring-wrap transit:https://bao.example.org:8200/transit/weir",
	}
	source.Register(c, "copy of a keyring", "the wrappers")
	c.Flags().StringVar(&out, "out", "", "new file to write, instead of replacing the copy")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if len(source.Paths) != 1 {
			return &failure.UsageError{Key: "--keyring", Problem: "is missing or repeated", Fix: "name one copy of the keyring"}
		}
		path := source.Paths[0]
		if target, err := filepath.EvalSymlinks(path); err == nil { // otherwise the link would be replaced, and the copy stay outdated
			path = target
		}
		if out == "" && belongsToNode(path) { // the node may store an epoch key meanwhile, which would be lost
			return &failure.UsageError{Key: "--keyring", Problem: "is the keyring of a node", Fix: "start the node, which rewraps it, or write a copy with --out"}
		}
		file, wrappers, err := source.readWrapped("--keyring", path)
		if err != nil {
			return err
		}
		unlocked, err := file.Unlock(c.Context(), wrappers)
		if err == nil {
			err = unlocked.Rewrap(c.Context(), wrappers)
		}
		if err == nil {
			err = write(unlocked, path, out)
		}
		if err != nil {
			return Explain(err)
		}
		path = cmp.Or(out, path)
		if file, err = Read("--keyring", path); err != nil {
			return err
		}
		return check(c.Context(), path, file, wrappers).report(c, *format)
	}
	return c
}

// belongsToNode reports whether a file is the keyring in a data directory.
func belongsToNode(path string) bool {
	_, err := os.Stat(filepath.Join(filepath.Dir(path), datadir.ServerFile))
	return err == nil && datadir.IsKeyring(filepath.Dir(path), path)
}
