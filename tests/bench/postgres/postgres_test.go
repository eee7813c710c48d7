package postgres_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/bench/postgres"
)

// The transactions of both clients take 300 µs. Some have a latency of zero in the log, and the last line is incomplete.
func TestTransactionsIgnoreLoggedLatencies(t *testing.T) {
	const log = "0 1 290 0 100 999500\n1 1 0 0 100 999600\n0 2 0 0 100 999800\n1 2 295 0 100 999900\n0 3 298 0 101 100\n0 4 0 0 101 400\n0 5 29"
	logs := t.TempDir()
	if err := os.WriteFile(filepath.Join(logs, "log.1"), []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	var got []time.Duration
	err := postgres.Transactions(logs, func(_ int64, began, ended time.Time) { got = append(got, ended.Sub(began)) })
	if want := slices.Repeat([]time.Duration{300 * time.Microsecond}, 4); err != nil || !slices.Equal(got, want) {
		t.Errorf("the durations are %v, want %v: %v", got, want, err)
	}
}
