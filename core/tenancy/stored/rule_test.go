package stored_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/testkit"
)

const twoNotes = `{"object_type":"note","quota":{"max_count":2}}`

// bind creates a quota rule and binds it. A rule for a scope has its home there.
func (w *world) bind(as op.Runner, conditions, targetType, target string) (rule string) {
	w.t.Helper()
	in := w.input(`{"name":"limit","rule_type":"quota","effect":"deny","conditions":%s}`, conditions)
	if targetType == "scope" {
		in["scope_id"] = target
	}
	rule = testkit.Call(w.t, as, op.Call{Op: "rule.create"}, in)["id"].(string)
	w.Call(as, "rule.bind", `{"id":%q,"target_type":%q,"target_id":%q}`, rule, targetType, target)
	return rule
}

func (w *world) warnings(check string) []any {
	return w.Call(w.Admin(), "compliance.run", `{"checks":%q}`, check)["items"].([]any)[0].(storedDoc)["warnings"].([]any)
}

func TestRuleLimitsWhatEachPrincipalHasCreated(t *testing.T) {
	t.Parallel()
	for targetType, target := range map[string]string{"object_type": "note", "principal": orgstore.AnnID} {
		w := newWorld(t, testkit.New(t))
		earlier := w.CreateNote(w.Ann)
		rule := w.bind(w.Admin(), twoNotes, targetType, target)
		first, given := w.CreateNote(w.Private), w.CreateNote(w.Ann)
		w.Call(w.Ann, "object.transfer", `{"id":%q,"owner_id":%q}`, given, orgstore.BobID)
		w.Call(w.Ann, "object.delete", `{"id":%q}`, earlier)
		const full = "objects 2 2"
		w.exceeds(full, w.Ann, "object.create", orgstore.Note)
		agent := w.As(w.Call(w.Private, "agent.create", `{"name":"assistant"}`)["token"].(string))
		w.exceeds(full, agent, "object.create", orgstore.Note)
		w.Call(w.Ann, "object.create", `{"type":"task","data":{}}`)
		w.CreateNote(w.Bob)
		w.CreateNote(w.Bob)

		w.Call(w.Private, "object.delete", `{"id":%q}`, first)
		environment := w.NewID(w.Ann, "environment.create", `{"name":"try"}`)
		w.Call(w.Ann, "object.create", `{"type":"note","data":{},"environment_id":%q}`, environment)
		w.exceeds(full, w.Private, "object.restore", `{"id":%q}`, first)
		w.Call(w.Ann, "environment.discard", `{"id":%q}`, environment)
		testkit.EqualText(t, statuses(w.Call(w.Ann, "object.import", `{"items":[%s,%[1]s]}`, orgstore.Note)), "[created quota-exceeded]")

		for _, name := range []string{"rule.unbind", "rule.bind"} {
			w.Call(w.Admin(), name, `{"id":%q,"target_type":%q,"target_id":%q}`, rule, targetType, target)
		}
		w.Call(w.Private, "object.restore", `{"id":%q}`, first)
		w.exceeds("objects 2 0", w.Ann, "object.create_many", `{"items":[%s,%[1]s,%[1]s]}`, orgstore.Note)
		testkit.EqualText(t, w.warnings("rule_words"), "[]")
		w.Call(w.Admin(), "rule.archive", `{"id":%q}`, rule)
		w.Call(w.Ann, "object.create_many", `{"items":[%s,%[1]s,%[1]s]}`, orgstore.Note)
	}
}

func TestRuleLimitsTheSharesOfAScope(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.New(t))
	scope := w.NewID(w.Private, "scope.create", `{"name":"Team"}`)
	w.bind(w.Private, `{"object_type":"note","quota":{"max_count":3}}`, "scope", scope)
	w.bind(w.Private, twoNotes, "scope", scope)
	out := w.Call(w.Private, "object.import", `{"scope_id":%q,"items":[%s,{"type":"task","data":{}},%[2]s,%[2]s]}`, scope, orgstore.Note)
	testkit.EqualText(t, statuses(out), "[created created created quota-exceeded]")
	shared, other := out["items"].([]any)[0].(storedDoc)["id"], w.CreateNote(w.Private)
	w.exceeds("objects 2 2", w.Private, "scope.project", `{"id":%q,"object_id":%q}`, scope, other)
	w.Call(w.Private, "object.delete", `{"id":%q}`, shared)
	w.Call(w.Private, "scope.project", `{"id":%q,"object_id":%q}`, scope, other)
	w.exceeds("objects 2 2", w.Private, "object.restore", `{"id":%q}`, shared)
	w.Call(w.Private, "scope.unproject", `{"id":%q,"object_id":%q}`, scope, shared)
	w.Call(w.Private, "object.restore", `{"id":%q}`, shared)

	// A share in an archived scope cannot be ended.
	w.bind(w.Private, `{"object_type":"note","quota":{"max_count":0}}`, "scope", scope)
	w.Call(w.Private, "scope.archive", `{"id":%q}`, scope)
	w.Call(w.Private, "object.delete", `{"id":%q}`, other)
	w.Call(w.Private, "object.restore", `{"id":%q}`, other)
}

// Neither a stranger's scope nor their transfers use up the quota of a user.
func TestStrangerCannotUseUpAQuota(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.New(t))
	const victimID = "usr_01890a5d0c1e7000a0000000000000a3"
	victim := w.User(victimID)
	w.bind(w.Admin(), `{"object_type":"note","quota":{"max_count":100}}`, "object_type", "note")
	scope := w.NewID(w.Private, "scope.create", `{"name":"Trap"}`)
	w.Call(w.Private, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, scope, victimID)
	w.bind(w.Private, `{"object_type":"note","quota":{"max_count":1}}`, "scope", scope)
	for range 100 {
		w.Call(w.Private, "object.transfer", `{"id":%q,"owner_id":%q}`, w.CreateNote(w.Private), victimID)
	}
	w.exceeds("objects 100 100", w.Private, "object.create", orgstore.Note)
	for range 3 {
		w.CreateNote(victim)
	}
}

func TestRulesWithoutEffect(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 10))
	const none = `{"object_type":"note","quota":{"max_count":0}}`
	earlier := w.bind(w.Admin(), none, "object_type", "note")
	w.Call(w.Admin(), "cluster.raise_level", `{"level":11}`)
	others := []string{
		`{}`, `{"quota":{"max_count":0}}`, `{"object_type":["note"],"quota":{"max_count":0}}`, `{"object_type":"note","quota":{"max_count":"0"}}`,
		`{"object_type":"note","quota":{"max_count":-1}}`, `{"object_type":"note","quota":{"max_count":0,"state":"active"}}`,
		`{"object_type":"note","quota":{"max_count":0},"action":"create"}`, `{"object_type":"task","quota":{"max_count":0}}`,
	}
	for _, conditions := range others {
		w.bind(w.Admin(), conditions, "object_type", "note")
	}
	w.bind(w.Ann, `{"object_type":"note","quota":{"max_count":10001}}`, "scope", w.Org)
	w.CreateNote(w.Ann)
	testkit.EqualText(t, len(w.warnings("rule_words")), len(others)+2)

	before := w.Engine.Published()
	w.Call(w.Admin(), "rule.update", `{"id":%q,"conditions":%s}`, earlier, none)
	w.exceeds("objects 0 0", w.Ann, "object.create", orgstore.Note)
	w.Undo(w.Admin(), "rule", earlier, before)
	w.CreateNote(w.Ann)
}
