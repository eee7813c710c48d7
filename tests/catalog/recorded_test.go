package catalog_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/testkit"
)

// recorded applies a command as an earlier version has logged it.
func recorded(t *testing.T, s *testkit.Solo, o *op.Operation, input string) string {
	t.Helper()
	token, f := urn.ParseToken(s.Root)
	if f != nil {
		t.Fatal(f)
	}
	out, refused := s.Judge(&entry.Command{Actor: apikey.Root, Credential: token.KeyID, Items: []entry.Item{{Op: o.Name, Schema: o.Schema, Input: []byte(input)}}})
	if refused != nil {
		t.Fatalf("%s with %s: %v", o.Name, input, refused)
	}
	return string(out.Outputs[0])
}

// Rules with unknown words in their conditions were valid in earlier versions. They are still
// applied from the log, and reported.
func TestRecordedRulesWithUnknownWords(t *testing.T) {
	s := testkit.New(t)
	want := 0
	for conditions, unknown := range map[string]bool{
		`{"action":"write"}`: true, `{"action":["read","updaet"]}`: true, `{"principal_kind":"User"}`: true,
		`{"action":["read","scope_modify"],"principal_kind":"service"}`: false, `{}`: false,
	} {
		if out := recorded(t, s, rules.Create.Operation, `{"name":"r","rule_type":"access","effect":"deny","conditions":`+conditions+`}`); !strings.Contains(out, conditions) {
			t.Errorf("%s is applied as %s", conditions, out)
		}

		want++ // it has no target
		if unknown {
			want++
		}
	}
	page, err := compliance.Run.Call(t.Context(), s.Admin(), compliance.RunInput{Checks: "rule_words"})
	if err != nil {
		t.Fatal(err)
	}
	if r := page.Items[0]; len(r.Warnings) != want || r.Outcome != compliance.Passed || r.Checked != 5 {
		t.Errorf("reported is %+v, want %d warnings", r, want)
	}
}

// Recorded tuple rules for objects do not change access.
func TestRecordedRulesAboutObjects(t *testing.T) {
	s := testkit.New(t)
	const kim = "usr_01890a5d0c1e7000a000000000000001"
	asKim := s.User(kim)
	note, err := objects.Create.Call(t.Context(), s.Admin(), objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	if err != nil {
		t.Fatal(err)
	}
	recorded(t, s, tuple.Put.Operation, `{"object_type":"obj","rules":{"viewer":[{"type":"computed_userset","relation":"reviewer"}]}}`)
	relation := "viewer"
	key := tuple.KeyInput{SubjectType: "usr", SubjectID: kim, Relation: "reviewer", ObjectType: "obj", ObjectID: note.ID}
	if _, err := tuple.Create.Call(t.Context(), s.Admin(), tuple.CreateInput{KeyInput: key}); err != nil {
		t.Fatal(err)
	}
	check := tuple.CheckInput{SubjectType: "usr", SubjectID: kim, Relation: &relation, ObjectType: "obj", ObjectID: note.ID}
	byTuple, err := tuple.Check.Call(t.Context(), s.Admin(), check)
	if err != nil {
		t.Fatal(err)
	}
	byRight, err := access.Check.Call(t.Context(), asKim, access.Question{Action: "read", ObjectID: note.ID})
	if err != nil && !fault.Is(err, fault.NotFound) {
		t.Fatal(err)
	}
	if byTuple.Allowed || byRight.Allowed {
		t.Errorf("tuples/check allows %t, access/check %t", byTuple.Allowed, byRight.Allowed)
	}
	page, err := compliance.Run.Call(t.Context(), s.Admin(), compliance.RunInput{Checks: "tuple_rules"})
	if err != nil {
		t.Fatal(err)
	}
	if r := page.Items[0]; len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "viewer") {
		t.Errorf("reported is %+v, want a warning about viewer", r)
	}
}
