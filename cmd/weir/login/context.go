package login

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/session"
)

// Contexts returns the command weir context.
func Contexts(target *remote.Target) *cobra.Command {
	c := &cobra.Command{Use: "context", Short: "Manage the saved servers and credentials"}
	c.PersistentFlags().VarP(&target.Output, "output", "o", output.Usage)
	c.AddCommand(
		listContexts(target),
		&cobra.Command{
			Use: "use NAME", Short: "Select the current context", Example: "  weir context use work", ValidArgsFunction: target.CompleteContext,
			RunE: func(_ *cobra.Command, args []string) error { return target.Contexts.Use(args[0]) },
		},
		&cobra.Command{
			Use: "remove NAME", Short: "Remove a context and its token", Example: "  weir context remove work", ValidArgsFunction: target.CompleteContext,
			RunE: func(_ *cobra.Command, args []string) error { return target.Contexts.Remove(args[0]) },
		},
	)
	return c
}

// Logout returns the command weir logout.
func Logout(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "logout", Short: "End a session and remove its saved credentials",
		Long: "Logout ends a session that weir login started with a password or a provider. API keys stay valid; revoke them\n" +
			"with weir key revoke.",
		Example: "  weir logout\n  weir logout --context work",
	}
	target.Register(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		name, e, err := target.Contexts.Selected(target.ContextName())
		if err != nil {
			return err
		}
		if name == "" {
			return &failure.UsageError{Problem: "there is no current context", Fix: "use --context; weir context list shows all"}
		}
		if e.Session != nil {
			if err := endSession(c.Context(), target, e); err != nil && failure.Status(err) != fault.ExitDenied { // it has ended already
				return err
			}
		}
		return target.Contexts.Remove(name)
	}
	return c
}

// endSession ends the session of a context, whichever server and token the environment names.
func endSession(ctx context.Context, target *remote.Target, e remote.Endpoint) error {
	e, err := target.Renew(e)
	if err != nil {
		return err
	}
	runner, err := target.Dial(e)
	if err != nil {
		return err
	}
	if _, err := session.Logout.Call(ctx, target.Patient(runner), session.LogoutInput{}); err != nil {
		return &failure.CallError{Err: err}
	}
	return nil
}

func listContexts(target *remote.Target) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the contexts"}
	printList := target.Lister(c)
	c.RunE = func(*cobra.Command, []string) error {
		list, err := target.Contexts.List()
		if err != nil {
			return err
		}
		return printList(list)
	}
	return c
}
