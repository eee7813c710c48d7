// Package blackbox_test tests the operations of core/rules. That folder has tests inside its package, so Go
// would compile all higher layers again for tests there that need a store.
package blackbox_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// ruleStore is a store in which alice owns a scope with a child scope and a note, ann is an admin of
// the scope, vic a viewer, root a cluster administrator and aud an auditor.
type ruleStore struct {
	*stage.Stage
	t                  testing.TB
	scope, child, note urn.ID
}

func newRuleStore(t *testing.T) *ruleStore {
	t.Helper()
	h := &ruleStore{Stage: stage.New(t), t: t}
	for _, id := range []urn.ID{"alice", "ann", "vic", "sam"} {
		h.Principal(id)
	}
	h.Principal("root", op.Administer)
	h.Principal("aud", op.ReadAudit)
	h.scope = stage.Must(h.Stage, "alice", tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	h.child = stage.Must(h.Stage, "alice", tenancy.Create.Call, tenancy.CreateInput{Name: "below", ParentID: h.scope}).ID
	h.note = stage.Must(h.Stage, "alice", objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	stage.Must(h.Stage, "alice", tenancy.Add.Call, tenancy.AddInput{ID: h.scope, PrincipalID: "ann", Role: tenancy.Admin})
	stage.Must(h.Stage, "alice", tenancy.Add.Call, tenancy.AddInput{ID: h.scope, PrincipalID: "vic", Role: tenancy.Viewer})
	stage.Must(h.Stage, "alice", tenancy.Project.Call, tenancy.ProjectInput{ID: h.scope, ObjectID: h.note, Level: "admin"})
	return h
}

func (h *ruleStore) create(as urn.ID, in rules.CreateInput) rules.Rule {
	h.t.Helper()
	if in.Name == "" {
		in.Name = "r"
	}
	if in.Type == "" {
		in.Type = "access"
	}
	if in.Effect == "" {
		in.Effect = rules.Deny
	}
	return stage.Must(h.Stage, as, rules.Create.Call, in)
}

func TestWhoMayMakeRules(t *testing.T) {
	h := newRuleStore(t)
	scoped := rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny, ScopeID: h.scope}
	own := rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny, ObjectID: h.note}
	global := rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny}
	for _, row := range []struct {
		as   urn.ID
		in   rules.CreateInput
		want fault.Code
	}{
		{"root", global, ""},
		{"root", scoped, ""},
		{"root", own, ""},
		{"alice", global, fault.PermissionDenied},
		{"alice", scoped, ""},
		{"alice", own, ""},
		{"ann", scoped, ""},
		{"ann", own, fault.PermissionDenied},
		{"vic", scoped, fault.PermissionDenied},
		{"vic", own, fault.PermissionDenied},
		{"sam", scoped, fault.NotFound},
		{"sam", own, fault.NotFound},
		{"aud", global, fault.PermissionDenied},
	} {
		if _, code := stage.Do(h.Stage, row.as, rules.Create.Call, row.in); code != row.want {
			t.Errorf("%s makes %+v: %q, want %q", row.as, row.in, code, row.want)
		}
	}
}

