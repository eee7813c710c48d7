package setting_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

func TestAccessToSettings(t *testing.T) { tenants.Run(t, "testdata/access.txt") }

func TestRollbackRestoresNoSettingInAFullScope(t *testing.T) {
	t.Parallel()
	s := tenants.Open(t, testkit.New(t))
	s.Play(`
		una setting.set {"id":"$org","key":"theme","value":"dark"} theme=id dark=@
		una setting.delete {"id":"$org","key":"theme"}`)

	for i := range setting.MaxActive {
		s.Solo.Call(s.Callers["una"], "setting.set", `{"id":%q,"key":"%d","value":1}`, s.Names["org"], i)
	}

	s.Play(`
		una rollback.create {"target":"$theme","at":"$dark"} -> precondition-failed detail~most
		una setting.delete {"id":"$org","key":"0"}
		una rollback.create {"target":"$theme","at":"$dark"}`)
}

func TestListOfSettingsTakesOnlyItsOwnCursors(t *testing.T) {
	t.Parallel()
	s := withSettings(t)

	in := setting.ListInput{ID: s.scope, Paging: op.Paging{Cursor: "no key"}}
	_ = testkit.Fails(t, fault.InvalidCursor, s.As("alice"), setting.List.Call, in)
}

func TestVerifyFindsDamagedSettings(t *testing.T) {
	t.Parallel()
	s := withSettings(t)
	s.set(s.scope, "theme", "1")
	uncounted := s.create("alice", "")

	const active = setting.Active
	s.Look(func(v state.View) {
		for name, row := range map[string]*setting.Setting{
			"an active one without a value": {ScopeID: s.scope, Key: "a", Status: active},
			"a flag with a number":          {ScopeID: s.scope, Key: "flag.a", Status: active, Value: op.Value("1")},
			"one in a scope without counts": {ScopeID: uncounted, Key: "a", Status: active, Value: op.Value("1")},
		} {
			if _, problem := setting.Verify(v, row); problem == "" {
				t.Errorf("%s: got no problem, want one", name)
			}
		}
	})
}
