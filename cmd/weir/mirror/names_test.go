package mirror

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestColumnsGetDistinctValidNames(t *testing.T) {
	t.Parallel()

	long := strings.Repeat("é", 32)
	var columns []column
	for _, field := range []string{"id", "data_id", "ctid", "", "\x00", long, long + "a", withDigest(long)} {
		columns = append(columns, column{Field: field})
	}

	taken := []string{"id"}
	nameColumns(columns, slices.Clone(taken))
	for _, c := range columns {
		if !isName(c.Name) || !utf8.ValidString(c.Name) || slices.Contains(taken, c.Name) || c.Name == "ctid" {
			t.Errorf("the field %q has the column %q, want a valid name other than %q", c.Field, c.Name, taken)
		}

		taken = append(taken, c.Name)
	}

	if got := columns[1].Name; got != "data_id" {
		t.Errorf("the field data_id has the column %q, want its own name", got)
	}
}
