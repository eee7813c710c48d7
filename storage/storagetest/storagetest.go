// Package storagetest contains the tests that every engine must pass: a suite of cases, and a
// comparison with a model under random writes.
package storagetest

import (
	"testing"

	"github.com/weir-store/weir/storage"
)

// Open opens the engine in a directory, or fails the test. The caller closes the engine.
type Open func(t testing.TB, dir string) storage.Engine

// Run tests everything that applies to an open engine.
func Run(t *testing.T, open Open) {
	cases := []struct {
		name  string
		check func(t *testing.T, e storage.Engine)
	}{
		{"an empty engine has no revision", checkEmpty},
		{"a revision that does not rise is refused and changes nothing", checkRevisions},
		{"every revision of a historic key stays readable", checkHistory},
		{"a snapshot finds the earlier versions of a key", checkVersionAt},
		{"a commit without writes is published", checkEmptyCommit},
		{"the newest value of a volatile key is read", checkVolatile},
		{"a deleted volatile key is gone", checkVolatileDelete},
		{"values may be empty and keys may hold any bytes", checkBytes},
		{"a scan keeps to its bounds in both directions", checkScan},
		{"scans of one reader may be interleaved", checkInterleaved},
		{"a snapshot does not see later commits", checkIsolation},
		{"a flush leaves snapshots and iterators as they were", checkFlush},
		{"a dump is ordered by key, then by falling revision", checkDump},
		{"a dump ends with the error of its function or context", checkDumpEnds},
		{"a dump can be loaded", checkReplace},
		{"snapshots go on after a replacement", checkReplaceSnapshot},
		{"a replacement that fails changes nothing", checkReplaceFails},
		{"a whole engine passes a scrub", checkScrub},
		{"readers never see half a batch", checkWhole},
		{"all calls fail after Close", checkClosed},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			e := open(t, t.TempDir())
			t.Cleanup(func() {
				if err := e.Close(); err != nil {
					t.Errorf("close: %v", err)
				}
			})
			c.check(t, e)
		})
	}
	t.Run("random writes have the same result as in the model", func(t *testing.T) { checkModel(t, open, false) })
}

// RunLasting tests engines with persistent content.
func RunLasting(t *testing.T, open Open) {
	t.Run("random writes with restarts have the same result as in the model", func(t *testing.T) { checkModel(t, open, true) })
	t.Run("a closed engine opens with all that was published", func(t *testing.T) { checkReopen(t, open) })
	t.Run("a replacement outlives the engine", func(t *testing.T) { checkReopenReplaced(t, open) })
}
