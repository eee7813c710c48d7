package blob

import (
	"path"
	"strings"
	"testing"
	"unicode/utf8"
)

var keyCases = map[string]string{ // an empty result is a refusal
	"a": "a", " a b/%?\"'/文件 ": " a b/%?\"'/文件 ", "Gro\u0308ße": "Größe", "...": "...", "a/..b": "a/..b",
	strings.Repeat("o\u0308", 450): strings.Repeat("ö", 450), strings.Repeat("x", 901): "",
	"": "", "/a": "", "a/": "", "a//b": "", ".": "", "../x": "", "a/./b": "", "a\nb": "", "a\x00": "", "a\u0085": "", `a\b`: "", "\xff": "",
}

func TestNormalizeKey(t *testing.T) {
	t.Parallel()
	for given, want := range keyCases {
		got := given
		if f := normalizeKey(&got); f == nil && got != want || f != nil && (want != "" || f.Items[0].Pointer != "/key") || f == nil && want == "" {
			t.Errorf("%q: got %q and %v, want %q", given, got, f, want)
		}
	}
}

// An accepted key is stable, and is a clean relative path.
func FuzzNormalizeKey(f *testing.F) {
	for given := range keyCases {
		f.Add(given)
	}
	f.Fuzz(func(t *testing.T, key string) {
		if normalizeKey(&key) != nil {
			return
		}
		again := key
		if normalizeKey(&again) != nil || again != key || path.Clean("/"+key) != "/"+key || len(key) > maxKey || !utf8.ValidString(key) {
			t.Fatalf("%q was accepted", key)
		}
	})
}
