package blackbox_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func setUpRedaction(t *testing.T) *ruleStore {
	t.Helper()
	s := newRuleStore(t)
	s.Change(func(tx *op.Tx) {
		if _, err := system.Initialize(tx, "01890a5d0c1e4000a000000000000000", 11); err != nil {
			t.Fatal(err)
		}
	})
	return s
}

func redaction(conditions string) rules.CreateInput {
	return rules.CreateInput{Name: "r", Type: rules.TypeRedaction, Effect: rules.Deny, Conditions: op.JSON(conditions)}
}

func TestInvalidRedactionsHaveAPointer(t *testing.T) {
	s := setUpRedaction(t)
	valid := stage.Must(s.Stage, "root", rules.Create.Call, redaction(`{"redactions":{"a":{}}}`)).ID
	for conditions, want := range map[string]string{
		`{"redactions":{"a..b":{}}}`:               "/conditions/redactions/a..b",
		`{"redactions":{"[x]":{}}}`:                "/conditions/redactions/[x]",
		`{"redactions":{"a":{"strategy":"hash"}}}`: "/conditions/redactions/a/strategy",
		`{"redactions":[]}`:                        "/conditions/redactions",
		`{"redactions":{},"role":"boss"}`:          "/conditions/role",
		`{"redactions":{},"action":"read"}`:        "/conditions/action",
	} {
		_, created := rules.Create.Call(t.Context(), s.As("root"), redaction(conditions))
		_, updated := rules.Update.Call(t.Context(), s.As("root"), rules.UpdateInput{ID: valid, Conditions: op.JSON(conditions)})
		for _, err := range []error{created, updated} {
			if f, ok := fault.Of(err); !ok || f.Code != fault.ValidationFailed || len(f.Items) != 1 || f.Items[0].Pointer != want {
				t.Errorf("%s: %v, want the pointer %s", conditions, err, want)
			}
		}
	}
}

// Only rules with an effect count for the limit of a target, also when they get it later.
func TestRedactionRulesPerTarget(t *testing.T) {
	s := setUpRedaction(t)
	const hides = `{"redactions":{"a":{}}}`
	bind := func(conditions string) (urn.ID, fault.Code) {
		id := stage.Must(s.Stage, "root", rules.Create.Call, redaction(conditions)).ID
		_, code := stage.Do(s.Stage, "root", rules.Bind.Call, rules.BindInput{ID: id, TargetType: rules.TargetObjectType, TargetID: "note"})
		return id, code
	}

	var last urn.ID
	for i := range 21 {
		id, code := bind(hides)
		if (code == fault.LimitExceeded) != (i == 20) {
			t.Fatalf("rule %d: %q", i+1, code)
		} else if code == "" {
			last = id
		}
	}

	idle, code := bind(`{}`)
	enable := rules.UpdateInput{ID: idle, Conditions: op.JSON(hides)}
	if _, enabled := stage.Do(s.Stage, "root", rules.Update.Call, enable); code != "" || enabled != fault.LimitExceeded {
		t.Errorf("binding a rule without paths: %q; adding them: %q", code, enabled)
	}

	stage.Must(s.Stage, "root", rules.Archive.Call, rules.RuleInput{ID: last})
	stage.Must(s.Stage, "root", rules.Update.Call, enable)
}
