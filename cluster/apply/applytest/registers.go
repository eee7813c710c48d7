// Package applytest has a small state machine for tests of the cluster.
package applytest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Registers is a machine of string registers on a real engine. A command is
// "key=value", its reply the revision of the write; "fail" stops the node.
type Registers struct {
	Engine storage.Engine
	// Pause, when set, is called at the start of every Apply.
	Pause func()

	// Wrong, when set, has this machine apply something else than the others.
	Wrong atomic.Bool

	// Refuses, when set, is what Restore fails with.
	Refuses error

	// Rows is the progress that the machine reports.
	Rows atomic.Uint64

	mu     sync.Mutex
	recent []machine.Position
}

// Progress implements machine.Machine.
func (m *Registers) Progress() machine.Progress { return machine.Progress{Rows: m.Rows.Load()} }

// PositionOf implements machine.Machine.
func (m *Registers) PositionOf(index uint64) (p machine.Position, known bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, r := range m.recent {
		if r.Index <= index {
			p, known = r, true
		}
	}
	return p, known
}

var metaKey = key.New(key.Meta)

// Key returns the key of the row that holds a register.
func Key(k string) []byte { return []byte("d/" + k) }

// Position implements machine.Machine. Like a real machine, it still answers after the engine has found damage.
func (m *Registers) Position() machine.Position {
	p, err := m.PositionAt(m.Engine.Published())
	if _, damaged := errors.AsType[*storage.Corruption](err); damaged {
		if last, known := m.PositionOf(math.MaxUint64); known {
			return last
		}
	}
	if err != nil {
		panic(err)
	}
	return p
}

// PositionAt implements machine.Machine.
func (m *Registers) PositionAt(revision uint64) (p machine.Position, err error) {
	if revision == 0 {
		return p, nil
	}
	s, err := m.Engine.Snapshot(revision)
	if err != nil {
		return p, err
	}
	defer s.Close()
	b, err := s.Get(metaKey)
	if err != nil {
		return p, err
	}
	err = json.Unmarshal(b, &p)
	return p, err
}

// Apply implements machine.Machine.
func (m *Registers) Apply(entries []machine.Entry) ([]machine.Replies, error) {
	if m.Pause != nil {
		m.Pause()
	}

	at := m.Position()
	replies := make([]machine.Replies, len(entries))
	for i, e := range entries {
		if e.Index <= at.Index {
			continue
		}

		var batch storage.Batch
		var commands []machine.Stamped
		if e.Data != nil {
			if err := json.Unmarshal(e.Data, &commands); err != nil {
				return nil, err
			}
		} else {
			at.Configuration, at.ConfigurationIndex = e.Configuration, e.Index
		}

		for _, c := range commands {
			key, value, _ := strings.Cut(string(c.Command), "=")
			if key == "fail" {
				return nil, errors.New("told to fail")
			}
			at.Revision++
			at.Time = c.Time
			batch.Commits = append(batch.Commits, storage.Commit{Revision: at.Revision, Writes: []storage.Write{{Key: Key(key), Value: []byte(value)}}})
			replies[i] = append(replies[i], machine.Encoded(fmt.Append(nil, at.Revision)))
		}

		at.Index, at.Term = e.Index, e.Term
		at.Revision++
		at.Digest = sha256.Sum256(append(at.Digest[:], e.Data...))
		if m.Wrong.Load() {
			at.Digest[0] ^= 1
		}

		meta, err := json.Marshal(at)
		if err != nil {
			return nil, err
		}

		batch.Commits = append(batch.Commits, storage.Commit{Revision: at.Revision, Writes: []storage.Write{{Key: metaKey, Value: meta}}})
		if err := m.Engine.Apply(&batch); err != nil {
			return nil, err
		}

		m.mu.Lock()
		m.recent = append(m.recent, at)
		m.mu.Unlock()
	}

	return replies, nil
}

// Export implements machine.Machine.
func (m *Registers) Export(ctx context.Context, w io.Writer, revision uint64) (machine.Position, error) {
	p, err := m.PositionAt(revision)
	if err != nil {
		return p, err
	}
	out := json.NewEncoder(w)
	return p, errors.Join(out.Encode(p), m.Engine.Dump(ctx, revision, nil, func(v storage.Version) error { return out.Encode(v) }))
}

// Restore implements machine.Machine.
func (m *Registers) Restore(r io.Reader, at machine.Position) error {
	if m.Refuses != nil {
		return m.Refuses
	}

	in := json.NewDecoder(r)
	var from machine.Position
	if err := in.Decode(&from); err != nil {
		return err
	}

	at.Revision, at.Time, at.Digest = from.Revision, from.Time, from.Digest
	meta, err := json.Marshal(at)
	if err != nil {
		return err
	}

	err = m.Engine.Replace(from.Revision, func(add func(storage.Version) error) error {
		for {
			var v storage.Version
			if err := in.Decode(&v); errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return err
			}

			if bytes.Equal(v.Key, metaKey) && v.Revision == from.Revision {
				v.Value = meta
			}

			if err := add(v); err != nil {
				return err
			}
		}
	})
	if err != nil {
		return err
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.recent = []machine.Position{at}
	return nil
}

// Pack implements machine.Machine.
func (m *Registers) Pack(commands []machine.Stamped) ([]byte, error) { return json.Marshal(commands) }

// Get reads a Registers from the newest published revision; "" when unset.
func (m *Registers) Get(key string) (string, error) {
	revision := m.Engine.Published()
	if revision == 0 {
		return "", nil
	}
	s, err := m.Engine.Snapshot(revision)
	if err != nil {
		return "", err
	}
	defer s.Close()
	b, err := s.Get(Key(key))
	if errors.Is(err, storage.ErrNotFound) {
		return "", nil
	}
	return string(b), err
}
