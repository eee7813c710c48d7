package wire_test

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

var visible = regexp.MustCompile(`^[\x21-\x7E]{16,255}$`)

// FuzzHeaders writes headers and parses them again.
func FuzzHeaders(f *testing.F) {
	f.Add(uint64(1), uint64(2), "0123456789abcdef", int64(25))
	f.Add(uint64(1)<<63, uint64(1), `"quoted\" and more"`, int64(-1))
	f.Fuzz(func(t *testing.T, version, other uint64, key string, limit int64) {
		current := op.Tag{Version: version}
		tag := wire.FormatTag(current)
		if got, ok := wire.ParseTag(tag); version > 0 && (!ok || got != current) {
			t.Errorf("%s is read as %v, %t", tag, got, ok)
		}

		if version > 0 && other > 0 {
			list := []string{wire.ETag(other) + ` , W/"x"`}
			both := []string{list[0], "W/" + tag}
			if wire.NoneMatch(list, current) != (version == other) || !wire.NoneMatch(both, current) {
				t.Errorf("%q and version %d", list, version)
			}
		}

		for _, value := range []string{key, wire.QuoteKey(key)} {
			got, refused := wire.IdempotencyKey([]string{value}, false)
			if refused == nil && !visible.MatchString(got) {
				t.Errorf("%q is read as %q", value, got)
			}
			if value != key && (refused == nil) != visible.MatchString(key) || value != key && refused == nil && got != key {
				t.Errorf("%q, which stands for %q, is read as %q: %v", value, key, got, refused)
			}
		}

		want := []op.Excess{{Metric: "members", Limit: limit}, {Metric: "objects", Limit: 1}}
		if got := wire.ParseExcess([]string{wire.Excess(want)}); !reflect.DeepEqual(got, want) {
			t.Errorf("%v is read as %v", want, got)
		}
	})
}

// FuzzDecodeBatch compares DecodeBatch with encoding/json and with EncodeBatch.
func FuzzDecodeBatch(f *testing.F) {
	for _, body := range []string{
		`{"operations":[{"op":"object.create","input":{"type":"note","data":{"n":1.50}}}]}`, `{"operations":[]}`, `{"operations":[{"op":1}]}`, `{"operations":[{"op":"a"}]}`,
		`{"operations":[{"op":"a"}],"operations":[]}`, `{"operations":[{"op":"a"}],"dry_run":true}`, `[]`, ``,
	} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		items, refused := wire.DecodeBatch(body)
		if refused != nil {
			return
		}
		var judge struct{ Operations []struct{ Op string } }
		if err := json.Unmarshal(body, &judge); err != nil || len(judge.Operations) != len(items) {
			t.Fatalf("%q has %d operations, by encoding/json %d: %v", body, len(items), len(judge.Operations), err)
		}
		for i := range items {
			if items[i].Op != judge.Operations[i].Op {
				t.Errorf("%q: operation %d is %q, by encoding/json %q", body, i, items[i].Op, judge.Operations[i].Op)
			}
		}
		again, err := wire.EncodeBatch(items)
		if err != nil {
			t.Fatal(err)
		}
		if got, f := wire.DecodeBatch(again); f != nil || !reflect.DeepEqual(got, items) {
			t.Errorf("%q is written as %q, and read as %v: %v", body, again, got, f)
		}
	})
}

// FuzzETag checks lists of entity tags in conditions.
func FuzzETag(f *testing.F) {
	for _, seed := range []string{`"v1"`, `W/"v1"`, `"v3-gzip"`, `"v1", W/"v2;br"`, `*`, `"other"`, `v1`, `"v0"`, `"v18446744073709551615"`, `"a,b"`} {
		f.Add(seed)
	}
	f.Add(`W/"v3-viewxaaaaaaabzkbpdhcam-gzip"`)
	f.Fuzz(func(t *testing.T, text string) {
		tags, refused := wire.IfMatch([]string{text})
		if slices.ContainsFunc(tags, func(t op.Tag) bool { return t.Version == 0 || t.Version == op.MustNotExist }) {
			t.Fatalf("%q names %v", text, tags)
		}

		tag, ok := wire.ParseTag(text)
		if !ok {
			return
		}

		if refused != nil || !slices.Equal(tags, []op.Tag{tag}) || !wire.NoneMatch([]string{text}, tag) {
			t.Fatalf("%q is the tag %v, and If-Match reads %v (%v)", text, tag, tags, refused)
		}

		if again, ok := wire.ParseTag(wire.FormatTag(tag)); !ok || again != tag {
			t.Fatalf("the tag %v came back as %v", tag, again)
		}
	})
}
