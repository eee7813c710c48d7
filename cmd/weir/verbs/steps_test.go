package verbs_test

import (
	"fmt"
	"strings"
	"testing"
)

// A command in steps prints the results of all steps as one.
func TestSteps(t *testing.T) {
	const (
		first = `{"success":false,"rolled_back":["a"],"skipped":[],"entry_count":2,"reasons":[{"code":"x"}],"has_more":true,"next_cursor":"9-5","remaining":1}`
		last  = `{"success":true,"rolled_back":["b"],"skipped":[],"entry_count":1}`
		both  = `{"success":false,"rolled_back":["a","b"],"skipped":[],"entry_count":3,"reasons":[{"code":"x"}]}`
	)
	for _, row := range []struct {
		flag             string
		replies          []string
		want, input, key string
	}{
		{"--content-only=false", []string{last}, last, `"content_only":false`, "key"},
		{"--all", []string{first, last}, both, `"cursor":"9-5"`, "key-2"},
		{"--all=false", []string{first}, first, `"request_id"`, "key"},
		{"--partial", []string{first, last}, both, `"content_only":true,"cursor":"9-5"`, "key-2"},
	} {
		s := &verbsShell{replies: row.replies}
		out, err := s.run(t, "", "rollback", "create", "--request-id", "request-1", "--idempotency-key", "key", "-o", "json", row.flag)
		if err != nil || out != row.want+"\n" {
			t.Fatalf("printed %s, %v", out, err)
		}
		if call := s.calls[len(s.calls)-1]; !strings.Contains(string(call.Input), row.input) || call.IdempotencyKey != row.key {
			t.Errorf("the last call has %s and the key %s", call.Input, call.IdempotencyKey)
		}
	}
}

// The table of a large rollback keeps its conflicts, and counts the other entries.
func TestLargeRollbackIsShortened(t *testing.T) {
	var skipped strings.Builder
	for i := range 99 {
		fmt.Fprintf(&skipped, `{"trace_id":"old","code":"skipped","detail":"it was rolled back by undo-%d"},`, i)
	}
	skipped.WriteString(`{"trace_id":"old","code":"skipped","detail":"the share stays"},`)
	reply := `{"dry_run":true,"would_skip":[` + strings.Repeat(`"old",`, 99) + `"old"],"would_deny":["new"],"entry_count":101,"ranges":[],` +
		`"reasons":[` + skipped.String() + `{"trace_id":"new","code":"rollback-conflict","detail":"changed later"}]}`
	for format, want := range map[string]int{"table": 3, "wide": 99, "json": 99} {
		s := &verbsShell{replies: []string{reply}}
		out, err := s.run(t, "", "rollback", "create", "--request-id", "request-1", "--dry-run", "-o", format)
		if err != nil || strings.Count(out, "undo-") != want || !strings.Contains(out, "the share stays") || !strings.Contains(out, "rollback-conflict") {
			t.Errorf("-o %s printed %s, %v", format, out, err)
		}
	}
}

func TestStepsListEachCascadeAndFindingOnce(t *testing.T) {
	const rest = `"warnings":["w"],"findings":[{"code":"c","pointer":"","detail":"d","fix":"f"}]`
	s := &verbsShell{replies: []string{
		`{"cascades":["a","b"],"has_more":true,"next_cursor":"9-5",` + rest + `}`,
		`{"has_more":true,"next_cursor":"9-3"}`,
		`{"cascades":["b","c"],` + rest + `}`,
	}}

	out, err := s.run(t, "", "rollback", "create", "--request-id", "request-1", "--mode", "fields", "-o", "json")
	if want := `"cascades":["a","b","c"],` + rest + "}\n"; err != nil || !strings.HasSuffix(out, want) {
		t.Errorf("three steps printed %s, %v; want %s", out, err, want)
	}
}

func TestRollbackNamesTheModeFieldsAfterADryRun(t *testing.T) {
	const kept = `{"denied":["e"],"reasons":[{"code":"rollback-conflict","entity":"object","target_id":"o"}],` +
		`"findings":[{"code":"whole-objects","pointer":"/mode","detail":"d","fix":"use the mode fields"}]}`
	for target, want := range map[string]bool{"o": true, "other": false} {
		s := &verbsShell{replies: []string{kept, `{"ranges":[{"target_id":"` + target + `"}]}`}}
		out, err := s.run(t, "", "rollback", "create", "--request-id", "request-1", "--partial", "-o", "json")
		if err != nil || strings.Contains(out, "mode fields") != want {
			t.Errorf("the mode undoes %s, and the command printed %s, %v; want a suggestion: %t", target, out, err, want)
		}

		if input := string(s.calls[1].Input); !strings.Contains(input, `"dry_run":true,"mode":"fields"`) {
			t.Errorf("the second call has %s, want a dry run in the mode fields", input)
		}
	}
}
