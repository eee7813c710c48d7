package model

import (
	"fmt"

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
}

// BankTotals is the result of a query.
type BankTotals struct {
	Accounts int   `json:"accounts"`
	Sum      int64 `json:"sum"`
	Least    int64 `json:"least"`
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

// WrongBalances checks that the final balances are the result of the applied transfers, each once. The audit trail must have settled
// the unknown outcomes, so that those that remain were applied.
func WrongBalances(ops []history.Operation[BankCall, BankTotals], final []int64) (wrong []string) {
	var change [BankAccounts]int64
	for _, o := range ops {
		if o.Outcome == history.OK || o.Outcome == history.Unknown && o.Revision > 0 {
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
