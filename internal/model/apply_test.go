package model_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/testkit"
)

func (w *world) ruleID(key string) any {
	w.t.Helper()

	return w.do("rule.list", `{"model_key":%q}`, key)["items"].([]any)[0].(map[string]any)["id"]
}

func TestSecondApplyWritesNothing(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.as("ann").apply(crm, plain)

	// A user's scope with the same display name is not the model's.
	w.Principal("eve").Scope("staff")

	ben := w.as("ben")
	ben.admin = watched{ben.admin, func(call *op.Call) error { return fmt.Errorf("it has called %s", call.Op) }}
	ben.expectChanges(crm, prune)
	ben.apply(crm, prune)
}

func TestAnotherAdministratorChangesTheModel(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.as("ann").apply(crm, plain)
	w.do("principal.suspend", `{"id":"ann"}`)

	next := edited(t, crm, "staff: {}", "staff: {name: Team}", "anyone", "users",
		"roles:", "rules:\n  keep: {scopes: [staff], action: delete, unless_member_of: catalog}\nroles:")
	ben := w.as("ben")
	ben.apply(next, plain)
	ben.expectChanges(next, prune)
}

func TestOnlyAdministratorsReadAModel(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	user := w.Principal("eve")

	_, err := load(t, crm).Diff(t.Context(), user, plain)
	testkit.ExpectCode(t, "diff", err, fault.PermissionDenied)

	_, err = model.Pull(t.Context(), user, "")
	testkit.ExpectCode(t, "pull", err, fault.PermissionDenied)
}

func TestDiffMarksWiderAccess(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(crm, plain)

	const hide = "      hide-phone: {redactions: {data.phone: {}}}\n"
	const renamed = "renamed: {data.phone: data.mobile}\n    defaults: true"

	for _, c := range []struct{ edits, want []string }{
		{[]string{"anyone", "users"}, []string{"update scope catalog"}},
		{[]string{"anyone", "{read: users, share: users}"}, []string{"update scope catalog widens"}},
		{[]string{"staff: {}", "staff: {public: users}"}, []string{"update scope staff widens"}},
		{[]string{"[user.read]", "[]"}, []string{"update role desk"}},
		{[]string{"[user.read]", "[user.write]"}, []string{"update role desk widens"}},
		{[]string{"require_contracts: true", "require_contracts: false"}, []string{"update cluster widens"}},
		{[]string{"require_contracts: true", "require_org: true"}, []string{"update cluster"}},
		{[]string{"require_contracts: true", "max_orgs_per_user: 99"}, []string{"update cluster widens"}},
		{[]string{"require_contracts: true", "max_orgs_per_user: 1"}, []string{"update cluster"}},
		{[]string{"defaults: true", "mode: warn"}, []string{"update contract contact widens"}},
		{[]string{"on_delete: restrict", "on_delete: keep"}, []string{"update contract contact widens"}},
		{[]string{"per: organization", "per: cluster"}, []string{"update unique contact/email"}},
		{[]string{"per: organization", "per: creator"}, []string{"update unique contact/email widens"}},
		{[]string{hide, ""}, []string{"remove rule contact/hide-phone widens"}},
		{[]string{"data.phone: {}", "data.phone: {strategy: omit}"}, []string{"update rule contact/hide-phone"}},
		{[]string{"data.phone: {}", "data.phone: {}, data.email: {}"}, []string{"update rule contact/hide-phone"}},
		{[]string{"data.phone: {}", "data.phone: {strategy: mask}"}, []string{"update rule contact/hide-phone widens"}},
		{[]string{"{redactions", "{role: viewer, redactions"}, []string{"update rule contact/hide-phone widens"}},
		{[]string{", unless_member_of: staff", ""}, []string{"update rule contact/staff-set-the-plan"}},
		{[]string{"of: staff", "of: catalog"}, []string{"update rule contact/staff-set-the-plan widens"}},
		{
			[]string{" phone: {", " mobile: {", "data.phone", "data.mobile"},
			[]string{"update contract contact", "update rule contact/hide-phone widens"},
		},
		{
			[]string{" phone: {", " mobile: {", "data.phone", "data.mobile", "defaults: true", renamed},
			[]string{"update contract contact", "update rule contact/hide-phone"},
		},
	} {
		w.expectChanges(edited(t, crm, c.edits...), plain, c.want...)
	}

	withEntry := edited(t, crm, "defaults: true", renamed, " phone: {", " mobile: {}\n        phone: {")
	w.apply(withEntry, plain)
	without := edited(t, withEntry, renamed, "defaults: true")
	w.apply(without, plain)
	w.expectChanges(without, plain, "remove contract contact widens")
	w.apply(without, prune)
	w.expectChanges(without, plain)
}

