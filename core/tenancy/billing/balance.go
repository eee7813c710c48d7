package billing

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// balance is an amount that an invoice leaves for later ones. It is negative for a credit.
type balance struct {
	Currency string `cbor:"1,keyasint"`
	Amount   int64  `cbor:"2,keyasint"`
}

// account has the balances after the invoice of an organization that became final last.
type account struct {
	OrgID    urn.ID    `cbor:"1,keyasint"`
	Balances []balance `cbor:"2,keyasint,omitempty"`
}

var accounts = state.TableOn(key.Declare(key.Space{ID: 0xE30E, Layer: "billing", Name: "invoice_balance"}), func(a *account) []any { return []any{a.OrgID} })

func balancesOf(v state.View, org urn.ID) []balance {
	return state.OrZero(accounts.Find(v, org)).Balances
}

func saveBalances(tx *op.Tx, org urn.ID, balances []balance) {
	if !slices.Equal(balances, balancesOf(tx, org)) {
		accounts.Put(tx.Tx, &account{org, balances})
	}
}

// maxLines keeps an invoice within the size of a row. Only adjustments of very many periods reach it.
const maxLines = 1800

// settle adds the lines for balances and sets the total, or the error. It returns what is carried forward: a negative sum, and the
// sum of each other currency.
func (i *Invoice) settle(previous []balance) (carried []balance) {
	for _, b := range previous {
		i.Lines = append(i.Lines, Line{Kind: PreviousBalance, Quantity: 1, Amount: &b.Amount, Currency: b.Currency})
	}
	var total int64
	for _, currency := range slicesx.SortUnique(slicesx.Map(i.Lines, func(l Line) string { return l.Currency })) {
		switch sum := i.sumOf(currency); {
		case sum > maxAmount:
			i.Error = totalTooLarge
		case sum >= 0 && currency == i.Currency:
			total = sum
		case sum != 0:
			carried = append(carried, balance{currency, sum})
			i.Lines = append(i.Lines, Line{Kind: CarriedForward, Quantity: 1, Amount: new(-sum), Currency: currency})
			if currency == i.Currency {
				i.Credit = -sum
			}
		}
	}
	for n := range i.Lines {
		if l := &i.Lines[n]; l.Currency == i.Currency {
			l.Currency = ""
		}
	}
	if len(i.Lines) > maxLines {
		i.Error = "the invoice has more than 1,800 lines, because it adjusts too many periods; charge this draft by hand"
	}
	if i.Error == "" {
		i.Total = &total
	}
	return carried
}

// sumOf returns the sum of the lines in a currency; maxAmount+1 if their charges or their credits exceed maxAmount.
func (i *Invoice) sumOf(currency string) int64 {
	var charges, credits int64
	for _, l := range i.Lines {
		if l.Currency != currency {
			continue
		}
		if l.Amount != nil {
			charges += max(*l.Amount, 0)
			credits -= min(*l.Amount, 0)
		}
		if l.Amount == nil || max(charges, credits) > maxAmount {
			return maxAmount + 1
		}
	}
	return charges - credits
}
