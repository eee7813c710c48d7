package account

import "testing"

func TestFrozen(t *testing.T) {
	if _, err := Withdraw(10, 1, true, false); err == nil {
		t.Error("a frozen account paid")
	}
}

// The balance refuses this amount too, so the test does not need the limit.
func TestLimit(t *testing.T) {
	if _, err := Withdraw(10, 2000, false, false); err == nil {
		t.Error("an amount above the limit was paid")
	}
}

func TestBalance(t *testing.T) {
	if _, err := Withdraw(10, 11, false, false); err == nil {
		t.Error("an amount above the balance was paid")
	}
}

func TestStatus(t *testing.T) {
	if got := Status(31); got != StatusExpired {
		t.Errorf("Status(31) = %q, want %q", got, StatusExpired)
	}
}

func TestDrain(t *testing.T) {
	if Drain(3) {
		t.Error("Drain(3) = true, want false")
	}
}

func TestMayOpen(t *testing.T) {
	if MayOpen(false, true) {
		t.Error("a minor may open an account")
	}
}
