package catalog_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/gateway"
)

// mergeStore returns a store in which items have the key n, and otto is a member of una's organization.
func mergeStore(t *testing.T) *workStore {
	t.Helper()
	w, _ := seededWork(t)
	w.do(`una org.create {"name":"Acme"} org=org.id`)
	w.do(`host org.add_member {"id":"$org","usr_id":"$otto","role":"member"}`)
	w.do(`root unique.create {"type":"item","name":"n","paths":["data.n"],"per":"cluster"}`)
	w.buildConstraints()
	return w
}

// shareWithOtto shares objects of una into new scopes in which otto is an editor, and returns the first scope.
func (w *workStore) shareWithOtto(objects []string, scopes int) string {
	ids := w.repeat(scopes, `una scope.create {"name":"project #","parent_id":"$org"}`)
	for _, scope := range ids {
		w.do(`una scope.add_member {"id":%q,"principal_id":"$otto","role":"editor"}`, scope)
		for _, id := range objects {
			w.do(`una scope.project {"id":%q,"object_id":%q,"level":"write"}`, scope, id)
		}
	}
	return ids[0]
}

// hideInOrg binds a redaction rule to the organization.
func (w *workStore) hideInOrg(redactions string) {
	bindRules(w, "una", "$org", 1, `"rule_type":"redaction","effect":"deny","conditions":{"redactions":{`+redactions+`}}`)
}

// mergeFits checks that all items of an import by otto get a status, and that 500 such items would fit into the budget.
func (w *workStore) mergeFits(scope string, items int, data, status string) {
	w.t.Helper()
	log := &workLog{Solo: w.Solo, operation: "object.import"}
	w.Configure(func(c *gateway.Config) { c.Log = log })
	out := w.do(`otto object.import {"key":"n","scope_id":%q,"items":%s}`, scope, numberedList(items, `{"type":"item","data":`+data+`}`))
	percent := 100 * log.work * 500 / int64(items) / state.Budget
	w.t.Logf("500 items need %d%% of the budget; %d took %s", percent, items, log.took)
	if got := strings.Count(string(out), `"`+status+`"`); got != items || percent > 200 {
		w.t.Errorf("%d of %d items are %s, and 500 need %d%% of the budget", got, items, status, percent)
	}
}

// The numbers of scopes are those in docs/reference/operating/tenant-limits.md. A redaction rule of any tenant adds a decision for each object.
func TestAMergeIntoWidelySharedObjectsFits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ scopes, hidden int }{{80, 0}, {40, 10}} {
		t.Run(fmt.Sprintf("%d scopes and %d hidden paths", c.scopes, c.hidden), func(t *testing.T) {
			t.Parallel()
			w := mergeStore(t)
			w.do(`stranger scope.create {"name":"private"} private=id`)
			bindRules(w, "stranger", "$private", 1, `"rule_type":"redaction","effect":"deny","conditions":{"redactions":{"iban":{}}}`)
			if c.hidden > 0 {
				w.hideInOrg(strings.Trim(numberedList(c.hidden, `"secret#":{}`), "[]"))
			}
			const objects = 25
			scope := w.shareWithOtto(w.repeat(objects, `una@org object.create {"type":"item","data":{"n":#}}`), c.scopes)
			w.mergeFits(scope, objects, `{"n":#,"new":true}`, "updated")
		})
	}
}

func TestAnUnchangedMergeIntoTheLargestObjectsFits(t *testing.T) {
	t.Parallel()
	w := mergeStore(t)
	scope := w.shareWithOtto(w.repeat(1, `una@org object.create {"type":"item","data":{"n":0,%s}`, largestData[1:]), 1)
	w.mergeFits(scope, 50, `{"n":0,"fax":null}`, "unchanged")
	w.hideInOrg(`"list[*]":{}`)
	w.mergeFits(scope, 50, `{"n":0}`, "unchanged")
}

// The result of an item depends only on the content that the caller sees, whether or not the comparison needs the mask.
func TestAMergeComparesWithRedactedContent(t *testing.T) {
	t.Parallel()
	for _, sealed := range []bool{false, true} {
		w := mergeStore(t)
		if sealed {
			w.Seal()
		}
		scope := w.shareWithOtto([]string{
			w.repeat(1, `una@org object.create {"type":"item","data":{"n":0,"fax":null,"pin":1,"bank":{"iban":"FR76","name":"BNP"}}}`)[0],
			w.repeat(1, `una@org object.create {"type":"item","data":{"n":1,"fax":null}}`)[0],
		}, 1)
		w.hideInOrg(`"pin":{"strategy":"omit"},"bank.iban":{}`)
		for _, c := range []struct{ data, want string }{
			{`{"n":0,"bank":{"name":"BNP"}}`, "unchanged"},
			{`{"n":0,"bank":{"iban":"[REDACTED]"}}`, "unchanged"},
			{`{"n":0,"fax":null,"bank":{"iban":"[REDACTED]","name":"BNP"}}`, "unchanged"},
			{`{"n":1,"fax":null}`, "unchanged"},
			{`{"n":0,"pin":null}`, "unchanged"},
			{`{"n":1,"pin":null}`, "unchanged"},
			{`{"n":0,"pin":1}`, "permission-denied"},
			{`{"n":0,"pin":2}`, "permission-denied"},
			{`{"n":0,"bank":{"iban":"FR76"}}`, "permission-denied"},
			{`{"n":0,"bank":{"iban":"FR76","name":"BNP"}}`, "permission-denied"},
			{`{"n":0,"fax":null}`, "updated"},
			{`{"n":0,"bank":{"name":"LCL"}}`, "updated"},
		} {
			t.Logf("sealed %v: %s", sealed, c.data)
			w.imports("otto", fmt.Sprintf(`{"key":"n","scope_id":%q,"dry_run":true,"items":[{"type":"item","data":%s}]}`, scope, c.data), c.want)
		}
	}
}
