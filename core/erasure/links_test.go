package erasure_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestErasureEndsOnlyTheLinksOfItsSubject(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do(w.Admin(), "cluster.configure", `{"trust_all_users":true}`)
	ann, asAnn := w.user()
	sam, asSam := w.user()
	team := w.id(asAnn, "scope.create", `{"name":"team"}`)
	w.do(asAnn, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, team, sam)

	links := map[[2]string]*op.Call{} // by owner and issuer
	users := map[string]op.Runner{ann: asAnn, sam: asSam}
	for owner, asOwner := range users {
		note := w.id(asOwner, "object.create", `{"type":"note","data":{}}`)
		testkit.Call(t, asOwner, op.Call{Op: "file.put", Body: strings.NewReader("text"), BodySize: 4}, `{"id":%q,"key":"a"}`, note)
		w.do(asOwner, "scope.project", `{"id":%q,"object_id":%q,"level":"read"}`, team, note)
		for issuer, asIssuer := range users {
			_, token, _ := strings.Cut(w.Call(asIssuer, "file.link", `{"id":%q,"key":"a"}`, note)["url"].(string), "?link=")
			links[[2]string{owner, issuer}] = &op.Call{Op: "file.get", Link: token, Input: fmt.Appendf(nil, `{"id":%q,"key":"a"}`, note)}
		}
	}
	w.erase(sam)
	for pair, call := range links {
		reply, err := w.Run(t.Context(), call)
		if err == nil {
			w.check(reply.Stream.Close())
		}
		if works := pair == [2]string{ann, ann}; works != (err == nil) {
			t.Errorf("the link to a file of %s by %s: %v", pair[0], pair[1], err)
		}
	}
}
