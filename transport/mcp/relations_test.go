package mcp_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestToolsFitIncludedObjects(t *testing.T) {
	t.Parallel()
	n := start(t)
	create := func(typ string, data object) any {
		return n.call(n.Root, "create_object", object{"type": typ, "data": data})["id"]
	}
	var authors []any
	for range 8 {
		authors = append(authors, create("author", object{"bio": strings.Repeat("x", 4000)}))
		create("post", object{"author": authors[len(authors)-1]})
	}
	page := n.call(n.Root, "list_objects", object{"type": "post", "expand": "data.author"})
	testkit.EqualText(t, []any{len(mcpList(page["items"])), len(page["included"].(object)), page["has_more"], page["omitted"]}, []any{3, 3, true, nil})

	book := n.call(n.Root, "get_object", object{"id": create("book", object{"authors": authors}), "expand": "data.authors"})
	testkit.EqualText(t, []any{len(book["included"].(object)), book["omitted"], book["truncated"]}, []any{3, object{"included": 5}, nil})
}
