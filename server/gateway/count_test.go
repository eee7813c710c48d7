package gateway_test

import (
	"encoding/json"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// The total counts the whole list after filters, whatever the size of the page.
func TestTotalCountsWholeList(t *testing.T) {
	s := testkit.New(t)
	token := s.Token("alice")
	for i := range 450 {
		in := objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}
		if i%3 == 0 {
			in.Type = "letter"
		}
		if _, err := objects.Create.Call(t.Context(), s.As(token), in); err != nil {
			t.Fatal(err)
		}
	}
	for _, row := range []struct {
		filter string
		total  int64
	}{{"", 450}, {`,"type":"letter"`, 150}, {`,"type":"none"`, 0}} {
		reply, err := s.Run(t.Context(), &op.Call{Op: "object.list", Token: token, Count: true, Input: op.JSON(`{"limit":7` + row.filter + `}`)})
		if err != nil {
			t.Fatal(err)
		}
		var page op.Page[objects.Object]
		if err := json.Unmarshal(reply.Output, &page); err != nil {
			t.Fatal(err)
		}
		if page.Total == nil || *page.Total != row.total || len(page.Items) > 7 {
			t.Errorf("%s: %d items of %v, want %d", row.filter, len(page.Items), page.Total, row.total)
		}
	}
}
