package plugins

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/connectors"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
)

func newPublish(target *remote.Target) *cobra.Command {
	const example = `weir listing publish check-total.tar --key "$LOG_KEY_OF_THE_ORIGIN"`
	return uploading(marketplace.Publish.Operation, target, example, func(c *cobra.Command, runner op.Runner, call *op.Call) error {
		reply, err := runner.Run(c.Context(), call)
		if err != nil {
			return err
		}
		verbs.Warn(c, reply)
		return verbs.Show(c.OutOrStdout(), target.Output, reply, output.Layout{})
	})
}

// newUpdate returns the command of listing.update, with two flags in place of the JSON of a yank.
func newUpdate(target *remote.Target) *cobra.Command {
	c := verbs.Form{
		Example: "weir listing update check-total --visibility public\n  weir listing update check-total --yank 1.0.0 --reason 'refuses credit notes'",
		Final: func(call *op.Call) string {
			var in marketplace.UpdateInput
			if json.Unmarshal(call.Input, &in) != nil || in.Status != marketplace.Archived { // the node reports an invalid input
				return ""
			}
			return "archiving destroys the packages of all versions"
		},
	}.Command(marketplace.Update.Operation, target)
	var in marketplace.YankInput
	yank, text := c.Flags().Lookup("yank"), new(cobra.Command).Flags()
	text.StringVar(&in.Version, "version", "", "")
	derived := yank.Value
	yank.Value = text.Lookup("version").Value
	c.Flags().StringVar(&in.Reason, "reason", "", "the reason of the yank, which the managers of its installed plugins see")
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		if yank.Changed != c.Flags().Changed("reason") {
			return &failure.UsageError{Key: "--yank, --reason", Problem: "must be set together", Fix: "write --yank VERSION --reason TEXT"}
		}
		if !yank.Changed {
			return nil
		}
		value, err := json.Marshal(in)
		return cmp.Or(err, derived.Set(string(value)))
	}
	return c
}

func newDownload(target *remote.Target) *cobra.Command {
	var to string
	c := verbs.Form{Example: "weir listing download check-total --to check-total.tar", Perform: func(c *cobra.Command, runner op.Runner, call *op.Call) error {
		reply, err := runner.Run(c.Context(), call)
		if err != nil {
			return err
		}
		defer reply.Stream.Close() //nolint:errcheck // it only ends the stream
		packed, err := io.ReadAll(io.LimitReader(reply.Stream, integrations.MaxPackage))
		if err != nil {
			return err
		}
		if integrations.Digest(packed) != reply.Download.SHA256 {
			return fault.New(fault.DigestMismatch, "the bytes of the download differ from their digest; download the package again")
		}
		return local.Save(c.Context(), c.OutOrStdout(), cmp.Or(to, "."), filepath.Base(reply.Download.Name), func(_ context.Context, w io.Writer) error {
			_, err := w.Write(packed)
			return err
		})
	}}.Command(marketplace.Download.Operation, target)
	c.Flags().StringVar(&to, "to", ".", "the file to write or replace, a folder for NAME-VERSION.tar, or - for the standard output")
	return c
}

// verified is the output of weir listing verify.
type verified struct {
	marketplace.Signed
	KeyWords string `json:"key_words"`
}

func newVerify(target *remote.Target) *cobra.Command {
	var key string
	c := &cobra.Command{
		Use: "verify FILE", Short: "Verify a downloaded package without a store.", Example: "  weir listing verify check-total.tar --key \"$LOG_KEY_OF_THE_ORIGIN\"",
		Long: "Verify a downloaded package without a store.\n\nIt proves that the cluster with this log key has published these bytes. It does not show whether the version was yanked.",
		RunE: func(c *cobra.Command, args []string) error {
			if key = strings.TrimSpace(key); key == "" {
				return &failure.UsageError{Key: "--key", Problem: "must be set", Fix: "ask the origin of the package for the key that weir audit keys shows"}
			}
			files, err := readMembers(c.InOrStdin(), args[0])
			if err != nil {
				return err
			}
			signed, f := marketplace.Verify(files, key)
			if f != nil {
				return f
			}
			v := verified{signed, wire.Words(key)}
			rows := [][]string{{"name", v.Name}, {"version", v.Version}, {"manifest_sha256", v.Manifest}, {"module_sha256", v.Module}, {"key_words", v.KeyWords}}
			return target.Report(c, v, connectors.Table(rows)+"\nThe package is signed by this key. Its six words must match the words at the origin.\n")
		},
	}
	c.Flags().StringVar(&key, "key", "", "the log key of the cluster that the package was downloaded from (required)")
	return c
}
