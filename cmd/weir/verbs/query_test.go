package verbs_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func newSalesDesk(t *testing.T) *desk {
	s := testkit.New(t)
	d := &desk{t: t, store: s, token: s.Root}

	d.run(`contract set sale --schema {"properties":{"shop":{},"day":{},"total":{}}}`)
	d.run(`object create --type sale --data {"shop":"north","day":"2027-02-01","total":5}`)
	d.run(`object create --type sale --data {"shop":"south","day":"2027-01-05","total":7}`)

	return d
}

func TestQueriesPrintEachFindingOnce(t *testing.T) {
	d := newSalesDesk(t)

	for _, command := range []string{
		"list", "list -o csv", "list --all --limit 1", "count", "count --group-by data.shop", "count --sum data.total",
	} {
		out := d.run("object " + command + " --type sale --filter (data.first!=1)AND(data.second!=1)")
		if strings.Count(out, "data.first") != 1 || strings.Count(out, "data.second") != 1 {
			t.Errorf("object %s printed\n%s\nwant each of two findings once", command, out)
		}
	}
}

func TestCountsPrintAColumnForEachGroupKey(t *testing.T) {
	d := newSalesDesk(t)

	const count = "object count --type sale --group-by month(data.day),data.shop"
	d.expect(count, `2027-01 south 1\n\s*2027-02 north 1`)
	d.expect(count+" --order sum(data.total) --groups 1", `2027-02 north 1 5`)
	d.expect(count+" -o csv", `data.shop.,count\r?\n.*2027-01,south,1\r?\n.*2027-02,north,1`)
}
