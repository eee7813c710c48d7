package threeway_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
)

func maskOf(t *testing.T, path string) []*redaction.Mask {
	t.Helper()
	conditions, _ := canon.Parse(fmt.Appendf(nil, `{%q:{}}`, path))
	fields, mistake := redaction.Parse(conditions)
	if mistake != nil {
		t.Fatalf("Parse(%s): %v", path, mistake)
	}

	return []*redaction.Mask{redaction.Select([]redaction.Rule{{Fields: fields}}).Combine()}
}

func TestRevertWithHiddenPaths(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ hidden, before, after, live, want string }{
		{"h", `{"a":1,"h":1}`, `{"a":2,"h":2}`, `{"a":2,"h":3}`, `{"a":1,"h":3}`},
		{"h", `{"h":1}`, `{}`, `{}`, `{}`},
		{"m.h", `{}`, `{"m":{"a":1}}`, `{"m":{"a":1,"h":1}}`, `{"m":{"h":1}}`},
		{"m.h", `{}`, `{"m":{"a":1}}`, `{"m":{"a":1}}`, `{"m":{}}`},
		{"m.h", `{"m":{"a":1,"h":1}}`, `{}`, `{}`, `{"m":{"a":1}}`},
		{"m.h", `{"m":{"a":1,"h":1}}`, `{}`, `{"m":{"h":2}}`, `{"m":{"a":1,"h":2}}`},
		{"m.h", `{"m":1}`, `{"m":{}}`, `{"m":{"h":2}}`, "hidden"},
		{"m.h", `{"m":1}`, `{"m":{}}`, `{"m":{}}`, "hidden"},
		{"m.h", `{"m":[{"a":1}]}`, `{"m":[{"a":2}]}`, `{"m":[{"a":2,"h":1}]}`, "hidden"},
	} {
		u := threeway.Reverter{Masks: maskOf(t, c.hidden)}
		out := u.Revert(threeway.Change{Before: []byte(c.before), After: []byte(c.after)}, []byte(c.live))
		got := string(out.Data)
		if out.Hidden {
			got = "hidden"
		}

		if got != c.want {
			t.Errorf("revert of %s to %s in %s, with %s hidden: got %s, want %s",
				c.before, c.after, c.live, c.hidden, got, c.want)
		}
	}
}

func TestRevertFollowsARenamedField(t *testing.T) {
	t.Parallel()
	u := threeway.Reverter{Renamed: rename.Fields{{{"name"}, {"title"}}}}
	change := threeway.Change{Before: []byte(`{"name":"a"}`), After: []byte(`{"name":"b"}`)}
	if got, want := u.Revert(change, []byte(`{"title":"b"}`)).Data, `{"title":"a"}`; string(got) != want {
		t.Errorf("revert after a move of the field: got %s, want %s", got, want)
	}
}
