package verbs_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestLabelsNameObjects(t *testing.T) {
	s := testkit.New(t)
	root := &desk{t: t, store: s, token: s.Root}
	ann := &desk{t: t, store: s, token: s.Token("ann")}

	root.run(`contract set contact --schema {"properties":{"age":{},"first":{},"last":{}}} --label data.first,data.last ` +
		`--renamed {"data.surname":"data.last"}`)
	bea := ann.run(`object create --type contact --data {"title":"Dr","age":3,"first":"Bea","surname":"Lund"} -o name`)
	ann.run(`object patch ` + bea + ` --patch {"age":4}`)
	scope := ann.run("scope create --name Team -o name")
	ann.run("scope project " + scope + " --object-id " + bea)

	ann.expect("object list --type contact", `^ID DATA.FIRST DATA.SURNAME DATA.AGE`)
	ann.expect("scope projections "+scope, `Bea Lund`)
	ann.expect("object diff "+bea, `^version 1 to 2 of "Bea Lund"\n`)

	testkit.Hide(t, s.Admin(), "ann", `{"data.last":{"replacement":"X"}}`)
	ann.expect("scope projections "+scope, `Bea X`)
}
