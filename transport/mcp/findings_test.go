package mcp_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestFindingsSurviveShortenedPages(t *testing.T) {
	t.Parallel()

	n := start(t)
	n.Call(n.Admin(), "contract.set", `{"type":"note","schema":{"properties":{"text":{}}}}`)
	for range 12 {
		n.note(n.Root, object{"text": strings.Repeat("x", 1300)})
	}

	for _, mistakes := range []int{1, 16} {
		var conditions []string
		for i := range mistakes {
			conditions = append(conditions, fmt.Sprintf("data.%s%d IS NULL", strings.Repeat("y", 200), i))
		}

		page := n.call(n.Root, "list_objects", object{"type": "note", "filter": strings.Join(conditions, " AND ")})
		found := len(mcpList(page["findings"]))
		if found == 0 || page["warning"] != nil || page["next_cursor"] == nil || page["omitted"] != nil {
			t.Errorf("%d mistakes gave %d findings, the warning %v, the cursor %v and omitted %v; "+
				"want only findings and a cursor", mistakes, found, page["warning"], page["next_cursor"], page["omitted"])
		}

		if hint := fmt.Sprint(page["hint"]); strings.Contains(hint, "further findings") != (found < mistakes) {
			t.Errorf("%d of %d findings have the hint %q, want it to mention only omitted ones", found, mistakes, hint)
		}
	}

	strict := object{"type": "note", "filter": "data.txet = 'a'", "strict": true, "time_zone": "Asia/Tokyo"}
	if out, isError := n.try(n.Root, "list_objects", strict); !isError || !strings.Contains(marshal(t, out), "data.text") {
		t.Errorf("list_objects with strict returned %v, want a refusal that names data.text", out)
	}
}
