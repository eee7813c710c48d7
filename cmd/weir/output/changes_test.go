package output

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestChanges(t *testing.T) {
	results := []string{
		`[{"id":"a","n":1},{"id":"b","n":1}]`,
		`[{"id":"a","n":1},{"id":"b","n":1}]`,
		`[{"id":"b","n":12345},{"id":"c","n":3},{"id":"c","n":3}]`,
		`[]`,
	}
	for f, want := range map[Format]string{
		Table: "EVENT     ID  N\nADDED     a   1\nADDED     b   1\n" + "MODIFIED  b   12345\nADDED     c   3\nDELETED   a   1\n" + "DELETED   b   12345\nDELETED   c   3\n",
		Name:  "a\nb\nb\nc\n",
		JSON: `{"type":"ADDED","object":{"id":"a","n":1}}` + "\n" + `{"type":"ADDED","object":{"id":"b","n":1}}` + "\n" +
			`{"type":"MODIFIED","object":{"id":"b","n":12345}}` + "\n" + `{"type":"ADDED","object":{"id":"c","n":3}}` + "\n" + `{"type":"DELETED","object":{"id":"a","n":1}}` + "\n" +
			`{"type":"DELETED","object":{"id":"b","n":12345}}` + "\n" + `{"type":"DELETED","object":{"id":"c","n":3}}` + "\n",
		"jsonpath={.id}={.n}": "a=1\nb=1\nb=12345\nc=3\n",
	} {
		var b strings.Builder
		c := NewChanges(&b, f, Layout{})
		for _, result := range results {
			var items []json.RawMessage
			if err := json.Unmarshal([]byte(result), &items); err != nil {
				t.Fatal(err)
			}
			if err := c.Show(items); err != nil {
				t.Fatal(err)
			}
		}
		if b.String() != want {
			t.Errorf("%s: got\n%s\nwant\n%s", f, b.String(), want)
		}
	}
}

// A wide watch prints all items that refer to one entity, in full length.
func TestChangesWithoutIDs(t *testing.T) {
	var b strings.Builder
	long := strings.Repeat("x", 2*maxCellWidth)
	err := NewChanges(&b, Wide, Layout{}).ShowObject([]byte(`[{"actor_id":"a","n":"first"},{"actor_id":"a","n":"` + long + `"}]`))
	if err != nil || !strings.Contains(b.String(), "first") || !strings.Contains(b.String(), long) {
		t.Errorf("%v\n%s", err, b.String())
	}
}
