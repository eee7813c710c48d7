package nemesis

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// killAndRestart kills nodes at the same time, and restarts them after the fault.
func (s *injector) killAndRestart(ctx context.Context, nodes ...int) error {
	if err := s.kill(nodes...); err != nil {
		return err
	}
	s.started(ctx, nodes...)
	s.last(ctx)
	return s.start(nodes...)
}

func (s *injector) kill(nodes ...int) error {
	for _, i := range nodes {
		if err := s.Signal(i, syscall.SIGKILL); err != nil {
			return err
		}
	}
	return nil
}

func (s *injector) start(nodes ...int) error {
	for _, i := range nodes {
		if err := s.Start(i); err != nil {
			return err
		}
	}
	return nil
}

// on returns the fault that applies do to the node that choose returns.
func on(choose func(*injector, context.Context) (int, error), do func(*injector, context.Context, ...int) error) func(context.Context, *injector) error {
	return func(ctx context.Context, s *injector) error {
		i, err := choose(s, ctx)
		if err != nil {
			return err
		}
		return do(s, ctx, i)
	}
}

func killMinority(ctx context.Context, s *injector) error {
	n := len(s.Nodes())
	return s.killAndRestart(ctx, s.random.Perm(n)[:(n-1)/2]...)
}

func killAll(ctx context.Context, s *injector) error {
	return s.killAndRestart(ctx, s.random.Perm(len(s.Nodes()))...)
}

// exitTimeout is the time limit for a node to exit after SIGTERM.
const exitTimeout = time.Minute

// restart stops a node, starts it again, and waits until it is ready.
func (s *injector) restart(ctx context.Context, i int) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), exitTimeout)
	defer cancel()
	if err := s.Signal(i, syscall.SIGTERM); err != nil {
		return err
	}
	if !sleep.Until(ctx, s.Gone(i)) {
		return fmt.Errorf("%s did not exit within %s after SIGTERM", s.Name(i), exitTimeout)
	}
	if err := s.Start(i); err != nil {
		return err
	}
	return s.Ready(ctx, i)
}

func restartAll(ctx context.Context, s *injector) error {
	nodes := s.random.Perm(len(s.Nodes()))
	s.started(ctx, nodes...)
	for _, i := range nodes {
		if err := s.restart(ctx, i); err != nil {
			return err
		}
		s.last(ctx)
	}
	return nil
}

// upgrade restarts each node with the current version.
func upgrade(ctx context.Context, s *injector) error {
	for i := range s.Nodes() {
		s.upgraded[i] = true
		s.Means().Version(i, false)
	}
	return restartAll(ctx, s)
}

// mixedVersions keeps at least one node on the previous version. Otherwise the cluster could start
// to use features that the previous version does not support.
func mixedVersions(ctx context.Context, s *injector) error {
	n, i := len(s.Nodes()), s.randomNode()
	if !s.upgraded[i] && len(s.upgraded) == n-1 {
		i = (i + 1) % n
	}
	downgrade := s.upgraded[i]
	if downgrade {
		delete(s.upgraded, i)
	} else {
		s.upgraded[i] = true
	}
	s.Means().Version(i, downgrade)
	s.started(ctx, i)
	if err := s.restart(ctx, i); err != nil {
		return err
	}
	s.last(ctx)
	return nil
}

// pause stops nodes in turn, each for the duration of the fault, and continues each only after the
// next has stopped.
func (s *injector) pause(ctx context.Context, nodes ...int) error {
	for k, i := range nodes {
		if err := s.Signal(i, syscall.SIGSTOP); err != nil {
			return err
		}
		if k == 0 {
			s.started(ctx, nodes...)
		} else if err := s.Signal(nodes[k-1], syscall.SIGCONT); err != nil {
			return err
		}
		s.last(ctx)
	}
	return s.Signal(nodes[len(nodes)-1], syscall.SIGCONT)
}

func pauseAll(ctx context.Context, s *injector) error {
	return s.pause(ctx, s.random.Perm(len(s.Nodes()))...)
}
