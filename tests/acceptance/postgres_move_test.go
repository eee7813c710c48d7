//go:build e2e

package acceptance_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

func TestPostgresMove(t *testing.T) {
	t.Parallel()
	db := startPostgres(t)
	skip.Without(t, "jq")
	out := runGuide(t, "postgresql.md", db.environment("postgres", db.password)...)

	lines := map[string]int{}
	for line := range strings.Lines(out) {
		if row, ok := strings.CutPrefix(line, "postgres "); ok {
			lines[row]++
		} else if row, ok := strings.CutPrefix(line, "weir "); ok && strings.Contains(row[:2], ":") {
			lines[row]--
		}
	}
	for row, difference := range lines {
		if difference != 0 {
			t.Errorf("PostgreSQL has %d more of the line %q than Weir", difference, row)
		}
	}
	if len(lines) != 20 {
		t.Errorf("the users read %d rows, want 20:\n%s", len(lines), out)
	}
}
