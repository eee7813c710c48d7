//go:build e2e

package acceptance_test

import (
	"slices"
	"strings"
	"testing"
)

// publicBlog returns a host with a scope for anyone, and an article in it that has the files of the examples.
func publicBlog(t *testing.T) (owner person, scope, article string) {
	t.Helper()
	owner = user(t, "blogger")
	root().must(t, "POST", "/v1/principals/"+owner.id+"/permissions", object{"permission": "org.host"})
	scope, article = owner.scope(t, ""), owner.note(t, object{"title": "hello"})
	owner.must(t, "PATCH", "/v1/scopes/"+scope, object{"public": object{"read": "anyone"}})
	owner.must(t, "POST", "/v1/scopes/"+scope+"/projections", object{"object_id": article})
	for _, key := range []string{"hello.txt", "notes/hello.txt"} {
		owner.must(t, "PUT", "/v1/objects/"+article+"/files/"+key, "hello", "Content-Type", "text/plain")
	}
	return owner, scope, article
}

func TestPublicAccessEndsOnThreeNodes(t *testing.T) {
	shareCluster(t)
	stranger := user(t, "stranger")
	for range 5 {
		owner, scope, article := publicBlog(t)
		paths := []string{
			"/v1/objects/" + article, "/v1/objects/" + article + "/files", "/v1/objects/" + article + "/files/hello.txt",
			"/v1/objects?scope_id=" + scope, "/v1/objects?search=hello&scope_id=" + scope,
		}
		everywhere := func(check func(visitors, strangers answer)) {
			for _, path := range paths {
				for node := range 3 {
					check(person{}.at(t, node, "GET", path, nil), stranger.at(t, node, "GET", path, nil))
				}
			}
		}
		for range 3 { // fills the caches
			everywhere(func(visitors, strangers answer) {
				for _, a := range []answer{visitors, strangers} {
					if a.status != 200 || !strings.Contains(string(a.body), "hello") || a.header.Get("Cache-Control") != "no-store" {
						t.Errorf("%v with the headers %v", a, a.header)
					}
				}
			})
		}
		owner.must(t, "PATCH", "/v1/scopes/"+scope, object{"public": nil})
		everywhere(func(visitors, strangers answer) {
			visitors.is(t, 401, "unauthenticated")
			if strings.Contains(string(strangers.body), "hello") {
				t.Errorf("the public access has ended: %v", strangers)
			}
		})
	}
}

// TestVisitorsOnAllRoutes calls every route without a credential, about a public scope and its object.
func TestVisitorsOnAllRoutes(t *testing.T) {
	shareCluster(t)
	_, scope, article := publicBlog(t)
	things := map[string]string{"scp": scope, "obj": article, "alice": "alice", "bob": "bob"}
	public := []string{"access.check", "file.get", "file.list", "object.get"} // the examples of lists name no scope
	for _, r := range routes(t) {
		if !r.private() {
			continue
		}
		path, body := r.about(t, func(kind string) string { return things[kind] })
		a := person{}.ask(t, r.method, path, body, append(header{"Content-Type", r.media}, uploadHeaders(article)...)...)
		if name, _ := r.Extensions["x-operation"].(string); slices.Contains(public, name) {
			a.is(t, 200, "")
		} else {
			a.is(t, 401, "unauthenticated")
		}
	}

	visitor := person{}
	if a := visitor.ask(t, "GET", "/v1/objects/"+article+"/files/hello.txt", nil); a.header.Get("Cross-Origin-Resource-Policy") != "cross-origin" {
		t.Errorf("other sites cannot embed the file: %v", a.header)
	}
	visitor.ask(t, "GET", "/v1/objects/count?scope_id="+scope, nil).is(t, 200, "")
	visitor.ask(t, "GET", "/v1/objects?colour=red&scope_id="+scope, nil).is(t, 400, "malformed-request")
	visitor.ask(t, "GET", "/v1/objects?colour=red&scope_id="+root().scope(t, ""), nil).is(t, 401, "unauthenticated")
	for _, wrong := range []header{{"Authorization", "Bearer wrong"}, {"Authorization", "Basic YTpi"}, {"X-Api-Key", " "}, {"Cookie", "__Host-weir-refresh=old"}} {
		if a := visitor.ask(t, "GET", "/v1/objects/"+article, nil, wrong...); a.status != 401 {
			t.Errorf("with %v: %v", wrong, a)
		}
	}
}
