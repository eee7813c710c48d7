package chain

import (
	"reflect"
	"slices"
	"testing"
)

func simpleEntry(tb testing.TB) []byte {
	tb.Helper()
	e := Entry{Sequence: 10, Revision: 999_999_999_999_999, ID: "a", Action: "b", Outcome: OK, TargetType: "c d"}
	b, err := e.Encode([]Fact{{Name: "m", Number: 1, IsNumber: true}, {Name: "n", Text: "x,}"}})
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

func checkSimple(t *testing.T, b []byte) {
	got, ok := parseSimple(b)
	if !ok {
		return
	}

	if want, err := parseJSON(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("parseSimple(%q) = %+v, want %+v with the error %v", b, got, want, err)
	}
}

// The fast path accepts no damage that the JSON parser rejects.
func TestParseSimpleAgreesWithJSON(t *testing.T) {
	t.Parallel()
	entry := simpleEntry(t)
	if _, ok := parseSimple(entry); !ok {
		t.Fatalf("parseSimple rejects the ordinary entry %s", entry)
	}

	for at := range entry {
		checkSimple(t, entry[:at])
		for end := at; end <= len(entry); end++ {
			checkSimple(t, slices.Concat(entry[:at], entry[end:]))
			checkSimple(t, slices.Concat(entry[:end], entry[at:]))
		}

		for c := range 256 {
			checkSimple(t, slices.Concat(entry[:at], []byte{byte(c)}, entry[at:]))
			checkSimple(t, slices.Concat(entry[:at], []byte{byte(c)}, entry[at+1:]))
		}
	}
}

func FuzzParseSimple(f *testing.F) {
	f.Add(simpleEntry(f))
	f.Fuzz(checkSimple)
}