func TestWhoMayChangeAndReadRules(t *testing.T) {
	h := newRuleStore(t)
	scoped, own, global := h.create("ann", rules.CreateInput{ScopeID: h.scope}), h.create("alice", rules.CreateInput{ObjectID: h.note}), h.create("root", rules.CreateInput{})
	const no, gone = fault.PermissionDenied, fault.NotFound
	for _, row := range []struct {
		as           urn.ID
		rule         rules.Rule
		read, change fault.Code
	}{
		{"root", scoped, "", ""},
		{"root", own, "", ""},
		{"root", global, "", ""},
		{"ann", scoped, "", ""},
		{"ann", own, gone, gone},
		{"ann", global, gone, gone},
		{"alice", scoped, "", ""},
		{"alice", own, "", ""},
		{"alice", global, gone, gone},
		{"vic", scoped, gone, gone},
		{"vic", own, gone, gone},
		{"sam", scoped, gone, gone},
		{"aud", scoped, "", gone},
		{"aud", own, "", gone},
		{"aud", global, "", no},
	} {
		if _, code := stage.Do(h.Stage, row.as, rules.Get.Call, rules.RuleInput{ID: row.rule.ID}); code != row.read {
			t.Errorf("%s reads %+v: %q, want %q", row.as, row.rule, code, row.read)
		}
		priority := int64(h.Revision())
		if _, code := stage.Do(h.Stage, row.as, rules.Update.Call, rules.UpdateInput{ID: row.rule.ID, Priority: &priority}); code != row.change {
			t.Errorf("%s changes %+v: %q, want %q", row.as, row.rule, code, row.change)
		}
	}
	for as, want := range map[urn.ID]int{"root": 3, "aud": 3, "alice": 2, "ann": 1, "vic": 0, "sam": 0} {
		if got := len(stage.Must(h.Stage, as, rules.List.Call, rules.ListInput{}).Items); got != want {
			t.Errorf("%s lists %d rules, want %d", as, got, want)
		}
	}
}

func TestHomes(t *testing.T) {
	h := newRuleStore(t)
	harmless := op.JSON(`{"action":"delete"}`)
	scoped, own := h.create("ann", rules.CreateInput{ScopeID: h.scope, Conditions: harmless}), h.create("alice", rules.CreateInput{ObjectID: h.note, Conditions: harmless})
	global := h.create("root", rules.CreateInput{})
	other := stage.Must(h.Stage, "ann", tenancy.Create.Call, tenancy.CreateInput{Name: "other"}).ID
	for _, row := range []struct {
		as       urn.ID
		rule     urn.ID
		kind, to string
		want     fault.Code
	}{
		{"ann", scoped.ID, rules.TargetScope, string(h.scope), ""},
		{"ann", scoped.ID, rules.TargetScope, string(h.child), ""},
		{"ann", scoped.ID, rules.TargetScope, string(other), fault.ValidationFailed},
		{"ann", scoped.ID, rules.TargetObject, string(h.note), fault.ValidationFailed},
		{"root", scoped.ID, rules.TargetPrincipal, "vic", fault.ValidationFailed},
		{"ann", scoped.ID, rules.TargetPrincipal, "nobody", fault.ValidationFailed},
		{"ann", scoped.ID, rules.TargetScope, "scp_01890a5d0c1e7000a000000000000099", fault.ValidationFailed},
		{"alice", own.ID, rules.TargetObject, "obj_01890a5d0c1e7000a000000000000099", fault.ValidationFailed},
		{"alice", own.ID, rules.TargetObject, string(h.note), ""},
		{"alice", own.ID, rules.TargetObjectType, "note", fault.ValidationFailed},
		{"alice", global.ID, rules.TargetObject, string(h.note), fault.NotFound},
		{"root", global.ID, rules.TargetPrincipal, "nobody", fault.NotFound},
		{"root", global.ID, rules.TargetObjectType, "not yet", ""},
		{"root", global.ID, rules.TargetScope, "team", fault.ValidationFailed},
		{"root", global.ID, rules.TargetEnvironment, "env_01890a5d0c1e7000a000000000000099", ""},
		{"root", global.ID, rules.TargetEnvironment, "production", fault.ValidationFailed},
		{"root", global.ID, rules.TargetConnector, "con_01890a5d0c1e7000a000000000000099", ""},
	} {
		if _, code := stage.Do(h.Stage, row.as, rules.Bind.Call, rules.BindInput{ID: row.rule, TargetType: row.kind, TargetID: row.to}); code != row.want {
			t.Errorf("%s binds to %s %s: %q, want %q", row.as, row.kind, row.to, code, row.want)
		}
	}
}

