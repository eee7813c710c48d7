package fsm_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
)

// watched counts the searches for stored results.
type watched struct {
	storage.Engine
	searches int
}

func (w *watched) Snapshot(revision uint64) (storage.Snapshot, error) {
	s, err := w.Engine.Snapshot(revision)
	return watchedSnapshot{s, w}, err
}

type watchedSnapshot struct {
	storage.Snapshot
	engine *watched
}

func (s watchedSnapshot) Get(k []byte) ([]byte, error) {
	if id := key.SpaceID(k); id == key.Idempotency.ID || id == key.IdempotencyDay.ID {
		s.engine.searches++
	}
	return s.Snapshot.Get(k)
}

// once returns a command with its own idempotency key.
func once(n int, at state.Time) entry.Command {
	c := byRoot("object.create", object)
	c.Idempotency = &entry.Idempotency{Key: sha256.Sum256(binary.BigEndian.AppendUint64(nil, uint64(n)))}
	c.Time = at
	return c
}

// A repeated command gets its result also after a restart and from a restored state, while the
// filter is loaded and afterwards. Then new commands do not cause a search.
func TestRepeatsAfterARestart(t *testing.T) {
	const results, step = 1000, 100
	for _, level := range []uint64{5, 6} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			engine := &watched{Engine: memdb.New()}
			l := foundAt(t, engine, level)
			for from := 0; from < results; from += step {
				var commands []entry.Command
				for n := range step {
					commands = append(commands, once(from+n, 10*state.Day+state.Time(from)*state.Day/results))
				}
				l.apply(commands...)
			}
			var stream bytes.Buffer
			if _, err := l.Export(t.Context(), &stream); err != nil {
				t.Fatal(err)
			}
			var err error
			if l.Machine, err = fsm.New(engine, core.NewCatalog()); err != nil {
				t.Fatal(err)
			}
			copied := foundAt(t, &watched{Engine: memdb.New()}, level)
			if err := copied.Restore(&stream, fsm.Position{Index: l.index, Term: 1}); err != nil {
				t.Fatal(err)
			}
			copied.index = l.index
			for _, machine := range []*history{l, copied} {
				for n := results - 1; n >= 0; n -= 37 {
					out, _ := machine.apply(once(n, 10*state.Day))
					if !out[0].Replayed {
						t.Fatalf("command %d was applied again", n)
					}
				}
			}
			engine.searches = 0
			for n := range step {
				if out, _ := l.apply(once(results+n, 10*state.Day)); out[0].Replayed {
					t.Fatal("a new command got an old result")
				}
			}
			if level >= 6 && engine.searches > step/10 { // below, storing a result reads its key
				t.Errorf("%d searches for the results of %d new commands", engine.searches, step)
			}
		})
	}
}
