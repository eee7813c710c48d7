package testkit

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage"
)

// Open opens the store in an engine, with the clock at the time of its last change.
func Open(tb testing.TB, engine storage.Engine) *Solo {
	tb.Helper()
	s := raise(tb, engine, core.NewCatalog())
	err := s.Look(func(v state.View) error {
		head, err := state.LoadHead(v)
		s.Clock.Set(time.UnixMicro(int64(head.Time)).UTC())
		return err
	})
	if err != nil {
		tb.Fatal(err)
	}
	return s
}
