package testkit

import (
	"fmt"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// Restore turns the store into a restored backup of itself, and resumes it. With asCopy, it is like backup restore --as-copy.
func (s *Solo) Restore(asCopy bool) {
	s.tb.Helper()
	in, level := audit.BeginInput{Backup: "daily", Digest: wire.Digest(""), Revision: s.Published()}, uint64(0)
	if err := s.Look(func(v state.View) error {
		in.Incarnation = audit.End(v).Incarnation + 1
		level = v.FeatureLevel()
		return nil
	}); err != nil {
		s.tb.Fatal(err)
	}
	if asCopy {
		s.System(audit.BeginCopy.Operation, audit.BeginCopyInput{BeginInput: in, ClusterID: fmt.Sprintf("%032x", in.Incarnation)})
	} else {
		s.System(audit.Begin.Operation, in)
	}
	for more := asCopy && feature.Connectors.EnabledAt(level); more; {
		more = string(s.System(connector.Detach.Operation, op.Nothing{})) == `{"more":true}`
	}
	s.System(system.Resume.Operation, system.PauseInput{})
}

// Inherited returns the kinds of the records that are off because the store is a copy. It reads pages of one item.
func (s *Solo) Inherited() (kinds []string) {
	s.tb.Helper()
	for in := (system.InheritedInput{Paging: op.Paging{Limit: 1}}); ; {
		page, err := system.ListInherited.Call(s.tb.Context(), s.Admin(), in)
		if err != nil {
			s.tb.Fatal(err)
		}
		for _, r := range page.Items {
			kinds = append(kinds, r.Kind)
		}
		if in.Cursor = string(page.NextCursor); in.Cursor == "" {
			return kinds
		}
	}
}
