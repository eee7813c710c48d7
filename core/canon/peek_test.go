package canon_test

import (
	"encoding/json"
	"testing"

	"github.com/weir-store/weir/core/canon"
)

func TestPeek(t *testing.T) {
	const object = `{"id":"obj_1","data":{"version":[7,{"a":"}\\"}],"text":"\"version\":8,"},"te\"xt":"","version":12,"none":null,"list":["]",[]],"ok":true}`
	for name, want := range map[string]string{
		"id": `"obj_1"`, "version": "12", "none": "null", "list": `["]",[]]`, "ok": "true", `te\"xt`: `""`,
		"data": `{"version":[7,{"a":"}\\"}],"text":"\"version\":8,"}`, "text": "", "a": "", "": "",
	} {
		if got := canon.Peek([]byte(object), name); string(got) != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
	for _, other := range []string{"", "null", "{}", "[]", `"id"`, "12"} {
		if got := canon.Peek([]byte(other), "id"); got != nil {
			t.Errorf("the id of %s is %s", other, got)
		}
	}
}

// FuzzPeek compares the result with encoding/json, and verifies that invalid input causes
// no panic.
func FuzzPeek(f *testing.F) {
	f.Add([]byte(`{"a":1,"b":{"c":[1,"x,}"]},"d":""}`))
	f.Add([]byte(`{"a":"\\","b":[[],{}]}`))
	f.Add([]byte(`{"a`))
	f.Fuzz(func(t *testing.T, b []byte) {
		canon.Peek(b, "a")
		var members map[string]json.RawMessage
		if json.Unmarshal(b, &members) != nil {
			return
		}
		object, err := json.Marshal(members)
		if err != nil {
			t.Fatal(err)
		}
		members, err = nil, json.Unmarshal(object, &members)
		if err != nil {
			t.Fatal(err)
		}
		for name, want := range members {
			if quoted, _ := json.Marshal(name); len(quoted) != len(name)+2 {
				continue // names that need an escape are no names of ours
			}
			if got := canon.Peek(object, name); string(got) != string(want) {
				t.Errorf("%s of %s is %s", name, object, got)
			}
		}
	})
}
