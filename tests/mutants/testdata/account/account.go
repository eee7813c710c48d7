// Package account has guards with tests of different strength.
package account

import "errors"

const StatusExpired = "expired"

func Withdraw(balance, amount int, frozen, closed bool) (int, error) {
	if frozen || closed {
		return balance, errors.New("not active")
	}

	if amount > 1000 {
		return balance, errors.New("above the limit")
	}

	if amount > balance {
		return balance, errors.New("above the balance")
	}

	if amount == 0 {
		return balance, nil
	}

	return balance - amount, nil
}

func Status(age int) string {
	switch {
	case age > 30:
		return StatusExpired
	case age > 20:
		age++
	}

	return "active"
}

func Drain(items int) bool {
	for ; ; items-- {
		if items <= 0 {
			return false
		}
	}
}

func MayOpen(adult, verified bool) bool {
	return adult && verified
}
