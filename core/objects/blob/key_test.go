package blob_test

import (
	"path"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
)

// keyCases maps keys to their stored form, which is empty for a refusal.
var keyCases = map[string]string{
	"a": "a", "a b/ %?\"' /文件": "a b/ %?\"' /文件", "Gro\u0308ße": "Größe", "...": "...", "a/..b": "a/..b",
	strings.Repeat("o\u0308", 450): strings.Repeat("ö", 450), strings.Repeat("x", 901): "",
	"": "", "/a": "", "a/": "", "a//b": "", ".": "", "../x": "", "a/./b": "", "a\nb": "", "a\x00": "", "a\u0085": "", `a\b`: "", "\xff": "",
}

func storedKey(key string) (string, *fault.Fault) {
	input := canon.Value{Kind: canon.Object}.With("id", canon.Value{Kind: canon.String, Text: string(sample.Object)})
	in, f := op.Decode(blob.Delete.Operation, input.With("key", canon.Value{Kind: canon.String, Text: key}))
	if f != nil {
		return "", f
	}
	return in.(blob.DeleteInput).Key, nil
}

func TestStoredKeys(t *testing.T) {
	t.Parallel()
	for given, want := range keyCases {
		if got, f := storedKey(given); got != want || (f != nil) != (want == "") || f != nil && (f.Status() != 422 || f.Items[0].Pointer != "/key") {
			t.Errorf("%q: got %q and %v, want %q", given, got, f, want)
		}
	}
}

// An accepted key is stable, and is a clean relative path.
func FuzzKey(f *testing.F) {
	for given := range keyCases {
		f.Add(given)
	}
	f.Fuzz(func(t *testing.T, given string) {
		key, refused := storedKey(given)
		if again, _ := storedKey(key); refused == nil && (again != key || path.Clean("/"+key) != "/"+key || len(key) > 900 || !utf8.ValidString(key)) {
			t.Fatalf("%q was accepted as %q", given, key)
		}
	})
}
