package testkit

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/urn"
)

// Hide binds a new redaction rule to a principal. paths is a JSON object that maps paths to strategies.
func Hide(tb testing.TB, admin op.Runner, from urn.ID, paths string) {
	tb.Helper()
	conditions := op.JSON(`{"redactions":` + paths + `}`)
	rule, err := rules.Create.Call(tb.Context(), admin, rules.CreateInput{Name: "hide", Type: rules.TypeRedaction, Effect: rules.Deny, Conditions: conditions})
	if err != nil {
		tb.Fatal(err)
	}
	if _, err := rules.Bind.Call(tb.Context(), admin, rules.BindInput{ID: rule.ID, TargetType: rules.TargetPrincipal, TargetID: string(from)}); err != nil {
		tb.Fatal(err)
	}
}
