package keys

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

// Files are the tables and the log of a node.
type Files interface {
	// Verify returns an error if a table is damaged.
	Verify(ctx context.Context) error
	// Rewrite returns when no file and no cache of the node contains what was discarded before the call.
	Rewrite(ctx context.Context) error
}

// rewriteRetry is the time between two attempts to rewrite the files. Each may copy the whole state.
const rewriteRetry = time.Minute

// RunRewrites calls Rewrite after changes of the state, until the context ends.
func (m *Member) RunRewrites(ctx context.Context) {
	for ctx.Err() == nil {
		seen := m.Store.Published()
		if err := m.Rewrite(ctx); err != nil && ctx.Err() == nil {
			m.Log.Warn("failed to rewrite the files of the node; the rotation of the keyring waits", "error", err)
			sleep.For(ctx, rewriteRetry)
			continue
		}
		sleep.For(ctx, pause)
		runner.Wait(ctx, m.Store, seen, m.nextLook())
	}
}

// nextLook returns when a running rotation needs a look although the state does not change: the member
// whose turn it is may be removed.
func (m *Member) nextLook() (due time.Time) {
	if running, _ := runner.Read(m.Store, func(v state.View) bool { return keys.RotationOf(v).Rewrite }); running {
		return m.Store.Now().Add(membersEvery)
	}
	return due
}

// Rewrite rewrites the files of the node if it is its turn. After a restart before the report, it does so again.
func (m *Member) Rewrite(ctx context.Context) error {
	epoch, err := runner.Read(m.Store, func(v state.View) uint64 {
		if !keys.RotationOf(v).Rewrite {
			return 0
		}
		self, members := m.Cluster.Servers()
		if waiting := keys.Rewriters(v, members); len(waiting) == 0 || waiting[0] != self {
			return 0
		}
		return keys.Load(v).Current.Number
	})
	if err != nil || epoch <= m.rewritten.Load() {
		return err
	}
	if m.Files != nil {
		if err := m.Files.Rewrite(ctx); err != nil {
			return err
		}
	}
	m.rewritten.Store(epoch)
	m.Log.Info("rewrote the tables and the log", "epoch", epoch)
	_ = m.Sync(ctx) // Run repeats the report, and logs failures
	return nil
}
