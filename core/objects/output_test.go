package objects_test

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// An object encodes itself exactly like encoding/json. Results are stored, and nodes with
// different versions must store the same bytes.
func TestObjectAppendJSON(t *testing.T) {
	texts := []string{
		"", "note", "a\"b", `a\b`, "\x00\n\t\x7f", "\u00e4\u2028\u2029", "<&>", "\xff", "\U0001F600",
	}
	contents := []op.JSON{nil, op.JSON("{}"), op.JSON(`{"a":["< \"",1e400,null]}`)}
	for i, text := range texts {
		for _, data := range contents {
			o := objects.Object{Version: uint64(i) << 60, CreatedAt: 1, UpdatedAt: 1767225600000001, Data: data}
			if i%2 == 1 {
				o.Redacted = []string{text, "a[*].b"}[:i%3]
				o.Accepted, o.Erased = new(i%4 == 1), i%4 == 3
				o.FilesVersion = uint64(i)
				o.Draft = &objects.DraftInfo{ID: urn.ID(text), BaseVersion: uint64(i), OriginalID: urn.ID(text[:i%3%(len(text)+1)]), Deletes: i%4 == 1}
				o.Public = &objects.PublicAccess{Read: text, Share: text[:i%3%(len(text)+1)]}
				o.Match = &search.Match{Path: text, Snippet: text, Ranges: [][]int{{0, i}, {7, 9}}[:i%3]}
				o.Origin = &objects.OriginInfo{ObjectID: text, Version: uint64(i), ConnectorID: urn.ID(text)}
				o.Origin.References = &map[string]urn.ID{text: "a", "b": urn.ID(text)}
				o.Referrers = &map[string]objects.Referrers{text: {Count: uint64(i), Own: urn.ID(text)}, "b": {}}
				o.Included = &map[urn.ID]objects.Object{urn.ID(text): o, "b": o}
			}
			v := reflect.ValueOf(&o).Elem()
			for field := range v.NumField() {
				if v.Field(field).Kind() == reflect.String {
					v.Field(field).SetString(text)
				}
			}

			if i%2 == 0 {
				o.Findings = &[]op.GuardFinding{{Code: text, Detail: text}}
				o.SentToPartner = true
				o.SentBy = &[]urn.ID{urn.ID(text)}
			}

			page := op.NewPage([]objects.Object{o, o}[:i%3], op.Cursor(text))
			page.Included = o.Included
			type extended struct {
				op.Page[objects.Object]
				More bool
			}
			for _, out := range []any{o, page, page.Counted(7), extended{Page: page}} {
				var want bytes.Buffer
				e := json.NewEncoder(&want)
				e.SetEscapeHTML(false)
				if err := e.Encode(out); err != nil {
					t.Fatal(err)
				}
				got, err := op.Marshal(out)
				if err != nil || string(got)+"\n" != want.String() {
					t.Errorf("%s, want %s (%v)", got, want.String(), err)
				}
			}
		}
	}
}

// A new field must also be encoded.
func TestObjectAppendJSONWritesAllFields(t *testing.T) {
	if n := reflect.TypeFor[objects.Object]().NumField(); n != 29 {
		t.Errorf("an object has %d members, and AppendJSON writes 29", n)
	}
}
