package model_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/testkit"
)

func TestUncheckedSchemas(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	const base = "app: a\ntypes:\n  note:\n    schema:\n      required: [a]\n" +
		"      properties: {a: {type: string, maxLength: 9}, b: {enum: [1, 2]}}\n"
	w.apply(base, plain)
	w.Root.Object("note", `{"a":"x"}`)
	ann := w.as("ann")

	for _, c := range []struct {
		from, to string
		refused  bool
	}{
		{"b: {", "c: {type: string}, b: {", false},
		{"[1, 2]", "[1, 2, 3], title: B", false},
		{", maxLength: 9", "", false},
		{"type: string", `type: [string, "null"]`, false},
		{"      required: [a]\n", "", false},
		{"[a]", "[a, b]", true},
		{"[1, 2]", "[1]", true},
		{"maxLength: 9", "maxLength: 8", true},
		{"enum: [1, 2]", "enum: [1, 2], type: integer", true},
		{"required: [a]", "additionalProperties: false", true},
	} {
		plan := ann.diff(edited(t, base, c.from, c.to), plain)
		if (plan.Errors != nil) != c.refused {
			t.Errorf("with %q, the diff has the errors %v, want a refusal %t", c.to, plan.Errors, c.refused)
		}

		testkit.Contains(t, fmt.Sprint(plan.Errors, plan.Findings), "could not check")
	}
}

func TestObjectsAfterTheCheck(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(crm, plain)

	plan := w.diff(edited(t, crm, "      properties:\n", "      required: [email]\n      properties:\n"), plain)
	w.Principal("eve").Object("contact", `{}`)
	if err := plan.Apply(t.Context(), model.Run{Runner: w.admin}); err != nil {
		t.Fatalf("apply: %v", err)
	}

	testkit.Contains(t, plan.Findings.Error(), "1 objects of the type contact were written after the check")
}
