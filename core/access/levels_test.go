package access_test

import (
	"testing"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// playAt plays a script with the user zoe at a feature level. Replicas must decide the entries of earlier levels as
// they did then.
func playAt(t *testing.T, level uint64, script string) {
	t.Helper()
	t.Parallel()

	s := story.Unseeded(t, testkit.At(t, level))
	s.Names["zoe"] = string(uma)
	s.Callers["zoe"] = s.Solo.User(urn.ID(s.Names["zoe"]))
	functions.AddTo(s)
	s.Play(script)
}

func TestAdministratorRestoresNothingBelowLevel7(t *testing.T) {
	playAt(t, 6, `zoe object.create {"type":"note","data":{}} note=id
		zoe object.delete {"id":"$note"}
		root principal.archive {"id":"$zoe"}
		root object.restore {"id":"$note"} -> not-found
		root cluster.raise_level {"level":7}
		root object.restore {"id":"$note"}`)
}

func TestRulesIgnoreEffectsAtEarlierLevels(t *testing.T) {
	playAt(t, 10, `zoe object.create {"type":"note","data":{}} note=id first=@
		zoe object.update {"id":"$note","data":{"n":1}}
		root rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"update"}} rule=id
		root rule.bind {"id":"$rule","target_type":"object_type","target_id":"note"}
		zoe object.update {"id":"$note","data":{}} -> permission-denied
		view effect_denied {"as":"$zoe","object":"$note"} -> =false
		zoe rollback.create {"target":"$note","at":"$first"}`)
}

func TestSharesOutlastTheRightsOfTheirOwnerBeforeOffers(t *testing.T) {
	playAt(t, 10, `zoe scope.create {"name":"team"} team=id
		zoe object.create {"type":"note","data":{}} note=id
		zoe scope.project {"id":"$team","object_id":"$note"}
		root principal.suspend {"id":"$zoe"}
		view cannot_share {"object":"$note","scope":"$team"} -> =false
		root cluster.raise_level {"level":11}
		view cannot_share {"object":"$note","scope":"$team"} -> =true`)
}
