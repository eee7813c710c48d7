package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// transferInterval is the interval between transfers.
const transferInterval = 300 * ms

// leaderChurn transfers the leadership repeatedly. It ignores failed transfers, for example during
// an election. If none succeeds, the fault counts as not injected.
func leaderChurn(ctx context.Context, s *injector) error {
	if _, err := s.leader(ctx); err != nil {
		return err
	}
	done := 0
	for end := time.Now().Add(s.length); done == 0 || time.Now().Before(end); {
		one, cancel := context.WithTimeout(context.WithoutCancel(ctx), exitTimeout)
		err := s.Means().Transfer(one)
		cancel()
		if err == nil {
			done++
		}
		if done == 1 && s.event == nil {
			s.started(ctx)
		}
		if !sleep.For(ctx, transferInterval) {
			break
		}
	}
	if s.event != nil {
		s.event.Node = fmt.Sprintf("%d times", done)
	}
	return nil
}

// replaceNode removes a node permanently, erases its disk, and lets it join as a new node.
func replaceNode(ctx context.Context, s *injector) error {
	if err := s.replicated(ctx); err != nil {
		return err
	}
	i := s.randomNode()
	one, cancel := context.WithTimeout(context.WithoutCancel(ctx), exitTimeout)
	defer cancel()
	err := s.Means().Remove(one, s.Name(i))
	if errors.Is(err, ErrRefused) {
		return errNoLeader
	}
	if err != nil {
		return fmt.Errorf("remove %s: %w", s.Name(i), err)
	}
	s.started(ctx, i)
	if err := s.kill(i); err != nil {
		return err
	}
	if err := wipe(s.Means().Data(i)); err != nil {
		return err
	}
	s.last(ctx)
	return s.start(i)
}

// ErrRefused is returned if the state of the cluster does not allow a membership change. A retry
// can succeed.
var ErrRefused = errors.New("nemesis: the change of members was rejected")

// wipe deletes the content of a directory, which may be a mount point.
func wipe(dir string) error {
	inside, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	for _, f := range inside {
		if err := os.RemoveAll(filepath.Join(dir, f.Name())); err != nil {
			return fmt.Errorf("nemesis: %w", err)
		}
	}
	return nil
}
