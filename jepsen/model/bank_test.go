package model_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

type bankOperation = history.Operation[model.BankCall, model.BankTotals]

func TestWrongTotals(t *testing.T) {
	for _, row := range []struct {
		name    string
		outcome history.Outcome
		totals  model.BankTotals
		wrong   int
	}{
		{"right", history.OK, model.BankTotals{Accounts: 5, Sum: 500}, 0},
		{"no answer", history.Unknown, model.BankTotals{}, 0},
		{"half of a transfer", history.OK, model.BankTotals{Accounts: 5, Sum: 490}, 1},
		{"overdrawn", history.OK, model.BankTotals{Accounts: 5, Sum: 500, Least: -1}, 1},
		{"an empty account is missing", history.OK, model.BankTotals{Accounts: 4, Sum: 500}, 1},
	} {
		ops := []bankOperation{{Input: model.BankCall{Query: "sum"}, Outcome: row.outcome, Output: row.totals}}
		if wrong := model.WrongTotals(ops); len(wrong) != row.wrong {
			t.Errorf("%s: %q", row.name, wrong)
		}
	}
}

func bankUndo(outcome history.Outcome, undone bool) bankOperation {
	in := model.BankCall{Undoes: "first", From: 4, To: 3, Amount: 5}

	return bankOperation{Input: in, Outcome: outcome, Output: model.BankTotals{Undone: undone}}
}

func TestWrongTransfers(t *testing.T) {
	undone := bankUndo(history.OK, true)
	skipped := bankUndo(history.OK, false)
	overdraft := bankUndo(history.Refused, false)
	overdraft.Code = fault.ValidationFailed

	for _, row := range []struct {
		name  string
		ops   []bankOperation
		wrong int
	}{
		{"repeated", []bankOperation{overdraft, skipped, undone}, 0},
		{"skipped after an unknown outcome", []bankOperation{bankUndo(history.Unknown, false), skipped}, 0},
		{"undone twice", []bankOperation{undone, undone}, 2},
		{"only skipped", []bankOperation{overdraft, skipped}, 1},
		{"the condition is ignored", []bankOperation{{Outcome: history.Refused, Code: fault.ValidationFailed}}, 1},
	} {
		if wrong := model.WrongTransfers(row.ops); len(wrong) != row.wrong {
			t.Errorf("%s: WrongTransfers returns %q, want %d violations", row.name, wrong, row.wrong)
		}
	}
}

func TestWrongBalances(t *testing.T) {
	ops := []bankOperation{
		{Input: model.BankCall{From: 0, To: 1, Amount: 10}, Outcome: history.OK},
		{Input: model.BankCall{From: 1, To: 2, Amount: 3}, Outcome: history.Unknown, Sent: history.Sent{Revision: 7}},
		{Input: model.BankCall{From: 3, To: 4, Amount: 200}, Outcome: history.Refused},
		{Input: model.BankCall{From: 3, To: 4, Amount: 5, IsMerged: true}, Outcome: history.OK},
		bankUndo(history.OK, true),
		bankUndo(history.OK, false),
	}
	for _, row := range []struct {
		name  string
		final []int64
		wrong int
	}{
		{"right", []int64{90, 107, 103, 100, 100}, 0},
		{"applied twice", []int64{80, 117, 103, 100, 100}, 2},
		{"an undo is lost", []int64{90, 107, 103, 95, 105}, 2},
		{"lost", []int64{90, 110, 100, 100, 100}, 2},
		{"applied although refused", []int64{90, 107, 103, -100, 300}, 2},
	} {
		if wrong := model.WrongBalances(ops, row.final); len(wrong) != row.wrong {
			t.Errorf("%s: %q", row.name, wrong)
		}
	}
}
