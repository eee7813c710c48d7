package secretenv

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/envfile"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

const minInterval = 100 * time.Millisecond

type runFlags struct {
	file, signal, scope string
	reaction            reaction
}

func newRun(target *remote.Target) *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use: "run --env-file FILE -- COMMAND [ARGUMENT...]", Short: "Run a program with secrets in its environment",
		Long: "Run starts the command with the variables of the file. A value secret:NAME or secret:OWNER/NAME is replaced by the value\n" +
			"of a secret that you have a reference to, and secret-slot:NAME by the account that this value belongs to. Nothing is\n" +
			"written to disk. If a secret cannot be resolved, the command does not start and the exit status is 4.\n\n" +
			"Signals are forwarded, and weir exits with the command's status. After a rotation, --restart stops it with SIGTERM,\n" +
			"and 10 s later SIGKILL, and starts it with the new values. The command keeps running while the store is unreachable.",
		Example: "  weir secret run --env-file app.env -- ./server\n  weir secret run --env-file app.env --restart -- ./server --port 8080",
	}
	c.Flags().SetInterspersed(false)
	c.Flags().StringVar(&f.file, "env-file", "", "file with lines NAME=value (required)")
	c.Flags().BoolVar(&f.reaction.restart, "restart", false, "restart the command with new values after a rotation")
	c.Flags().StringVar(&f.signal, "signal", "", "signal to send after a rotation, such as HUP, for a program that resolves secrets itself")
	c.Flags().DurationVar(&f.reaction.interval, "interval", 30*time.Second, "time between checks for rotations")
	c.Flags().StringVar(&f.scope, "scope-id", "", "scope to act in, if references are limited to one")
	c.RunE = func(c *cobra.Command, arguments []string) error { return run(c, target, &f, arguments) }
	return c
}

func (f *runFlags) check(arguments []string) error {
	f.reaction.signal = forwarded[strings.TrimPrefix(strings.ToUpper(f.signal), "SIG")]
	switch {
	case f.file == "":
		return &failure.UsageError{Key: "--env-file", Problem: "is required", Fix: "name the file before the command; weir secret import writes one"}
	case len(arguments) == 0:
		return &failure.UsageError{Problem: "the command is missing", Fix: "add it after --"}
	case f.signal != "" && f.reaction.signal == 0:
		return &failure.UsageError{Key: "--signal", Problem: "is unknown", Fix: "use one of " + strings.Join(slices.Sorted(maps.Keys(forwarded)), ", ")}
	case f.signal != "" && f.reaction.restart:
		return &failure.UsageError{Key: "--signal", Problem: "cannot be combined with --restart", Fix: "omit one of them"}
	case f.reaction.interval < minInterval:
		return &failure.UsageError{Key: "--interval", Problem: "is too short", Fix: "use at least " + minInterval.String()}
	}
	if _, err := exec.LookPath(arguments[0]); err != nil { // before any use of a reference is spent
		return &failure.UsageError{Problem: "the command can't be run: " + errors.Unwrap(err).Error(), Fix: "name an executable file, such as ./server"}
	}
	return nil
}

func checkReferences(path string, file *envfile.File) error {
	for _, v := range file.Variables {
		if n, _, ok := parseReference(v.Value); ok && n.name == "" {
			return &failure.UsageError{Key: path, Problem: fmt.Sprintf("line %d: the name of the secret is missing", v.Line), Fix: "write secret:NAME"}
		}
	}
	return nil
}

func run(c *cobra.Command, target *remote.Target, f *runFlags, arguments []string) error {
	if err := f.check(arguments); err != nil {
		return err
	}
	file, err := readFile(f.file)
	if err != nil {
		return err
	}
	if err := checkReferences(f.file, file); err != nil {
		return err
	}
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}
	r := &resolver{runner: target.Renewing(target.Patient(runner), endpoint), variables: file.Variables}
	if r.scope, err = target.ID(c.Context(), endpoint, names.Reference{Place: "--scope-id", Text: f.scope, Prefixes: []string{urn.PrefixScope, urn.PrefixOrg}}); err != nil {
		return err
	}
	e, err := r.resolve(c.Context())
	if err != nil {
		return &failure.ExitError{Status: fault.ExitDenied, Err: err}
	}
	status, err := newSupervisor(arguments, r, f.reaction, slog.New(slog.NewTextHandler(c.ErrOrStderr(), nil))).run(c.Context(), e)
	if err == nil && status != 0 {
		return &failure.ExitError{Status: status}
	}
	return err
}
