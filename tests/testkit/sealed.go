package testkit

import (
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

// NewSealed is New for a store that seals content.
func NewSealed(tb testing.TB, more ...*op.Set) *Solo {
	tb.Helper()
	s := New(tb, more...)
	s.Seal()
	return s
}

// Seal switches sealing on, and seals the earlier content as the leader does.
func (s *Solo) Seal() {
	s.tb.Helper()
	s.StartSealing()
	for s.SealStep() {
	}
}

// StartSealing switches sealing on.
func (s *Solo) StartSealing() {
	s.tb.Helper()
	if _, err := system.Configure.Call(s.tb.Context(), s.Admin(), system.ConfigureInput{SealContent: new(true), KeyringCopied: true}); err != nil {
		s.tb.Fatal(err)
	}
}

// SealStep seals the next rows, and reports whether any were left.
func (s *Solo) SealStep() (more bool) {
	s.tb.Helper()
	var in objects.RewriteInput
	err := s.Confirmed(s.tb.Context(), func(v *op.View) (err error) {
		if more = !objects.SealingOf(v).Complete; more {
			in, err = objects.PlanRewrite(v)
		}
		return err
	})
	if err != nil {
		s.tb.Fatal(err)
	}
	if more {
		s.System(objects.Rewrite.Operation, in)
	}
	return more
}