func TestVersions(t *testing.T) {
	h := newRuleStore(t)
	r := h.create("root", rules.CreateInput{Conditions: op.JSON(`{"action":["update","delete","update"]}`)})
	if string(r.Conditions) != `{"action":["delete","update"]}` {
		t.Errorf("the one form is %s", r.Conditions)
	}
	in := rules.UpdateInput{ID: r.ID, Effect: rules.Allow, Reason: "why not", Version: 1}
	if after := stage.Must(h.Stage, "root", rules.Update.Call, in); after.Version != 2 || after.Effect != rules.Allow {
		t.Errorf("after the update %+v", after)
	}
	if _, code := stage.Do(h.Stage, "root", rules.Update.Call, rules.UpdateInput{ID: r.ID, Effect: rules.Deny, Version: 1}); code != fault.VersionConflict {
		t.Errorf("with the old version: %q", code)
	}
	at := h.Revision()
	if same := stage.Must(h.Stage, "root", rules.Update.Call, rules.UpdateInput{ID: r.ID, Conditions: op.JSON(`{"action":["delete","update"]}`)}); same.Version != 2 || len(h.Records) != 0 {
		t.Errorf("no change is %+v, recorded %+v since %d", same, h.Records, at)
	}
	page := stage.Must(h.Stage, "root", rules.Versions.Call, rules.VersionsInput{ID: r.ID, Paging: op.Paging{Limit: 1}})
	if len(page.Items) != 1 || page.Items[0].Effect != rules.Deny || !page.HasMore {
		t.Fatalf("version 1 is %+v", page)
	}
	page = stage.Must(h.Stage, "root", rules.Versions.Call, rules.VersionsInput{ID: r.ID, Paging: op.Paging{Cursor: string(page.NextCursor)}})
	if len(page.Items) != 1 || page.Items[0].Number != 2 || page.Items[0].Reason != "why not" {
		t.Errorf("version 2 is %+v", page)
	}
	stage.Must(h.Stage, "root", rules.Archive.Call, rules.RuleInput{ID: r.ID})
	if _, code := stage.Do(h.Stage, "root", rules.Update.Call, rules.UpdateInput{ID: r.ID, Effect: rules.Deny}); code != fault.PreconditionFailed {
		t.Errorf("archived, it is updated: %q", code)
	}
	if _, code := stage.Do(h.Stage, "root", rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetPrincipal, TargetID: "vic"}); code != fault.PreconditionFailed {
		t.Errorf("archived, it is bound: %q", code)
	}
	stage.Must(h.Stage, "root", rules.Archive.Call, rules.RuleInput{ID: r.ID})
	if len(h.Records) != 0 {
		t.Errorf("archived again it leaves %+v", h.Records)
	}
}

func TestE57ArchivedRulesHideTheirBindings(t *testing.T) {
	h := newRuleStore(t)
	r := h.create("root", rules.CreateInput{})
	stage.Must(h.Stage, "root", rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetPrincipal, TargetID: "vic"})
	count := func(all *bool) [2]int {
		return [2]int{
			len(stage.Must(h.Stage, "root", rules.Bindings.Call, rules.BindingsInput{ID: r.ID, ActiveOnly: all}).Items),
			len(stage.Must(h.Stage, "root", rules.TargetBindings.Call, rules.TargetInput{TargetType: rules.TargetPrincipal, TargetID: "vic", ActiveOnly: all}).Items),
		}
	}
	if count(nil) != [2]int{1, 1} {
		t.Errorf("active: %v", count(nil))
	}
	stage.Must(h.Stage, "root", rules.Archive.Call, rules.RuleInput{ID: r.ID})
	if count(nil) != [2]int{} || count(new(bool)) != [2]int{1, 1} {
		t.Errorf("archived: %v, with ended ones %v", count(nil), count(new(bool)))
	}
}

