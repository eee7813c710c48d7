//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// Expressions of dashboards are JSON strings. Expressions of rules are in single quotes.
	inJSON   = regexp.MustCompile(`"expr": "((?:[^"\\]|\\.)*)"`)
	inRules  = regexp.MustCompile(`expr: '([^']*)'`)
	recorded = regexp.MustCompile(`record: (\S+)`)
	// notMetrics matches names in an expression that are not metrics.
	notMetrics = regexp.MustCompile(`\{[^}]*\}|\[[^\]]*\]|\b(?:on|group_left)\s*\([^)]*\)|\b(?:and|or|unless|offset \w+)\b|\b[a-z_]+\s*(?:by\s*\([^)]*\)\s*)?\(`)
	named      = regexp.MustCompile(`[a-zA-Z_][a-zA-Z0-9_:]*`)
)

// All metrics in dashboards and rules exist on a node.
func TestMonitoringAsksForWhatThereIs(t *testing.T) {
	afterOthers(t)
	root().ask(t, "POST", "/v1/audit/witnesses", object{
		"name": "nobody", "url": "http://127.0.0.1:1", "allow_internal": true,
		"verifier_key": "witness.example/w1+7e136b5c+BAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f",
	}).good(t)
	defer root().ask(t, "DELETE", "/v1/audit/witnesses/nobody", nil)
	known := map[string]bool{"up": true} // Prometheus itself records it
	until(t, "a call outside", func(context.Context) bool {
		for node := range 3 {
			for name := range scrape(t, node) {
				name, _, _ = strings.Cut(name, "{")
				known[name] = true
			}
		}
		return known["circuit_breaker_state"] && known["http_client_requests_total"]
	})
	files, err := filepath.Glob("../../deploy/grafana/*.json")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	rules, err := os.ReadFile("../../deploy/prometheus/weir.rules.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range recorded.FindAllStringSubmatch(string(rules), -1) {
		known[m[1]] = true
	}
	check := func(file string, expressions [][]string) {
		if len(expressions) == 0 {
			t.Errorf("%s asks for nothing", file)
		}
		for _, m := range expressions {
			names := named.FindAllString(notMetrics.ReplaceAllString(strings.ReplaceAll(m[1], `\"`, `"`), " "), -1)
			if len(names) == 0 {
				t.Errorf("%s: no metric in %s", file, m[1])
			}
			for _, name := range names {
				if !known[name] && !strings.HasPrefix(name, "weir_connector_") { // these need a partner; package server tests them
					t.Errorf("%s: no node has %s", file, name)
				}
			}
		}
	}
	check("rules", inRules.FindAllStringSubmatch(string(rules), -1))
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !json.Valid(b) {
			t.Errorf("%s is no JSON", file)
		}
		check(filepath.Base(file), inJSON.FindAllStringSubmatch(string(b), -1))
	}
}

// The service level objectives are computed over the responses of all nodes, each counted
// once.
func TestObjectives(t *testing.T) {
	requests := func() int64 {
		var out object
		until(t, "a reply of each node within its second", func(context.Context) bool {
			out = root().must(t, "GET", "/v1/admin/slo", nil)
			return len(out["nodes"].([]any)) == 3
		})

		public := out["objectives"].([]any)[0].(map[string]any)
		if public["class"] != "public" || public["target"] != json.Number("0.999") {
			t.Errorf("the first objective is %v", public)
		}
		return num(public["requests"])
	}

	before := requests()
	for node := range 3 {
		root().at(t, node, "GET", "/v1/me", nil).good(t)
	}
	if now := requests(); now != before+3 {
		t.Errorf("%d requests after %d and 3 more", now, before)
	}
}
