package worker_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker"
	"github.com/weir-store/weir/worker/runner"
)

func TestOnlyNewClustersSealFromTheStart(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		store      *testkit.Solo
		level      uint64
		seal, want bool
	}{
		"new":             {testkit.Unfounded(t), system.Level, true, true},
		"no recovery":     {testkit.Unfounded(t), system.Level, false, false},
		"an older member": {testkit.Unfounded(t), 10, true, false},
		"existing":        {testkit.New(t), system.Level, true, false},
	} {
		dir := t.TempDir()
		f := &worker.Founder{
			Store: c.store.Gateway, ClusterID: func() string { return strings.Repeat("0", 32) }, Seal: c.seal,
			Level: func(context.Context) (uint64, error) { return c.level, nil },
			Root:  worker.FirstKey{File: filepath.Join(dir, "root")}, Host: worker.FirstKey{File: filepath.Join(dir, "host")},
		}
		if err := f.Found(t.Context()); err != nil {
			t.Fatal(err)
		}
		got, err := runner.Read(c.store.Gateway, func(v state.View) [2]bool {
			return [2]bool{objects.RequireSealed(v) == nil, system.LimitsOf(v).SealContent}
		})
		if err != nil || got != [2]bool{c.want, c.want} {
			t.Errorf("%s: sealed and shown are %v, %v", name, got, err)
		}
	}
}
