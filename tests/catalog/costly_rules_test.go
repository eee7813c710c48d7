package catalog_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// TestCostlyRedactionRules binds the largest rules to a scope. A command must not keep all others waiting, nor a page grow with the paths.
func TestCostlyRedactionRules(t *testing.T) {
	t.Parallel()
	for level, patches := range map[uint64]int{feature.WorkBudget.Level() - 1: 8, feature.WorkBudget.Level(): 16} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			t.Parallel()
			checkCostlyRedactionRules(t, level, patches)
		})
	}
}

// checkCostlyRedactionRules expects that the masks of a batch of n patches are too costly at a feature level.
func checkCostlyRedactionRules(t *testing.T, level uint64, n int) {
	t.Helper()
	seed, _ := scenarios(t)
	p := play(t, testkit.At(t, level), seed, scenario{})
	p.script(`alice scope.add_member {"id":"$team","principal_id":"zoe","role":"editor"}`)
	for range 200 {
		p.script(`alice object.create {"type":"card","data":{}} card=id
			alice scope.project {"id":"$team","object_id":"$card","level":"write"}`)
	}

	for i := range 20 {
		p.script(`alice rule.create {"name":"r","rule_type":"redaction","effect":"deny","scope_id":"$team","conditions":{"redactions":{` + longPaths(i) + `}}} rule=id
			alice rule.bind {"id":"$rule","target_type":"scope","target_id":"$team"}`)
	}

	patches := slices.Repeat([]op.Item{{Op: "object.patch", Input: op.JSON(p.expand(`{"id":"$card","patch":{"n":1}}`))}}, n)
	_, refused := p.runner("zoe").Run(t.Context(), &op.Call{Op: op.Batch, Items: patches})
	_, err := p.runner("alice").Run(t.Context(), &op.Call{Op: op.Batch, Items: patches})
	if f, ok := fault.Of(refused); !ok || f.Code != fault.LimitExceeded || err != nil {
		t.Fatalf("a batch of the redacted reader: %v; of the owner: %v", refused, err)
	}

	if byBudget := strings.Contains(refused.Error(), "more work"); byBudget != (level >= feature.WorkBudget.Level()) {
		t.Errorf("the batch was refused by the wrong limit: %v", refused)
	}

	t.Log(refused)
	for _, line := range []string{
		`zoe object.count {"search":"word"} -> complete=true`,
		`alice object.count {"search":"word"} -> complete=true`,
		`zoe object.patch {"id":"$card","patch":{"n":2}} -> data.n=2`,
		fmt.Sprintf(`alice object.get {"id":"$card"} -> version=%d`, n+2),
		`zoe object.list {"type":"card"} -> items=4 has_more=true`,
		`zoe object.list {"type":"card","filter":"data.n IS NULL"} -> items=4 has_more=true`,
		`zoe object.versions {"id":"$card"} -> items=4 has_more=true`,
		`zoe object.export {"type":"card"} -> items=4 has_more=true`,
	} {
		p.expect(line)
	}
}

// The large rules of some scopes must neither change what a principal reads through another, nor block its patch.
func TestCostlyRulesOfOtherScopes(t *testing.T) {
	t.Parallel()
	p := seeded(t, `alice object.create {"type":"card","data":{"a":1,"b":2}} card=id`)
	share := func(hidden string, large int) {
		p.script(`alice scope.create {"name":"s"} s=id
			alice scope.project {"id":"$s","object_id":"$card","level":"write"}`)
		for i := range large + 1 {
			p.script(`alice rule.create {"name":"r","rule_type":"redaction","effect":"deny","scope_id":"$s","conditions":{"redactions":{` + hidden + `}}} rule=id
				alice rule.bind {"id":"$rule","target_type":"scope","target_id":"$s"}`)
			hidden = longPaths(i)
		}
	}
	const join = `alice scope.add_member {"id":"$s","principal_id":"zoe","role":"editor"}`
	share(`"a":{},"b":{}`, 0)
	p.script(join)
	share(`"a":{}`, 19)
	p.script(`alice scope.create {"name":"below","parent_id":"$s"} s=id` + "\n" + join)
	for range 3 {
		share(`"a":{},"b":{}`, 18)
	}
	p.expect(`zoe object.get {"id":"$card"} -> data.a=[REDACTED] data.b=2`)
	for range 4 {
		share(`"a":{},"b":{}`, 19)
		p.script(join)
	}
	p.expect(`zoe object.patch {"id":"$card","patch":{"n":1}} -> data.a=[REDACTED] data.n=1`)
}

// longPaths returns the members of the redactions of a large rule.
func longPaths(rule int) string {
	var paths []string
	for i := range 64 {
		paths = append(paths, fmt.Sprintf(`"%02d%0238d":{}`, rule, i))
	}
	return strings.Join(paths, ",")
}
