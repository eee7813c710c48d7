package transport_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/weir-store/weir/client/weirtest"
)

func TestGetWithRelatedObjectsIsNeverStale(t *testing.T) {
	s := weirtest.Start(t)
	author := string(s.Root.Object("author", `{"name":"Ann"}`))
	post := string(s.Root.Object("post", `{"author":"`+author+`","title":"Raft"}`))
	for _, c := range []struct{ query, method, path, body, after string }{
		{"expand=data.author", "PATCH", "/v1/objects/" + author, `{"name":"Bo"}`, `"name":"Bo"`},
		{"referrers=vote:data.post", "POST", "/v1/objects", `{"type":"vote","data":{"post":"` + post + `"}}`, `"count":1`},
	} {
		get := "/v1/objects/" + post + "?" + c.query
		send(t, s, "GET", get, "")
		send(t, s, c.method, c.path, c.body)
		for _, condition := range []string{`If-None-Match: "v1"`, "If-None-Match: *"} {
			if a := send(t, s, "GET", get, "", condition); a.status != http.StatusOK || a.header.Get("ETag") != "" || !strings.Contains(a.body, c.after) {
				t.Errorf("%s, %s: %d %v %s", c.query, condition, a.status, a.header, a.body)
			}
		}
	}
	if a := send(t, s, "GET", "/v1/objects/"+post+"?fields=data.title", "", `If-None-Match: "v1"`); a.status != http.StatusNotModified {
		t.Errorf("chosen fields: %d %s", a.status, a.body)
	}
}

func TestLinkContinuesAfterAnOffsetAndIncludedObjects(t *testing.T) {
	s := weirtest.Start(t)
	author := s.Root.Object("author", `{"next_cursor":"planted"}`)
	for n := range 3 {
		s.Root.Object("post", fmt.Sprintf(`{"author":%q,"n":%d}`, author, n))
	}
	link := send(t, s, "GET", "/v1/objects?type=post&expand=data.author&offset=1&limit=1", "").header.Get("Link")
	next, _, _ := strings.Cut(strings.TrimPrefix(link, "<"), ">")
	if a := send(t, s, "GET", next, ""); a.status != http.StatusOK || !strings.Contains(a.body, `"n":2`) {
		t.Errorf("%s: %d %s", link, a.status, a.body)
	}
}
