//go:build e2e

package main

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"testing"
)

// A program of b4788ed wrote this directory: a bulk call whose answer was too large to be
// stored is in its log, and stopped the node at each start. Now the node applies it.
func TestLogWithLargeAnswerIsApplied(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts a process")
	}
	dir := filepath.Join(unpack(t, "testdata/large-answer-b4788ed.tar.gz"), "poisoned")
	d := startDev(t, "--data", dir)
	d.dir = dir
	var page struct{ Total int }
	r := &recording{t: t, url: d.URL, Names: map[string]string{"root": d.token(t)}}
	a := r.ask(call{As: "root", Method: http.MethodGet, Path: "/v1/objects?limit=1&count=exact"})
	if err := json.Unmarshal(a.Body, &page); err != nil || page.Total != 500 {
		t.Errorf("%d objects, want 500: %s %v", page.Total, a.Body, err)
	}
}
