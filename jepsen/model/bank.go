package model

import (
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// The accounts of a bank, and the balance with which each begins.
const (
	BankAccounts   = 5
	OpeningBalance = 100
)

// BankCall is a transfer between two accounts, or a query of all of them.
type BankCall struct {
	// Query names the kind of query; empty for a transfer.
	Query  string `json:"query,omitempty"`
	From   int    `json:"from"`
	To     int    `json:"to"`
	Amount int64  `json:"amount,omitempty"`
	// Undoes is the request of the transfer that the call undoes. From and To then describe the reverse transfer.
	Undoes string `json:"undoes,omitempty"`
	// IsMerged reports that the call merges a branch with the transfer.
	IsMerged bool `json:"is_merged,omitempty"`
}

// BankTotals is the result of a query or of an undo.
type BankTotals struct {
	Accounts int   `json:"accounts"`
	Sum      int64 `json:"sum"`
	Least    int64 `json:"least"`
	// Undone reports that an undo has found its transfer in effect.
	Undone bool `json:"undone,omitempty"`
}

// WrongTotals checks that each query has found all accounts, the sum of the opening balances, and no negative balance.
func WrongTotals(ops []history.Operation[BankCall, BankTotals]) (wrong []string) {
	for _, o := range ops {
		if o.Input.Query == "" || o.Outcome != history.OK {
			continue
		}
		if t := o.Output; t.Accounts != BankAccounts || t.Sum != BankAccounts*OpeningBalance || t.Least < 0 {
			wrong = append(wrong, fmt.Sprintf("%s at revision %d has %d accounts with the sum %d, and the least balance is %d", o.Input.Query, o.Revision, t.Accounts, t.Sum, t.Least))
		}
	}
	return wrong
}

// WrongTransfers checks that no transfer is undone twice, that an undo skips only a transfer that another one may have
// undone, and that the condition of a transfer refuses an overdraft before the contract does.
func WrongTransfers(ops []history.Operation[BankCall, BankTotals]) (wrong []string) {
	undone := map[string]int{}
	mayBeUndone := map[string]bool{}
	for _, o := range ops {
		request := o.Input.Undoes
		if request == "" && !o.Input.IsMerged && o.Code == fault.ValidationFailed {
			wrong = append(wrong, o.Request+" has passed its condition, but violates the contract")
		}

		if request != "" && isApplied(o) {
			undone[request]++
		}

		mayBeUndone[request] = mayBeUndone[request] || o.Outcome == history.Unknown
	}

	for _, o := range ops {
		request := o.Input.Undoes
		if request == "" || o.Outcome != history.OK {
			continue
		}

		if n := undone[request]; n > 1 || (n == 0 && !mayBeUndone[request]) {
			wrong = append(wrong, fmt.Sprintf("%s has succeeded, and %s was undone %d times", o.Request, request, n))
		}
	}

	return wrong
}

// isApplied reports whether a call is known to have moved its amount.
func isApplied(o history.Operation[BankCall, BankTotals]) bool {
	if o.Outcome == history.OK {
		return o.Input.Undoes == "" || o.Output.Undone
	}

	return o.Outcome == history.Unknown && o.Revision > 0
}

// WrongBalances checks that the final balances are the result of the applied transfers, each once. The audit trail must have settled
// the unknown outcomes, so that those that remain were applied.
func WrongBalances(ops []history.Operation[BankCall, BankTotals], final []int64) (wrong []string) {
	var change [BankAccounts]int64
	for _, o := range ops {
		if isApplied(o) {
			change[o.Input.From] -= o.Input.Amount
			change[o.Input.To] += o.Input.Amount
		}
	}
	for account, balance := range final {
		if want := OpeningBalance + change[account]; balance != want || balance < 0 {
			wrong = append(wrong, fmt.Sprintf("account %d ends with %d, and its transfers result in %d", account, balance, want))
		}
	}
	return wrong
}
