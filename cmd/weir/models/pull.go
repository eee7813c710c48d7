package models

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/model"
)

func newPull(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "pull [--adopt [NAME=]ID...]", Short: "Print the model of the cluster",
		Long: "Pull prints the model of an application as YAML, or with -o json as JSON. It includes the records that\n" +
			"were made by hand. With --adopt, it first gives keys to the scopes and rules that the arguments name,\n" +
			"so that an apply finds them.",
		Example: "  weir model pull --to model.yaml\n" +
			"  weir model pull --app crm --adopt staff=scp_01890a5d0c1e7000a000000000000004",
	}

	app := c.Flags().String("app", "", "the application (default: the only one in the cluster)")
	adopt := c.Flags().Bool("adopt", false, "give keys to the rules and to your scopes that the arguments name")
	to := toFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		if *adopt != (len(args) > 0) {
			return &failure.UsageError{
				Key: "--adopt", Problem: "goes together with the IDs of scopes and rules",
				Fix: "weir model pull without it prints the whole command",
			}
		}

		runner, err := connect(target)
		if err != nil {
			return err
		}

		if *adopt {
			err = model.Adopt(c.Context(), runner, *app, strings.Split(strings.Join(args, ","), ","))
		}

		var pulled *model.Pulled
		if err == nil {
			pulled, err = model.Pull(c.Context(), runner, *app)
		}

		if err != nil {
			return explain(&failure.CallError{Err: err}, fault.ExitUsage)
		}

		warn(c, pulled.Findings)

		render := pulled.YAML
		if target.Output == output.JSON {
			render = pulled.JSON
		}

		text, err := render()
		if err != nil {
			return err
		}

		return local.SaveText(c.Context(), c.OutOrStdout(), *to, text)
	}

	return c
}
