package secretenv

import (
	"context"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/weir-store/weir/cmd/weir/child"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/internal/sleep"
)

// forwarded are the signals that reach the process, by their names for --signal.
var forwarded = map[string]syscall.Signal{
	"HUP": syscall.SIGHUP, "INT": syscall.SIGINT, "QUIT": syscall.SIGQUIT, "TERM": syscall.SIGTERM,
	"USR1": syscall.SIGUSR1, "USR2": syscall.SIGUSR2, "WINCH": syscall.SIGWINCH,
}

// fromTerminal are the signals that a terminal sends to the whole process group.
var fromTerminal = []os.Signal{syscall.SIGINT, syscall.SIGQUIT, syscall.SIGWINCH}

// reaction describes how the supervisor handles a rotation.
type reaction struct {
	interval time.Duration
	restart  bool
	// signal is 0 for none.
	signal syscall.Signal
}

// supervisor runs a program with resolved variables, and follows their versions.
type supervisor struct {
	arguments []string
	resolver  *resolver
	reaction  reaction
	log       *slog.Logger
	// interactive is set if the process shares the terminal and the process group of this program.
	interactive bool
}

func newSupervisor(arguments []string, r *resolver, on reaction, log *slog.Logger) *supervisor {
	return &supervisor{arguments: arguments, resolver: r, reaction: on, log: log, interactive: terminal.Is(os.Stdin)}
}

// run returns the exit status of the process. It does not restart the process after ctx is cancelled.
func (s *supervisor) run(ctx context.Context, e *environment) (int, error) {
	signals := make(chan os.Signal, len(forwarded))
	for _, one := range forwarded {
		signal.Notify(signals, one)
	}
	defer signal.Stop(signals)
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	for {
		c := exec.Command(s.arguments[0], s.arguments[1:]...) //nolint:gosec,noctx // the user chose the program, which gets the signal that ends ctx
		c.Env, c.Stdin, c.Stdout, c.Stderr = append(os.Environ(), e.assignments...), os.Stdin, os.Stdout, os.Stderr
		p, err := child.Start(c, !s.interactive)
		if err != nil {
			return 0, err
		}
		if e = s.attend(ctx, p, e, signals); e == nil || ctx.Err() != nil {
			return p.Status(), nil
		}
	}
}

// attend forwards signals until the process has ended. It returns the next environment if the process was stopped for that.
func (s *supervisor) attend(ctx context.Context, p *child.Process, e *environment, signals <-chan os.Signal) *environment {
	ctx, cancel := context.WithCancel(ctx)
	next := make(chan *environment, 1)
	go func() { next <- s.watch(ctx, p, e) }()
	for {
		select {
		case one := <-signals:
			if !s.interactive || !slices.Contains(fromTerminal, one) {
				p.Signal(one)
			}
		case <-p.Done():
			cancel()
			return <-next
		}
	}
}

// watch reacts to rotations until ctx ends. For a restart it stops the process, but only once it has the new values.
func (s *supervisor) watch(ctx context.Context, p *child.Process, e *environment) *environment {
	var reported []string
	for len(e.served) > 0 {
		if !sleep.For(ctx, s.reaction.interval) {
			return nil
		}
		rotated, ended, err := s.resolver.changes(ctx, e)
		if err != nil {
			s.warn(ctx, "failed to check secrets for new versions", err)
			continue
		}
		if len(ended) > 0 && !slices.Equal(ended, reported) {
			s.log.Warn("references have ended; the process keeps its values", "secrets", ended)
		}
		if reported = ended; len(rotated) == 0 {
			continue
		}
		for _, r := range rotated {
			s.log.Info("secret was rotated", "secret", r.Name, "version", r.Version, "restart", s.reaction.restart)
		}
		if !s.reaction.restart {
			if e.note(rotated); s.reaction.signal != 0 {
				p.Signal(s.reaction.signal)
			}
			continue
		}
		next, err := s.resolver.resolve(ctx)
		if err == nil && ctx.Err() == nil {
			p.Stop()
			return next
		}
		s.warn(ctx, "failed to read new values; the process keeps running", err)
	}
	return nil
}

func (s *supervisor) warn(ctx context.Context, message string, err error) {
	if ctx.Err() == nil {
		s.log.Warn(message, "error", err) //nolint:sloglint // each caller passes a fixed phrase
	}
}
