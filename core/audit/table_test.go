package audit

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/state"
)

func TestRowDecodesLikeUnmarshal(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		x := rapid.Make[row]().Draw(t, "row")
		x.Entry = append([]byte{}, x.Entry...)

		raw := state.MustMarshal(&x)
		damaged := rapid.Bool().Draw(t, "damaged")
		if damaged {
			raw[rapid.IntRange(0, len(raw)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		}

		var got, want row
		err := state.Unmarshal(raw, &want)
		ok := got.DecodeRow(raw)
		if !ok && !damaged {
			t.Fatalf("DecodeRow rejects the ordinary row %x", raw)
		}

		clear(raw) // the result must not refer to it
		if ok && (err != nil || !reflect.DeepEqual(got, want)) {
			t.Fatalf("DecodeRow returned %+v, want %+v with the error %v", got, want, err)
		}
	})
}
