package secrets_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// pages returns the IDs in all pages of a list. call ends within its input.
func (w *secretsWorld) pages(call string) string {
	w.t.Helper()
	var ids []string
	for from := ""; len(ids) == 0 || w.names["cursor"] != ""; from = `,"cursor":"$cursor"` {
		w.play(call + `"limit":2` + from + `} page=items.*.id cursor=next_cursor`)
		ids = append(ids, w.names["page"])
	}
	return strings.Join(ids, ",")
}

func TestPages(t *testing.T) {
	w := newSecretsWorld(t)
	w.play(`alice scope.add_member {"id":"$team","principal_id":"bob","role":"admin"}`)
	var visible, held []string
	for i, create := range slices.Repeat([]string{`bob secret.create {`, `alice secret.create {"scope_id":"$team",`, `eve secret.create {`}, 3) {
		w.play(create + `"name":"s` + strconv.Itoa(i) + `","value":"v"} id=id owner=owner_id`)
		for range i % 4 {
			w.play(`$owner secret.grant {"id":"$id","holder_id":"bob"} ref=id`)
			held = append(held, w.names["ref"])
		}
		if w.names["owner"] != "eve" || i%4 > 0 {
			visible = append(visible, w.names["id"])
		}
	}
	if got, want := w.pages(`bob secret.list {`), strings.Join(visible, ","); got != want {
		t.Errorf("secrets %s, want %s", got, want)
	}
	if got, want := w.pages(`bob secret.held {`), strings.Join(held, ","); got != want {
		t.Errorf("references %s, want %s", got, want)
	}
}
