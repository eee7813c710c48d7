package fsm_test

import (
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
)

// counted counts the writes of an engine.
type counted struct {
	storage.Engine
	writes int
}

func (c *counted) Apply(b *storage.Batch) error {
	c.writes++
	return c.Engine.Apply(b)
}

// The changes of an entry and its index are one write of the engine. Otherwise a crash between
// two writes would apply the entry again.
func TestEffectsAndIndexAreOneWrite(t *testing.T) {
	engine := &counted{Engine: memdb.New()}
	m, err := fsm.New(engine, core.NewCatalog())
	if err != nil {
		t.Fatal(err)
	}
	founded := entry.Command{Actor: op.System, Items: items("key.found", foundInput(t, 0)), Time: 1_000_000}
	if _, err := m.Apply(7, 1, &entry.Entry{Format: entry.Format, Commands: []entry.Command{founded, byRoot(create, alice)}}); err != nil {
		t.Fatal(err)
	}
	head, err := fsm.HeadAt(engine, engine.Published())
	if err != nil || head.Index != 7 || engine.writes != 1 {
		t.Errorf("after entry 7 the state says %d, in %d writes (%v)", head.Index, engine.writes, err)
	}
}
