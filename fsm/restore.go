package fsm

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/snapshot"
	"github.com/weir-store/weir/storage"
)

// Position is the position of a state in the log.
type Position struct {
	Index, Term        uint64
	Configuration      []byte
	ConfigurationIndex uint64
}

// Export streams the newest published state and returns its head.
func (m *Machine) Export(ctx context.Context, w io.Writer) (state.Head, error) {
	return m.ExportAt(ctx, w, m.engine.Published())
}

// ExportAt is Export for a revision at which a snapshot of the engine is open.
func (m *Machine) ExportAt(ctx context.Context, w io.Writer, revision uint64) (state.Head, error) {
	head, err := HeadAt(m.engine, revision)
	if err != nil {
		return head, err
	}
	if revision == 0 {
		return head, errors.New("fsm: the state is empty; nothing to export")
	}
	return head, snapshot.Write(ctx, w, m.engine, revision)
}

// Restore replaces the whole state with an exported one and sets its log position. After an
// error, the old state is unchanged.
func (m *Machine) Restore(r io.Reader, at Position) error {
	in, err := snapshot.NewReader(r)
	if err != nil {
		return err
	}
	moved := false
	err = m.engine.Replace(in.Revision, func(add func(storage.Version) error) error {
		for {
			v, err := in.Next()
			if errors.Is(err, io.EOF) {
				if !moved {
					return errors.New("fsm: the stream has no head")
				}
				return nil
			}
			if err != nil {
				return err
			}
			if state.IsHead(v.Key) && v.Revision == in.Revision {
				moved = true
				if v.Value, err = moveHead(v.Value, at); err != nil {
					return err
				}
			}
			if err := add(v); err != nil {
				return fmt.Errorf("fsm: restore: %w", err)
			}
		}
	})
	if err != nil {
		return err
	}
	return m.Reload()
}

// SkipRevisions skips n revisions. The next entry gets the revision after them.
func (m *Machine) SkipRevisions(n uint64) { m.head.Revision += n }

// moveHead sets the position in an encoded head.
func moveHead(encoded []byte, at Position) ([]byte, error) {
	h, err := state.DecodeHead(encoded)
	if errors.Is(err, state.ErrLevel) {
		return nil, fault.New(fault.FeatureLevel, "the state has a feature level that this version does not support; install a newer version").Wrap(err)
	}
	if err != nil {
		return nil, err
	}
	h.Index, h.Term = at.Index, at.Term
	h.Configuration, h.ConfigurationIndex = at.Configuration, at.ConfigurationIndex
	return state.Marshal(&h)
}
