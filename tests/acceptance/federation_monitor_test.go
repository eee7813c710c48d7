//go:build e2e

package acceptance_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The leader has the metrics that dashboards and alerts use, and the doctor checks from each node.
func TestFederationMonitoring(t *testing.T) {
	startsNodes(t)
	f := newFederation(t)
	a, b := f.connect(t, nil)
	b.receives(t, a.share(t, "invoice"))
	var wanted []string
	for _, file := range []string{"../../deploy/grafana/federation.json", "../../deploy/prometheus/weir.rules.yml"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile(`weir_connector_\w+`).FindAllString(string(text), -1) {
			wanted = append(wanted, name+`{connector="`+a.connector+`"`)
		}
	}
	wanted = append(wanted, `direction="sent",outcome="applied"} 1`, `weir_federation_requests_total{code="ok",name="pair"}`)
	settle(t, func() string {
		var all strings.Builder
		for node := range 3 {
			page, err := a.send(t.Context(), node, "GET", "/metrics", nil, "")
			if err != nil {
				return err.Error()
			}
			all.Write(page.body)
		}
		for _, sample := range wanted {
			if !strings.Contains(all.String(), sample) {
				return "no node has " + sample
			}
		}
		return ""
	})

	// ports returns the number of failed checks of a port, and the diagnosis.
	ports := func() (failed int, diagnosis object) {
		diagnosis = a.do(t, "doctor")
		for _, finding := range diagnosis["findings"].([]any) {
			if field(finding, "check") == "port" && field(finding, "side") == "partner" && field(finding, "endpoint") == f.Endpoint(f.b.index, 2) {
				failed++
			}
		}
		return failed, diagnosis
	}
	settle(t, func() string {
		_, diagnosis := ports()
		return difference(diagnosis, object{"healthy": true})
	})
	f.destabilize(t)
	if err := f.b.Kill(2); err != nil {
		t.Fatal(err)
	}
	if failed, diagnosis := ports(); failed != 3 {
		t.Errorf("want a closed port from each node, got %v", diagnosis)
	}
	if err := f.b.Start(2); err != nil {
		t.Fatal(err)
	}
}
