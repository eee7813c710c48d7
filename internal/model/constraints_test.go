package model_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/testkit"
)

// constraints returns a model with a unique constraint for each NAME=FIELD.
func constraints(per string, all ...string) string {
	text := "app: a\ntypes:\n  note:\n    schema: {}\n    unique:\n"
	for _, c := range all {
		name, field, _ := strings.Cut(c, "=")
		text += fmt.Sprintf("      %s: {paths: [data.%s], per: %s}\n", name, field, per)
	}

	return text
}

func TestInterruptedChangeOfConstraintsIsCompleted(t *testing.T) {
	t.Parallel()

	for _, after := range []string{
		constraints("cluster", "a=a", "b=b", "c=c"), constraints("creator", "a=b", "b=c", "c=a"),
	} {
		w := newWorld(t)
		before := constraints("creator", "a=a", "b=b", "c=c")
		w.apply(before, plain)

		w.admin = watched{w.Root, func(cause *op.Call) error {
			stored := fmt.Sprint(call(t, w.Root, "unique.list", `{"type":"note"}`))
			testkit.Contains(t, stored+" after "+cause.Op, "data.a", "data.b", "data.c")

			return nil
		}}

		for n := 1; n <= 6 && w.interrupt(after, plain, n); n++ {
			w.apply(after, plain)
			w.expectChanges(after, prune)
			before, after = after, before
		}
	}
}

func TestCollidingChangesKeepAConstraint(t *testing.T) {
	t.Parallel()

	for n := 1; n <= 3; n++ {
		w := newWorld(t)
		w.apply(constraints("creator", "a=a"), plain)

		next := constraints("cluster", "a=a")
		late := w.diff(next, plain)
		w.interrupt(next, plain, n)

		runner := watched{w.admin, func(call *op.Call) error {
			if len(w.do("unique.list", `{"type":"note"}`)["items"].([]any)) == 0 {
				return fmt.Errorf("%s has left no constraint", call.Op)
			}

			return nil
		}}
		if err := late.Apply(t.Context(), model.Run{Runner: runner}); err != nil {
			t.Errorf("an apply after %d commands of another returned %v", n, err)
		}
	}
}

func TestRoomForConstraints(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	for _, last := range []string{"d=d", "d=e", "e=e", "d=d"} {
		full := constraints("cluster", "a=a", "b=b", "c=c", last)
		w.apply(full, prune)
		w.expectChanges(full, prune)
	}

	_, err := tryLoad(t, constraints("cluster", "a=a", "b=b", "c=c", "d=d", "e=e"))
	testkit.Contains(t, fmt.Sprint(err), "line 5", "can have 4")

	err = w.tryApply(constraints("cluster", "a=a", "b=b", "f=c", "e=d"), prune)
	testkit.Contains(t, fmt.Sprint(err), "line 9", "would need 6")

	next := constraints("cluster", "a=a", "b=b", "e=e", "f=f")
	testkit.Contains(t, fmt.Sprint(w.tryApply(next, plain)), "would have 6", "--prune")
	w.apply(next, prune)
	w.expectChanges(next, prune)
}

func TestConstraintsOfOthersStay(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	text := constraints("cluster", "a=a")
	w.apply(text, plain)
	w.do("unique.create", `{"type":"note","name":"own","paths":["data.idea"],"per":"creator"}`)
	w.apply("app: b\ntypes: {note: {unique: {b: {paths: [data.b], per: creator}}}}", prune)

	w.apply(text, prune)
	w.expectChanges(text, prune, "drift unique note/b", "drift unique note/own")

	err := w.tryApply("app: b\ntypes: {note: {unique: {a: {paths: [data.b], per: creator}}}}", plain)
	testkit.Contains(t, fmt.Sprint(err), "belongs to the application a")
}

func TestConstraintWithATemporaryNameStays(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(constraints("creator", "a=a"), plain)
	w.do("unique.create", `{"type":"note","name":"a.next","paths":["data.idea"],"per":"creator"}`)

	testkit.Contains(t, fmt.Sprint(w.tryApply(constraints("cluster", "a=a"), prune)), "note/a.next", "does not own")
	w.expectChanges(constraints("creator", "a=a"), prune, "drift unique note/a.next")
}

func TestConstraintOfATypeWithoutAContractIsPruned(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.do("unique.create", `{"type":"vote","name":"once","paths":["data.idea"],"per":"creator"}`)

	const text = "app: a\ntypes: {vote: {unique: {once: {paths: [data.idea], per: creator}}}}"
	plan := w.expectChanges(text, plain, "claim unique vote/once")
	if err := plan.Apply(t.Context(), model.Run{Runner: w.admin, RequestID: "first-apply"}); err != nil {
		t.Fatalf("apply: %v", err)
	}

	w.expectChanges("app: a", plain, "remove unique vote/once widens")

	w.do("rollback.create", `{"request_id":"first-apply"}`)
	w.expectChanges(text, plain, "claim unique vote/once")
	w.expectChanges("app: a", plain)

	w.apply(text, plain)
	w.apply("app: a", prune)
	w.expectChanges(text, plain, "create unique vote/once")
}

func TestDiffCountsDuplicates(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	eve := w.Principal("eve")
	eve.Object("note", `{"a":"x","b":1,"c":"p"}`)
	eve.Object("note", `{"a":"X","b":1.0,"d":"p"}`)
	w.Principal("joe").Object("note", `{"a":"x","b":null}`)

	for fields, want := range map[string]int{
		"a], per: creator":                    0,
		"a], per: organization":               0,
		"a], per: cluster":                    1,
		"a], per: creator, ignore_case: true": 1,
		"a], per: cluster, ignore_case: true": 2,
		"b], per: cluster":                    1,
		"a, data.b], per: cluster":            0,
		"d], per: creator":                    1,
	} {
		text := "app: a\ntypes: {note: {renamed: {data.c: data.d}, unique: {u: {paths: [data." + fields + "}}}}"
		plan := w.diff(text, prune)
		got := plan.Changes[len(plan.Changes)-1].Misfits
		if got.Count != want || got.Objects != 3 || (plan.Errors != nil) != (want > 0) {
			t.Errorf("%s: the diff has the misfits %+v and the errors %v, want %d of 3", fields, got, plan.Errors, want)
		}

		// The build agrees with the prediction.
		err := w.tryApply(text, model.Options{AllowMisfits: true})
		if (err != nil) != (want > 0) {
			t.Errorf("%s: the apply has returned %v after the prediction of %d duplicates", fields, err, want)
		}

		w.apply("app: a\ntypes: {note: {renamed: {data.c: data.d}}}", prune)
	}
}

func TestFailedConstraintKeepsTheOldOne(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(crm, plain)

	ann := w.as("ann")
	ann.do("object.create", `{"type":"contact","data":{"email":"a"}}`)
	ann.do("object.create", `{"type":"contact","data":{"email":"A"}}`)

	// Without data.read, only the build finds the duplicates.
	folded := edited(t, crm, "per: organization", "per: organization, ignore_case: true")
	testkit.Contains(t, fmt.Sprint(ann.tryApply(folded, plain)), "line 18", "equal values", "obj_")
	w.expectChanges(crm, prune)

	_, err := testkit.Try(t, ann.admin, callOf(t, "object.create"), `{"type":"contact","data":{"email":"a"}}`)
	testkit.ExpectCode(t, "a duplicate", err, fault.AlreadyExists)
}
