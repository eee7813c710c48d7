package canon_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/canon"
)

func checkContains(tb rapid.TB, content, patch canon.Value) {
	tb.Helper()
	if got, want := canon.Contains(content.Append(nil), patch), canon.Merge(content, patch).Equal(content); got != want {
		tb.Fatalf("Contains(%s, %s) = %v", content.Append(nil), patch.Append(nil), got)
	}
}

func TestContainsAgreesWithMerge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		content, patch := anyValue(3).Draw(t, "content"), anyValue(3).Draw(t, "patch")
		checkContains(t, content, patch)
		checkContains(t, content, content)
		checkContains(t, canon.Merge(content, patch), patch)
	})
}

func FuzzContains(f *testing.F) {
	for _, seed := range [][2]string{
		{`{"a\"":1,"b\\":{"c\n":"},"},"d":2}`, `{"a\u0022":1,"b\\":{"c\u000a":"},"},"d":2}`},
		{`{"a":{},"b":[{"c":1}],"c":1}`, `{"a":{"x":null},"c":1}`},
		{`{"a":{"b":1},"b":2}`, `{"b":1}`},
		{`{"a":10}`, `{"a":1}`},
		{`{"a":null}`, `{"a":null}`},
		{`{"a":1}`, `{"a":{}}`},
		{`{"a":{"b"`, `{"a":{"b":{}}}`},
	} {
		f.Add([]byte(seed[0]), []byte(seed[1]))
	}
	f.Fuzz(func(t *testing.T, text, patchText []byte) {
		patch, invalid := canon.Parse(patchText)
		if invalid != nil {
			return
		}
		canon.Contains(text, patch) // must not panic
		if content, invalid := canon.Parse(text); invalid == nil {
			checkContains(t, content, patch)
		}
	})
}

// The price of objects.ScanWork follows from the slowest case.
func BenchmarkContains(b *testing.B) {
	patch := parsed(b, `{"z":1}`)
	for name, element := range map[string]string{"text": `"` + strings.Repeat("x", 1000) + `",`, "numbers": `1,`, "nested": `[{}],"",`} {
		content := []byte(`{"a":[` + strings.Repeat(element, 250_000/len(element)) + `0],"z":1}`)
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(content)))
			for b.Loop() {
				if !canon.Contains(content, patch) {
					b.Fatal("the patch changes the content")
				}
			}
		})
	}
}
