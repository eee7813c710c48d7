package verbs_test

import (
	"strings"
	"testing"
)

func TestComplianceReportPrintsItsText(t *testing.T) {
	for format, want := range map[string]string{
		"table": "Compliance\npassed (no rows) \uFFFD\n",
		"json":  `"passed"`,
	} {
		s := &verbsShell{replies: []string{`{"passed":true,"text":"Compliance\npassed (no rows) \u001b"}`}}
		out, err := s.run(t, "", "compliance", "report", "-o", format)
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %v after\n%s", format, err, out)
		}
	}
}
