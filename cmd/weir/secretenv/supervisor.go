package secretenv

import (
	"context"
	"log/slog"
	"maps"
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

// fromTerminal are the signals that a terminal sends to the whole process group in its foreground.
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
}

// run returns the exit status of the process. Once the process has started, signals control it instead of ctx.
func (s *supervisor) run(ctx context.Context, e *environment) (int, error) {
	signals := make(chan os.Signal, len(forwarded))
	for _, one := range forwarded {
		// The process inherits an ignored signal, as under nohup, only if it has no handler here. A shell could not trap it then.
		if !signal.Ignored(one) || one == s.reaction.signal {
			signal.Notify(signals, one)
		}
	}
	defer signal.Stop(signals)
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	attached, _ := terminal.Controlling()
	for {
		restore := terminal.SaveModes()
		c := exec.Command(s.arguments[0], s.arguments[1:]...) // without ctx: the program gets the signal that ends ctx
		c.Env, c.Stdin, c.Stdout, c.Stderr = append(os.Environ(), e.assignments...), os.Stdin, os.Stdout, os.Stderr
		p, err := child.Start(c, !attached)
		if err != nil {
			return 0, err
		}
		if e = s.attend(context.WithoutCancel(ctx), p, e, signals); e == nil {
			return p.Status(), nil
		}
		restore()
	}
}

// attend forwards signals until the process has ended. It returns the next environment if the process was stopped for that.
func (s *supervisor) attend(ctx context.Context, p *child.Process, e *environment, signals <-chan os.Signal) *environment {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	rotated, ended := make(chan *environment), make(chan struct{})
	go s.watch(ctx, p, e, rotated)
	var (
		next     *environment
		stopping bool
		// resume is set after Ctrl-C. A process that outlives it, such as a prompt, is restarted after rotations again.
		resume <-chan time.Time
	)
	for done, restarts := p.Done(), rotated; ; {
		select {
		case one := <-signals:
			_, foreground := terminal.Controlling()
			typed := foreground && slices.Contains(fromTerminal, one)
			if !typed {
				p.Signal(one.(syscall.Signal))
			}
			if one == syscall.SIGINT && typed {
				next, restarts, resume = nil, nil, time.After(child.KillDelay)
			} else if one == syscall.SIGINT || one == syscall.SIGTERM {
				next, restarts, stopping = nil, nil, stopping || one == syscall.SIGTERM
				cancel()
			}
		case <-resume:
			restarts = rotated
		case next = <-restarts:
			p.Signal(syscall.SIGTERM)
			done = nil
			go func() { p.Wait(); close(ended) }()
		case <-done:
			if stopping { // a shell ends before the program that it started
				p.Wait()
			}
			return nil
		case <-ended:
			return next
		}
	}
}

// watch reacts to rotations until ctx ends. For a restart it sends the next environment, so the process runs until the new values are known.
func (s *supervisor) watch(ctx context.Context, p *child.Process, e *environment, restarts chan<- *environment) {
	var reported []string
	for len(e.served) > 0 && sleep.For(ctx, s.reaction.interval) {
		rotated, ended, err := s.resolver.changes(ctx, e, s.reaction.restart)
		if err != nil {
			s.warn(ctx, "failed to check secrets for new versions", err)
			continue
		}
		if len(ended) > 0 && !slices.Equal(ended, reported) {
			s.log.Warn("references have ended; the process keeps its values", "secrets", ended)
		}
		reported = ended
		if len(rotated) == 0 {
			continue
		}
		for name, v := range rotated {
			s.log.Info("secret was rotated", "secret", name.name, "version", v.number, "restart", s.reaction.restart)
		}
		if !s.reaction.restart {
			maps.Copy(e.served, rotated)
			if s.reaction.signal != 0 {
				p.Signal(s.reaction.signal)
			}
			continue
		}
		next, err := s.resolver.resolve(ctx)
		if err == nil {
			select {
			case restarts <- next:
			case <-ctx.Done():
			}
			return
		}
		s.warn(ctx, "failed to read new values; the process keeps running", err)
	}
}

func (s *supervisor) warn(ctx context.Context, message string, err error) {
	if ctx.Err() == nil {
		s.log.Warn(message, "error", err)
	}
}