func TestListIsByPriority(t *testing.T) {
	h := newRuleStore(t)
	for _, p := range []int64{3, -7, 0, 1_000_000, 3, -1_000_000} {
		h.create("root", rules.CreateInput{Priority: p})
	}
	var got []int64
	in := rules.ListInput{Paging: op.Paging{Limit: 1}}
	for {
		page := stage.Must(h.Stage, "root", rules.List.Call, in)
		for _, r := range page.Items {
			got = append(got, r.Priority)
		}
		in.Cursor = string(page.NextCursor)
		if !page.HasMore {
			break
		}
	}
	if want := []int64{1_000_000, 3, 3, 0, -7, -1_000_000}; !slices.Equal(got, want) {
		t.Errorf("listed %v, want %v", got, want)
	}
	for _, cursor := range []string{"x", "1", "1/rul_x", "9999999999/rul_01890a5d0c1e7000a000000000000008"} {
		if _, code := stage.Do(h.Stage, "root", rules.List.Call, rules.ListInput{Paging: op.Paging{Cursor: cursor}}); code != fault.InvalidCursor {
			t.Errorf("cursor %q: %q", cursor, code)
		}
	}
}

func TestBoundOfRulesPerTarget(t *testing.T) {
	h := newRuleStore(t)
	var last fault.Code
	for n := 0; last == "" && n <= rules.MaxBound; n++ {
		r := h.create("root", rules.CreateInput{})
		_, last = stage.Do(h.Stage, "root", rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetPrincipal, TargetID: "vic"})
	}
	if last != fault.LimitExceeded {
		t.Errorf("the rule beyond the bound: %q", last)
	}
}

func TestConditionsAreChecked(t *testing.T) {
	h := newRuleStore(t)
	many := `["` + strings.Join(slices.Collect(func(yield func(string) bool) {
		for i := range 65 {
			if !yield("kind" + strconv.Itoa(i)) {
				return
			}
		}
	}), `","`) + `"]`
	for _, row := range []struct{ conditions, at string }{
		{`{"acton":"read"}`, "/conditions/acton"},
		{`{"custom":{}}`, "/conditions/custom"},
		{`{"action":""}`, "/conditions/action"},
		{`{"action":[]}`, "/conditions/action"},
		{`{"action":7}`, "/conditions/action"},
		{`{"action":null}`, "/conditions/action"},
		{`{"action":["read",{}]}`, "/conditions/action/1"},
		{`{"action":"Read"}`, "/conditions/action"},
		{`{"role":"boss"}`, "/conditions/role"},
		{`{"scope_id":"team"}`, "/conditions/scope_id"},
		{`{"principal_kind":` + many + `}`, "/conditions/principal_kind"},
		{`{"object_type":"` + strings.Repeat("x", 129) + `"}`, "/conditions/object_type"},
	} {
		_, err := rules.Create.Call(context.Background(), h.As("root"), rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny, Conditions: op.JSON(row.conditions)})
		var f *fault.Fault
		if !errors.As(err, &f) || f.Code != fault.ValidationFailed || len(f.Items) != 1 || f.Items[0].Pointer != row.at {
			t.Errorf("%.60s: %v", row.conditions, err)
		}
	}
}

func TestRecordsAndCounts(t *testing.T) {
	h := newRuleStore(t)
	r := h.create("ann", rules.CreateInput{ScopeID: h.scope})
	if len(h.Records) != 1 || h.Records[0].Action != "rule_change" || h.Records[0].ScopeID != h.scope || h.Records[0].Before != nil || h.Records[0].After == nil {
		t.Errorf("create leaves %+v", h.Records)
	}
	b := stage.Must(h.Stage, "ann", rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetScope, TargetID: string(h.child)})
	if len(h.Records) != 1 || h.Records[0].TargetID != b.ID || h.Records[0].Entity != rules.EntityBinding || h.Records[0].ScopeID != h.child {
		t.Errorf("bind leaves %+v", h.Records)
	}
	stage.Must(h.Stage, "ann", rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetScope, TargetID: string(h.child)})
	if len(h.Records) != 0 {
		t.Errorf("bound again it leaves %+v", h.Records)
	}
	stage.Must(h.Stage, "ann", rules.Archive.Call, rules.RuleInput{ID: r.ID})
	if len(h.Records) != 1 || h.Records[0].Action != "lifecycle_change" {
		t.Errorf("archive leaves %+v", h.Records)
	}
}

