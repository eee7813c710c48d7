package state_test

import (
	"bytes"
	"maps"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/state"
)

func members(b []byte) (found map[uint64]any, ok bool) {
	found = map[uint64]any{}
	ok = state.ScanMembers(b, func(number, value uint64, part []byte) bool {
		found[number] = value
		if part != nil {
			found[number] = string(part)
		}
		return true
	})
	return found, ok
}

// The result equals the encoded values, and truncated rows are detected.
func TestMembers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		row, want := map[uint64]any{}, map[uint64]any{}
		for _, n := range rapid.SliceOfNDistinct(rapid.Uint64(), 0, 8, rapid.ID[uint64]).Draw(t, "numbers") {
			if rapid.Bool().Draw(t, "bytes") {
				part := bytes.Repeat([]byte{7}, rapid.SampledFrom([]int{0, 1, 23, 24, 255, 256, 1000}).Draw(t, "length"))
				row[n], want[n] = part, string(part)
				continue
			}
			v := rapid.Uint64().Draw(t, "value")
			row[n], want[n] = v, v
		}
		b, err := state.Marshal(row)
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := members(b); !ok || !maps.Equal(got, want) {
			t.Fatalf("of %d members %d were found, %v", len(want), len(got), ok)
		}
		if _, ok := members(b[:rapid.IntRange(0, len(b)-1).Draw(t, "cut")]); ok {
			t.Fatal("a cut row was taken")
		}
		if _, ok := members(append(b, 0)); ok {
			t.Fatal("a row with a byte too many was taken")
		}
	})
}

func TestMembersRefuses(t *testing.T) {
	for _, row := range []struct {
		name string
		b    []byte
	}{
		{"no map", []byte{0x81, 1}},
		{"a text", []byte{0xA1, 1, 0x61, 'x'}},
		{"a number below 0", []byte{0xA1, 1, 0x20}},
		{"a map within", []byte{0xA1, 1, 0xA0}},
		{"a member twice", []byte{0xA2, 1, 1, 1, 1}},
		{"members out of order", []byte{0xA2, 2, 1, 1, 1}},
		{"the last number twice", append(append([]byte{0xA2, 0x1B}, bytes.Repeat([]byte{0xFF}, 8)...), 0, 1, 1)},
		{"an open length", []byte{0xBF, 1, 1, 0xFF}},
		{"a length beyond the end", []byte{0xA1, 1, 0x5B, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got, ok := members(row.b); ok {
				t.Errorf("it was taken for %v", got)
			}
		})
	}
}
