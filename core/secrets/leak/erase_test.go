package leak_test

import (
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestPointersAreRemovedWithinTheBudget(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	s := functions.Open(t, solo)
	s.Play(`una object.create {"type":"note","data":{}} note=id
		una secret.create {"name":"db","value":"correct-horse-battery"} db=id
		system secret.report_scan {"found":[{"secret_id":"$db","version":1,"object_id":"$note","pointer":"/data/ann"}]}
		una secret.dismiss {"id":"$db","object_id":"$note"}`)

	for _, step := range []struct {
		budget  objects.Budget
		done    bool
		pointer string
	}{{0, false, "/data/ann"}, {100, true, ""}, {0, true, ""}} {
		script.Change(func(tx *op.Tx) {
			budget := step.budget
			if done := leak.RemovePointers(tx, urn.ID(s.Names["note"]), &budget); done != step.done {
				t.Errorf("RemovePointers with the budget %d reports %t, want %t", step.budget, done, step.done)
			}
			tx.Record(op.Record{Action: "update", Entity: op.EntityObject, TargetID: urn.ID(s.Names["note"])})
		})
		s.Play(`una secret.findings {"id":"$db","status":"dismissed"} -> items.#=1 items.0.pointer=` + step.pointer)
	}
}

func TestPointerOfANewFindingIsRemovedInALaterEntry(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	s := functions.Open(t, solo)
	s.Play(`una object.create {"type":"note","data":{}} note=id
		una secret.create {"name":"db","value":"correct-horse-battery"} db=id`)
	note := urn.ID(s.Names["note"])
	found := leak.Found{SecretID: urn.ID(s.Names["db"]), Version: 1, ObjectID: note, Pointer: "/data/ann"}

	script.Change(func(tx *op.Tx) {
		_, err := op.Execute(leak.Report.Operation, tx, leak.ReportInput{Found: []leak.Found{found}})
		testkit.ExpectCode(t, "report the finding", err, "")

		if leak.RemovePointers(tx, note, new(objects.Budget(100))) {
			t.Error("RemovePointers in the entry that stored the finding reports true, want false")
		}
	})
}
