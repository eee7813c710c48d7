package canon_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/canon"
)

// The test cases of RFC 7396, appendix A.
func TestMerge(t *testing.T) {
	for _, row := range []struct{ target, patch, want string }{
		{`{"a":"b"}`, `{"a":"c"}`, `{"a":"c"}`},
		{`{"a":"b"}`, `{"b":"c"}`, `{"a":"b","b":"c"}`},
		{`{"a":"b"}`, `{"a":null}`, `{}`},
		{`{"a":"b","b":"c"}`, `{"a":null}`, `{"b":"c"}`},
		{`{"a":["b"]}`, `{"a":"c"}`, `{"a":"c"}`},
		{`{"a":"c"}`, `{"a":["b"]}`, `{"a":["b"]}`},
		{`{"a":{"b":"c"}}`, `{"a":{"b":"d","c":null}}`, `{"a":{"b":"d"}}`},
		{`{"a":[{"b":"c"}]}`, `{"a":[1]}`, `{"a":[1]}`},
		{`["a","b"]`, `["c","d"]`, `["c","d"]`},
		{`{"a":"b"}`, `["c"]`, `["c"]`},
		{`{"a":"foo"}`, `null`, `null`},
		{`{"a":"foo"}`, `"bar"`, `"bar"`},
		{`{"e":null}`, `{"a":1}`, `{"a":1,"e":null}`},
		{`[1,2]`, `{"a":"b","c":null}`, `{"a":"b"}`},
		{`{}`, `{"a":{"bb":{"ccc":null}}}`, `{"a":{"bb":{}}}`},
	} {
		if got := string(canon.Merge(parsed(t, row.target), parsed(t, row.patch)).Append(nil)); got != row.want {
			t.Errorf("%s patched with %s is %s, want %s", row.target, row.patch, got, row.want)
		}
	}
}

// Patching with the difference of two values gives the second one.
func TestMergePatchRestores(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from, to := anyValue(3).Draw(t, "from"), anyValue(3).Draw(t, "to")
		patch, ok := canon.MergePatch(from, to)
		if !ok {
			if !setsNull(from, to) {
				t.Fatalf("no patch from %s to %s", from.Append(nil), to.Append(nil))
			}
			return
		}
		if got := canon.Merge(from, parsed(t, string(patch.Append(nil)))); !got.Equal(to) {
			t.Fatalf("%s patched with %s is %s, want %s", from.Append(nil), patch.Append(nil), got.Append(nil), to.Append(nil))
		}
	})
}

// setsNull reports whether a member of an object is null in the second value, but not in the first.
func setsNull(from, to canon.Value) bool {
	for _, m := range to.Members {
		was, known := from.Get(m.Name)
		if m.Value.Kind == canon.Null && (!known || was.Kind != canon.Null) || setsNull(was, m.Value) {
			return true
		}
	}
	return false
}

// anyValue generates values with few names, so that two of them have members in common.
func anyValue(depth int) *rapid.Generator[canon.Value] {
	return rapid.Custom(func(t *rapid.T) canon.Value {
		kinds := []canon.Kind{canon.Null, canon.Bool, canon.Number, canon.String, canon.Array, canon.Object, canon.Object, canon.Object}
		if depth == 0 {
			kinds = kinds[:4]
		}
		v := canon.Value{Kind: rapid.SampledFrom(kinds).Draw(t, "kind")}
		switch v.Kind {
		case canon.Bool:
			v.Bool = rapid.Bool().Draw(t, "bool")
		case canon.Number:
			v.Text = rapid.SampledFrom([]string{"1", "1.0", "1152921504606846977"}).Draw(t, "number")
		case canon.String:
			v.Text = rapid.SampledFrom([]string{"", "a", "\U0001F600", "\uFFFD"}).Draw(t, "text")
		case canon.Array:
			v.Elems = rapid.SliceOfN(anyValue(depth-1), 0, 2).Draw(t, "items")
		case canon.Object:
			for _, name := range rapid.SliceOfDistinct(rapid.SampledFrom([]string{"a", "b", "\U0001F600", "\uFFFD"}), rapid.ID[string]).Draw(t, "names") {
				v = v.With(name, anyValue(depth-1).Draw(t, name))
			}
		}
		return v
	})
}

func parsed(tb rapid.TB, text string) canon.Value {
	tb.Helper()
	v, f := canon.Parse([]byte(text))
	if f != nil {
		tb.Fatalf("%s: %v", text, f)
	}
	return v
}

func TestMergeShallow(t *testing.T) {
	for _, row := range []struct{ target, patch, want string }{
		{`{"a":{"b":1},"c":2}`, `{"a":{"d":null}}`, `{"a":{"d":null},"c":2}`},
		{`{"a":null,"b":1,"d":1}`, `{"b":null,"c":[1],"e":null}`, `{"a":null,"c":[1],"d":1}`},
		{`null`, `{"b":1,"a":2}`, `{"a":2,"b":1}`},
	} {
		if got := string(canon.MergeShallow(parsed(t, row.target), parsed(t, row.patch)).Append(nil)); got != row.want {
			t.Errorf("%s patched with %s is %s, want %s", row.target, row.patch, got, row.want)
		}
	}
}
