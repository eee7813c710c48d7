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

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

const minInterval = 100 * time.Millisecond

type runFlags struct {
	files         []string
	signal, scope string
	reaction      reaction
}

func newRun(target *remote.Target) *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use: "run --env-file FILE -- COMMAND [ARGUMENT...]", Short: "Run a program with secrets in its environment",
		Long: "Run starts the command with the variables of the files; a later file overrides an earlier one. A value secret:NAME or\n" +
			"secret:OWNER/NAME is replaced by the value of a secret that you have a reference to, secret-slot:NAME by the account\n" +
			"that this value belongs to, and ${NAME} by an earlier variable. Nothing is written to disk. If a secret cannot be\n" +
			"resolved, the command does not start and the exit status is 4.\n\n" +
			"Signals are forwarded, and weir exits with the command's status. After a rotation, --restart stops the command and all\n" +
			"processes that it has started with SIGTERM, and 10 s later SIGKILL, and then starts it with the new values. The command\n" +
			"keeps running while the store is unreachable.",
		Example: "  weir secret run --env-file app.env -- ./server\n  weir secret run --env-file app.env --restart -- ./server --port 8080",
	}
	c.Flags().SetInterspersed(false)
	c.Flags().StringArrayVar(&f.files, "env-file", nil, "file with lines NAME=value (required); can be repeated")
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
	case len(f.files) == 0:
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

// readFiles returns the variables of the files, without those that a later file overrides before they are used. The caller may have
// no reference to their secrets.
func readFiles(c *cobra.Command, paths []string) ([]variable, error) {
	var all, effective []variable
	var earlier []string
	for _, path := range paths {
		file, err := readFile(path, earlier...)
		if err != nil {
			return nil, err
		}
		for _, v := range file.Variables {
			if n, _, ok := parseReference(v.Value); !ok {
				warn(c, path, &v, v.Warning)
			} else if n.name == "" {
				return nil, &failure.UsageError{Key: path, Problem: fmt.Sprintf("line %d: the name of the secret is missing", v.Line), Fix: "write secret:NAME"}
			}
			all, earlier = append(all, variable{v, path}), append(earlier, v.Name)
		}
	}
	overridden := map[string]bool{}
	for _, v := range slices.Backward(all) {
		if overridden[v.Name] {
			continue
		}
		effective, overridden[v.Name] = append(effective, v), true
		for _, used := range v.Uses {
			overridden[used.Name] = false
		}
	}
	slices.Reverse(effective)
	return effective, nil
}

func run(c *cobra.Command, target *remote.Target, f *runFlags, arguments []string) error {
	if err := f.check(arguments); err != nil {
		return err
	}
	variables, err := readFiles(c, f.files)
	if err != nil {
		return err
	}
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}
	r := &resolver{runner: target.Renewing(target.Patient(runner), endpoint), variables: variables}
	if r.scope, err = target.ID(c.Context(), endpoint, names.Reference{Place: "--scope-id", Text: f.scope, Prefixes: []string{urn.PrefixScope, urn.PrefixOrg}}); err != nil {
		return err
	}
	e, err := r.resolve(c.Context())
	if err != nil {
		return &failure.ExitError{Status: fault.ExitDenied, Err: err}
	}
	s := &supervisor{arguments: arguments, resolver: r, reaction: f.reaction, log: slog.New(slog.NewTextHandler(c.ErrOrStderr(), nil))}
	status, err := s.run(c.Context(), e)
	if err == nil && status != 0 {
		return &failure.ExitError{Status: status}
	}
	return err
}
