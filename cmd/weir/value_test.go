//go:build e2e

package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// An empty value is not an absent flag: the command would use the live store, the key in
// the export, or the whole trail.
func TestEmptyValuesAreRefused(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	for _, args := range []string{
		"audit export --actor-id=", "audit export --target-id=", "audit export --scope-id=", "audit export --action=",
		"audit verify --file=", "audit verify --data=", "audit verify --file=trail.ndjson --key=", "compliance run --data=",
		"backup restore place --id=", "backup verify place --id=",
	} {
		t.Run(args, func(t *testing.T) {
			r := newProgram(t, "WEIR_SERVER="+server.URL).run("", strings.Fields(args)...)
			flag := args[strings.LastIndex(args, "--") : len(args)-1]
			if want := flag + ": must not be empty"; r.status != 2 || !strings.Contains(r.err, want) {
				t.Errorf("status %d, want 2 and %q\n%s%s", r.status, want, r.out, r.err)
			}
		})
	}
}
