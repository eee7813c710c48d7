package model_test

import "testing"

const expenses = `app: books
types:
  expense:
    schema: {properties: {status: {enum: [draft, submitted, approved, paid]}, approver: {type: string}}}
    rules:
      final: {action: [update, delete], when: "old.data.status = 'paid'", message: Paid is final.}
      approver:
        action: update
        paths: [data.status]
        when: "data.status IN ('approved', 'paid') AND (me != old.data.approver OR me = first_owner_id)"
      start: {action: create, when: "data.status != 'draft'"}
`

func TestRulesOnData(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(expenses, plain)
	w.expectChanges(expenses, plain)
	w.expectChanges(edited(t, expenses, "= 'paid'", "= 'draft'"), plain, "update rule expense/final widens")

	always := edited(t, expenses, `, when: "old.data.status = 'paid'", message: Paid is final.`, "")
	w.expectChanges(always, plain, "update rule expense/final")
	w.apply(always, plain)
	w.expectChanges(always, plain)
	w.expectChanges(expenses, plain, "update rule expense/final widens")
}
