package objects_test

import (
	"bytes"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
)

// Rows encode themselves like state.Marshal, also those with fields that are added later.
func TestEncodeRow(t *testing.T) {
	check := func(t *rapid.T, row state.RowEncoder) {
		want, err := state.Marshal(row)
		if got := row.EncodeRow(); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%+v is encoded as %x, want %x: %v", row, got, want, err)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		h, x := rapid.Make[objects.Header]().Draw(t, "header"), rapid.Make[objects.Version]().Draw(t, "version")
		check(t, &h)
		check(t, &x)
		var decoded objects.Header
		usual := h.Origin == nil && min(h.CreatedAt, h.UpdatedAt, h.ErasedAt, h.FilesChangedAt) >= 0
		if ok := decoded.DecodeRow(h.EncodeRow()); ok != usual || ok && decoded != h {
			t.Fatalf("%+v is decoded as %+v, %v", h, decoded, ok)
		}
		if n := objects.NewestIn(h.EncodeRow()); n != h.Version {
			t.Fatalf("the newest version is %d, want %d", n, h.Version)
		}
	})
}

func TestVersionDecodesLikeUnmarshal(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		x := rapid.Make[objects.Version]().Draw(t, "version")
		x.CreatedAt = max(x.CreatedAt, 0)
		x.Merged = nil
		x.Proposed = objects.Proposed{}
		x.Reverts = nil
		x.Body.Cold = nil
		x.Body.File = nil
		x.Body.Bytes = append([]byte{}, x.Body.Bytes...)

		row := state.MustMarshal(&x)
		damaged := rapid.Bool().Draw(t, "damaged")
		if damaged {
			row[rapid.IntRange(0, len(row)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		}

		var got, want objects.Version
		err := state.Unmarshal(row, &want)
		ok := got.DecodeRow(row)
		if !ok && !damaged {
			t.Fatalf("DecodeRow rejects the ordinary row %x", row)
		}

		clear(row) // the result must not refer to it
		if ok && (err != nil || !reflect.DeepEqual(got, want)) {
			t.Fatalf("DecodeRow returned %+v, want %+v with the error %v", got, want, err)
		}
	})
}