// TestRevert rolls rules and bindings back to every earlier revision and compares their content.
func TestRevert(t *testing.T) {
	h := newRuleStore(t)
	catalog := op.NewCatalog(rules.Ops)
	r := h.create("root", rules.CreateInput{Conditions: op.JSON(`{"action":"read"}`)})
	b := stage.Must(h.Stage, "root", rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetPrincipal, TargetID: "vic"})
	content := func(v state.View, name string, id urn.ID) string {
		e, _ := catalog.Entity(name)
		k, ok := e.Load(v, id)
		if !ok {
			return "absent"
		}
		raw, err := op.Marshal(k.Content)
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	revert := func(name string, id urn.ID, revision uint64) error {
		e, _ := catalog.Entity(name)
		var out error
		h.Change(func(tx *op.Tx) {
			past := tx.Past(revision)
			want := content(past, name, id)
			if out = e.Revert(tx, id, past); out == nil && want != "absent" && content(tx, name, id) != want {
				t.Errorf("%s is %s, was %s", name, content(tx, name, id), want)
			}
		})
		return out
	}
	denied := func() bool {
		return !stage.Must(h.Stage, "vic", access.Check.Call, access.Question{Action: "read", ObjectID: h.note}).Allowed
	}
	bound := h.Revision()
	stage.Must(h.Stage, "root", rules.Update.Call, rules.UpdateInput{ID: r.ID, Conditions: op.JSON(`{"action":"delete"}`)})
	updated := h.Revision()
	if denied() {
		t.Error("after the update it denies still")
	}
	if err := revert(rules.Entity, r.ID, bound); err != nil || !denied() {
		t.Errorf("the update is taken back: %v", err)
	}
	if v := stage.Must(h.Stage, "root", rules.Get.Call, rules.RuleInput{ID: r.ID}); v.Version != 3 {
		t.Errorf("the way back is version %d", v.Version)
	}
	var moot op.NothingToRevert
	if err := revert(rules.Entity, r.ID, bound); !errors.As(err, &moot) {
		t.Errorf("taken back twice: %v", err)
	}
	stage.Must(h.Stage, "root", rules.Archive.Call, rules.RuleInput{ID: r.ID})
	if err := revert(rules.Entity, r.ID, bound); err != nil || !denied() {
		t.Errorf("archiving is taken back, with the bindings: %v", err)
	}
	stage.Must(h.Stage, "root", rules.Archive.Call, rules.RuleInput{ID: r.ID})
	archived := h.Revision()
	stage.Must(h.Stage, "root", rules.Create.Call, rules.CreateInput{Name: "x", Type: "access", Effect: rules.Deny})
	if err := revert(rules.Entity, r.ID, archived); !errors.As(err, &moot) {
		t.Errorf("archived then as now: %v", err)
	}
	if err := revert(rules.EntityBinding, b.ID, bound-2); fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("to end a binding of an archived rule: %v", err)
	}
	if err := revert(rules.EntityBinding, b.ID, bound); !fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("to bind an archived rule: %v", err)
	}
	if err := revert(rules.Entity, r.ID, updated); err != nil || denied() {
		t.Errorf("to the state after the update: %v", err)
	}
	if err := revert(rules.EntityBinding, b.ID, bound); err != nil {
		t.Errorf("bound again: %v", err)
	}
	stage.Must(h.Stage, "root", rules.Unbind.Call, rules.UnbindInput{ID: r.ID, TargetType: rules.TargetPrincipal, TargetID: "vic"})
	if err := revert(rules.EntityBinding, b.ID, bound); err != nil {
		t.Errorf("unbinding is taken back: %v", err)
	}
	if err := revert(rules.Entity, r.ID, 1); err != nil || stage.Must(h.Stage, "root", rules.Get.Call, rules.RuleInput{ID: r.ID}).Lifecycle != rules.Archived {
		t.Errorf("the creation is taken back: %v", err)
	}
}
