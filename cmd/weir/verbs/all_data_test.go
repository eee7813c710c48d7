package verbs_test

import (
	"strings"
	"testing"
)

func TestAllPagesAddUpDeniedObjects(t *testing.T) {
	s := &verbsShell{replies: []string{
		`{"items":[],"denied":2,"next_cursor":"a","has_more":true}`,
		`{"items":[],"denied":1,"next_cursor":"b","has_more":true}`,
		`{"items":[]}`,
	}}

	out, err := s.run(t, "", "object", "list", "--type", "card", "--all-data", "--all")
	if err != nil || !strings.Contains(out, "a rule denies you to read 3 of the objects") {
		t.Errorf("object list --all-data --all: got %v after %q, want a warning of 3 objects", err, out)
	}
}
