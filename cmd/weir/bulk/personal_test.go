package bulk_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestImportIntoTheScopeOfAnOrganization(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.token = w.Token(testkit.OrgOwner)
	acme := w.Call(w.ann, "org.create", `{"name":"Acme"}`)["org"].(map[string]any)["id"].(string)
	inAcme := &user{w: w, token: w.ann.token}
	inAcme.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		call.Trace.OrgID = urn.ID(acme)
		return run()
	}
	w.Call(inAcme, "contract.set", `{"type":"item","schema":{"properties":{"code":{"type":"string"}}}}`)

	out := w.ann.importText(0, "note", "n\n1\n2\n3", "--scope-id", acme)
	if got := strings.Count(out, "org.adopt"); got != 1 {
		t.Errorf("an import of personal objects printed the finding %d times, want once:\n%s", got, out)
	}

	// The scope now selects the organization, so its contract decides the kind of the column.
	w.Call(w.ann, "org.update", `{"id":%q,"personal_objects":false}`, acme)
	w.ann.importText(0, "item", "code\n7", "--scope-id", acme)
	equal(t, w.ann.data("item"), `{"code":"7"}`)
}