func TestChangesByHandAreDrift(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(crm, plain)

	w.do("rule.update", `{"id":%q,"conditions":{"redactions":{"data.email":{}}}}`, w.ruleID("crm/contact/hide-phone"))
	w.do("rule.unbind", `{"id":%q,"target_type":"object_type","target_id":"contact"}`,
		w.ruleID("crm/contact/staff-set-the-plan"))
	w.do("unique.delete", `{"type":"contact","name":"email"}`)
	w.do("contract.archive", `{"type":"company"}`)
	w.do("role.archive", `{"name":"desk"}`)

	const rule = `{"name":"own","rule_type":"access","effect":"deny","conditions":{"action":"purge"},` +
		`"targets":[{"target_type":"object_type","target_id":%q}]}`
	w.do("rule.create", rule, "contact")
	w.do("rule.create", rule, "invoice")

	w.expectChanges(crm, prune, "create contract company", "create unique contact/email",
		"update rule contact/hide-phone widens", "update rule contact/staff-set-the-plan", "create role desk widens",
		"drift rule own")
	w.apply(crm, prune)
	w.expectChanges(crm, prune, "drift rule own")

	w.do("rule.archive", `{"id":%q}`, w.ruleID("crm/contact/hide-phone"))
	w.apply(crm, plain)
	w.expectChanges(crm, prune, "drift rule own")
}

func TestPruneRemovesOnlyRecordsOfTheApp(t *testing.T) {
	t.Parallel()

	const shop = "app: shop\nroles: {clerk: {permissions: []}}\ntypes:\n" +
		"  order: {schema: {}, unique: {n: {paths: [data.n], per: cluster}}, rules: {keep: {action: delete}}}\n"

	w := newWorld(t)
	w.apply(crm, plain)
	w.apply(shop, plain)
	contact := w.Root.Object("contact", `{"phone":"1"}`)

	removals := []string{
		"remove contract company widens", "remove contract contact widens", "remove unique contact/email widens",
		"remove rule contact/hide-phone widens", "remove rule contact/staff-set-the-plan widens", "remove role desk",
	}
	w.apply("app: crm", plain)
	w.expectChanges("app: crm", plain, removals...)

	w.apply("app: crm", prune)
	testkit.Contains(t, w.expectChanges("app: crm", prune).Findings.Error(), "lacks the scope staff")
	w.expectChanges(shop, prune)
	w.CanRead(contact, w.Root)

	staff := w.Scope("crm/staff")
	w.apply(crm, plain)
	w.expectChanges(crm, prune)
	if got := w.Scope("crm/staff"); got != staff {
		t.Errorf("the staff have the scope %s after a second setup, want %s", got, staff)
	}

	err := w.tryApply("app: crm\ntypes: {order: {schema: {type: object}}}", prune)
	testkit.Contains(t, fmt.Sprint(err), "line 2", "belongs to the application shop")
}

func TestMisfits(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(crm, plain)
	w.Principal("eve").Object("contact", `{"phone":"1"}`)
	w.Principal("joe").Object("contact", `{"email":"a"}`)

	strict := edited(t, crm, "      properties:\n", "      required: [email]\n      properties:\n", "Welcome", "Hello")
	changes := []string{"update contract contact", "update mail_template verify"}
	testkit.Contains(t, fmt.Sprint(w.tryApply(strict, plain)), "1 of 2 stored objects", "--allow-misfits")
	w.expectChanges(strict, plain, changes...)

	ann := w.as("ann")
	testkit.Contains(t, fmt.Sprint(ann.tryApply(strict, plain)), "could not check", "data.read")
	if m := ann.expectChanges(strict, plain, changes...).Changes[0].Misfits; m.Checked {
		t.Errorf("an administrator without data.read got the misfits %+v", m)
	}

	warning := edited(t, strict, "defaults: true", "defaults: true\n    mode: warn")
	w.apply(warning, plain)
	testkit.Contains(t, fmt.Sprint(w.tryApply(strict, plain)), "1 of 2 stored objects")

	w.apply(strict, model.Options{AllowMisfits: true})
	w.expectChanges(strict, plain)
}

func TestApplyHasOneRequestAndCanBeUndone(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	apply := func(text, request string) {
		if err := w.diff(text, prune).Apply(t.Context(), model.Run{Runner: w.admin, RequestID: request}); err != nil {
			t.Fatalf("apply %s: %v", request, err)
		}
	}

	apply(crm, "first-apply")
	apply(edited(t, crm, "hide-phone: {", "hide-phone: {description: New, ", "staff-set-the-plan", "plan",
		"staff: {}", "staff: {public: users}", "Welcome", "Hello", "  desk: {permissions: [user.read]}", "",
		"    defaults: true\n", ""), "second-apply")
	w.do("rollback.create", `{"request_id":"second-apply"}`)
	w.expectChanges(crm, prune)

	w = newWorld(t)
	apply(crm, "first-apply")
	w.do("rollback.create", `{"request_id":"first-apply"}`)
	if text, _ := w.pull("crm"); text != "app: crm\n" {
		t.Errorf("after the undo of the first apply, pull returned\n%s", text)
	}

	apply(crm, "third-apply")
	w.expectChanges(crm, prune)
}

