package state_test

import (
	"encoding/binary"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// benchRow is a row similar to the header of an object, with one index.
type benchRow struct {
	ID        urn.ID     `cbor:"1,keyasint"`
	Type      string     `cbor:"2,keyasint"`
	OwnerID   urn.ID     `cbor:"3,keyasint"`
	Version   uint64     `cbor:"4,keyasint"`
	Lifecycle string     `cbor:"5,keyasint"`
	CreatedAt state.Time `cbor:"6,keyasint"`
	CreatedBy urn.ID     `cbor:"7,keyasint"`
	UpdatedAt state.Time `cbor:"8,keyasint"`
}

var crates = state.NewTable(state.Spec[benchRow]{
	Space: key.Object,
	Key:   func(c *benchRow) key.Key { return state.Key(key.Object, c.ID) },
	Indexes: []*state.Index[benchRow]{{
		Space: key.ObjectOwner,
		Keys: func(c *benchRow, add func(key.Key)) {
			add(state.Key(key.ObjectOwner, string(c.OwnerID), c.ID))
		},
	}},
})

func numbered(n uint64) *benchRow {
	var id [16]byte
	binary.BigEndian.PutUint64(id[8:], n)
	return &benchRow{
		ID: urn.FromBytes(urn.PrefixObject, id), Type: "note", OwnerID: "alice", Version: 1, Lifecycle: "active",
		CreatedAt: 1767225600000000, CreatedBy: "alice", UpdatedAt: 1767225600000000,
	}
}

func BenchmarkCodec(b *testing.B) {
	row := numbered(1)
	encoded, err := state.Marshal(row)
	if err != nil {
		b.Fatal(err)
	}
	b.Run("encode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := state.Marshal(row); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("decode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			var c benchRow
			if err := state.Unmarshal(encoded, &c); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkTable writes rows with one index key each, in entries of 256 commands that are not
// committed.
func BenchmarkTable(b *testing.B) {
	for _, write := range []struct {
		name string
		put  func(*state.Tx, *benchRow)
	}{{"insert", crates.Insert}, {"put", crates.Put}} {
		b.Run(write.name, func(b *testing.B) {
			b.ReportAllocs()
			batch := state.NewBatch(nil, state.Head{Format: state.Format}, nil)
			n := uint64(0)
			for b.Loop() {
				n++
				if n%256 == 0 {
					batch = state.NewBatch(nil, state.Head{Format: state.Format}, nil)
				}
				tx := batch.Begin(1767225600000000, nil)
				write.put(tx, numbered(n))
				tx.Keep()
			}
		})
	}
}
