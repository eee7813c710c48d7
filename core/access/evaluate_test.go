package access_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestEvaluate(t *testing.T) {
	h := setUp(t)
	evaluate := func(as urn.ID, in access.RequestInput) access.Evaluation {
		t.Helper()
		return stage.Must(h.Stage, as, access.Evaluate.Call, in)
	}

	read := access.RequestInput{Action: "read", ObjectID: h.note}
	if e := evaluate("vic", read); e.Allowed || e.Verdict != rules.VerdictNone || len(e.Matching) != 0 {
		t.Errorf("without rules %+v", e)
	}

	for i := range 3 {
		r := must(h, "root", rules.Create.Call, rules.CreateInput{
			Name: fmt.Sprint("allow ", i), Type: "access", Effect: rules.Allow, Priority: int64(10 - i),
		})
		stage.Must(h.Stage, "root", rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetObjectType, TargetID: "note"})
	}

	if e := evaluate("vic", read); !e.Allowed || e.Verdict != rules.Allow || len(h.Traced) != 1 || h.Traced[0].Action != "access_check" {
		t.Errorf("with allowances %+v, traced %+v", e, h.Traced)
	}

	viewers := must(h, "root", rules.Create.Call, rules.CreateInput{
		Name: "no viewers", Type: "access", Effect: rules.Deny, Conditions: op.JSON(`{"role":"viewer"}`), Priority: -5,
	})

	stage.Must(h.Stage, "root", rules.Bind.Call, rules.BindInput{ID: viewers.ID, TargetType: rules.TargetScope, TargetID: string(h.scope)})
	e := evaluate("vic", read)
	if e.Allowed || e.Verdict != rules.Deny || len(e.Allowing) != 3 || len(e.Denying) != 1 || len(e.Matching) != 4 || e.Matching[0].Priority != 10 {
		t.Errorf("three allowances and a denial %+v", e)
	}

	if e := evaluate("ann", read); e.Verdict != rules.Allow {
		t.Errorf("an admin is no viewer: %+v", e)
	}

	x := stage.Must(h.Stage, "ann", access.ExplainRules.Call, read)
	if len(h.Traced) != 0 || len(x.Rules) != 4 {
		t.Fatalf("explained %+v, traced %+v", x, h.Traced)
	}

	last := x.Rules[3]
	if last.Matched || last.Reason != "role does not match" || len(last.Conditions) != 1 || !slices.Equal(last.Conditions[0].Actual, []string{"admin"}) || len(x.Rules[0].Conditions) != 0 {
		t.Errorf("explained %+v", x.Rules)
	}

	if x = stage.Must(h.Stage, "vic", access.ExplainRules.Call, read); !strings.HasPrefix(x.Summary, "denied by no viewers") {
		t.Errorf("summary %q", x.Summary)
	}

	for _, row := range []struct {
		as   urn.ID
		in   access.RequestInput
		want fault.Code
	}{
		{"vic", access.RequestInput{Action: "read", PrincipalID: "ann"}, fault.PermissionDenied},
		{"aud", access.RequestInput{Action: "read", PrincipalID: "ann"}, fault.PermissionDenied},
		{"root", access.RequestInput{Action: "read", PrincipalID: "ann", ObjectID: h.note}, ""},
		{"root", access.RequestInput{Action: "read", PrincipalID: "nobody"}, fault.NotFound},
		{"sam", read, fault.NotFound},
		{"sam", access.RequestInput{Action: "read", ScopeIDs: []urn.ID{h.scope}}, fault.NotFound},
		{"sam", access.RequestInput{Action: "create", ObjectType: "note"}, ""},
		{"vic", access.RequestInput{Action: "read", ObjectID: h.note, ObjectType: "note"}, fault.ValidationFailed},
	} {
		if _, code := stage.Do(h.Stage, row.as, access.Evaluate.Call, row.in); code != row.want {
			t.Errorf("%s asks %+v: %q, want %q", row.as, row.in, code, row.want)
		}
	}
}