func TestCollidingAppliesDoubleNothing(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	late := w.as("ann").diff(crm, plain)
	w.apply(crm, plain)

	err := late.Apply(t.Context(), model.Run{Runner: w.admin})
	testkit.ExpectCode(t, "the later apply", err, fault.AlreadyExists)
	w.expectChanges(crm, prune)

	late = w.diff(edited(t, crm, "data.phone: {}", "data.email: {}"), plain)
	w.apply(edited(t, crm, "data.phone: {}", "data.plan: {}"), plain)
	err = late.Apply(t.Context(), model.Run{Runner: w.admin})
	testkit.ExpectCode(t, "an apply of an outdated diff", err, fault.VersionConflict)
}

func TestManyRules(t *testing.T) {
	t.Parallel()

	var text strings.Builder
	text.WriteString("app: big\ntypes:\n")
	for i := range 60 {
		fmt.Fprintf(&text, "  t%d: {schema: {}, rules: {a: {action: delete}, b: {action: purge}}}\n", i)
	}

	w := newWorld(t)
	w.apply(text.String(), plain)

	described := strings.ReplaceAll(text.String(), "{a: {", "{a: {description: New, ")
	w.apply(described, plain)
	w.expectChanges(described, prune)
}

func TestPullAndAdoptAModelThatWasMadeByHand(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	staff := w.Root.Scope("The Staff")
	strangers := w.Principal("eve").Scope("Staff")
	w.do("contract.set", `{"type":"idea","schema":{"properties":{"title":{},"status":{}}},"edition":1}`)
	w.do("unique.create", `{"type":"vote","name":"once","paths":["data.idea"],"per":"creator"}`)

	const rule = `{"name":%q,"rule_type":"access","effect":"deny","conditions":%s,"targets":[%s]}`
	const idea = `{"target_type":"object_type","target_id":"idea"}`
	protected := fmt.Sprintf(`{"paths":["status"],"unless_member_of":%q}`, staff)
	status := w.do("rule.create", rule, "Only staff", protected, idea)
	both := w.do("rule.create", rule, "No purge", `{"action":"purge"}`,
		idea+`,{"target_type":"object_type","target_id":"vote"}`)
	ofEve := w.do("rule.create", rule, "Eve", `{"action":"delete"}`, `{"target_type":"principal","target_id":"eve"}`)

	text, findings := w.pull("board")
	testkit.Contains(t, text, "unless_member_of: the-staff", "once:", "edition: 1", "types: [idea, vote]")
	testkit.Contains(t, findings.Error(), `lacks the rule "Eve"`, "--adopt "+string(staff))
	if strings.Contains(text, "scp_") || strings.Contains(text, "rul_") {
		t.Errorf("the file contains an ID:\n%s", text)
	}

	other := newWorld(t)
	other.apply(text, plain)
	if copied, _ := other.pull(""); copied != text {
		t.Errorf("a copy of the model is\n%s\nwant\n%s", copied, text)
	}

	named := []string{"staff=" + string(staff), status["id"].(string), both["id"].(string)}
	for _, refused := range []string{string(strangers), ofEve["id"].(string), "Staff"} {
		if model.Adopt(t.Context(), w.admin, "board", append(slices.Clone(named), refused)) == nil {
			t.Errorf("Adopt has accepted %s", refused)
		}
	}

	if got, _ := w.pull("board"); got != text {
		t.Errorf("a refused Adopt has changed the model to\n%s", got)
	}

	if err := model.Adopt(t.Context(), w.admin, "board", named); err != nil {
		t.Fatalf("adopt: %v", err)
	}

	text, _ = w.pull("")
	w.expectChanges(text, prune)
	if got := w.Scope("board/staff"); got != staff {
		t.Errorf("the key board/staff is on %s, want %s", got, staff)
	}
}

func TestFirstApplyClaimsEqualRecords(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.do("contract.set", `{"type":"note","schema":{}}`)
	w.do("role.create", `{"name":"desk","permissions":[]}`)

	const text = "app: crm\ntypes: {note: {}}\nroles: {desk: {permissions: []}}\n"
	if plan := w.diff(text, plain); plan.Differs || !plan.Writes() {
		t.Errorf("the diff has differs %t and writes %t, want only writes", plan.Differs, plan.Writes())
	}

	w.apply(text, plain)
	w.expectChanges(text, prune)
	testkit.Contains(t, fmt.Sprint(w.tryApply(edited(t, text, "crm", "crn"), plain)), "contract note", "role desk")

	_, findings := w.pull("crn")
	testkit.Contains(t, findings.Error(), "write crm")
}
