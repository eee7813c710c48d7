package access_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// A query treats all rows of a plain class alike, so a class that needs a look at each object must not be plain.
func TestOnlyOrdinaryClassesArePlain(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	s := functions.Open(t, solo)
	s.Play(`zoe object.create {"type":"note","data":{}} ordinary=id
		zoe object.create {"type":"note","data":{}} ruled=id
		zoe object.create {"type":"note","data":{}} deleted=id
		una@org object.create {"type":"note","data":{}} foreign=id
		zoe object.delete {"id":"$deleted"}
		root rule.create {"name":"r","rule_type":"access","effect":"deny"} rule=id
		root rule.bind {"id":"$rule","target_type":"object","target_id":"$ruled"}`)

	script.View(func(v *op.View) {
		var a access.Authorizer
		gate := a.Select(v, op.ObjectQuery{Principal: urn.ID(s.Names["zoe"]), Time: v.Time}, "", search.Single, nil).Gate(nil)

		for name, want := range map[string]bool{"ordinary": true, "ruled": false, "deleted": false, "foreign": false} {
			h, _ := objects.Find(v, urn.ID(s.Names[name]))
			if got := gate.Plain(0, a.ClassOf(v, h)); got != want {
				t.Errorf("the class of the %s object is plain: %t, want %t", name, got, want)
			}
		}
	})
}

func TestMaskDoesNotReadAllShares(t *testing.T) {
	t.Parallel()
	engine := &testkit.Walks{Engine: memdb.New()}
	s := functions.Open(t, testkit.Over(t, engine))
	s.Play(`zoe scope.create {"name":"team"} team=id
		zoe scope.add_member {"id":"$team","principal_id":"$pat","role":"viewer"}
		root rule.create {"name":"h","rule_type":"redaction","effect":"deny","conditions":{"redactions":{"pin":{}}}} hide=id
		root rule.bind {"id":"$hide","target_type":"object_type","target_id":"note"}`)

	const share = `zoe scope.create {"name":"other"} other=id
		zoe scope.project {"id":"$other","object_id":"$note"}
	`
	steps := func(shares int) int {
		s.Play(`zoe object.create {"type":"note","data":{"pin":7},"scope_id":"$team"} note=id
			` + strings.Repeat(share, shares))
		before := engine.Steps
		s.Play(`pat object.get {"id":"$note"} -> redacted.*=pin`)

		return engine.Steps - before
	}

	if few, many := steps(80), steps(200); many > few+10 {
		t.Errorf("a get takes %d steps with 80 shares and %d with 200, want about the same", few, many)
	}
}
