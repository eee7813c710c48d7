package blackbox_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/inspect"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestRulesOnData(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/ondata.txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		s := story.New(t, solo)
		inspect.Functions{}.AddTo(s)
		s.Names["personal"] = string(op.Personal)

		return s
	})
}

func TestRulesOnDataNeedTheirLevel(t *testing.T) {
	t.Parallel()

	const rule = `root rule.create {"name":"r","rule_type":"access","effect":"deny",`
	story.New(t, testkit.At(t, 12)).Play(
		rule + `"conditions":{"action":"update","when":"data.a = 1"}} -> validation-failed detail~13` + "\n" +
			rule + `"message":"no"} -> feature-level`)
}
