package access_test

import (
	"strings"
	"testing"
)

func TestReferencesBetweenImportsGetAWarning(t *testing.T) {
	t.Parallel()

	s := newConnected(t)
	s.ids["line"] = s.Receive("", "line", 1, `{"invoice":"obj_01890a5d0c1e7000a0000000000000f1"}`)
	s.must(`owner object.create {"type":"memo","data":{"line":"$line"}}`)

	const (
		step     = `"type":"line","filter":"data.invoice->data.total > 1"`
		subquery = `"type":"line","filter":"data.invoice IN (SELECT id FROM invoice)"`
	)

	for _, c := range []struct {
		call string
		want bool
	}{
		{`reader object.list {` + step + `}`, true},
		{`owner object.count {` + subquery + `}`, true},
		{`reader object.list {"expand":"data.invoice"}`, true},
		{`reader object.get {"id":"$line","expand":"data.invoice"}`, true},
		{`owner object.get {"id":"$import","referrers":"line:data.invoice"}`, true},
		{`owner object.list {"order":"referrers(line:data.invoice)"}`, true},
		{`reader object.count {"type":"line","group_by":"data.invoice->data.total"}`, true},
		{`owner object.list {"type":"memo","filter":"data.line->data.invoice->type = 'a'"}`, true},
		{`owner object.list {"type":"memo","filter":"data.line->type = 'line'"}`, false},
		{`owner object.list {"type":"memo","filter":"data.line IN (SELECT id FROM line)"}`, false},
		{`owner object.list {"type":"memo","expand":"data.line"}`, false},
		{`reader object.list {"type":"line","filter":"data.invoice != ''"}`, false},
		{`owner object.list {"type":"memo","filter":"data.line->data.invoice IN (SELECT id FROM invoice)"}`, true},
		{`owner object.list {"type":"invoice","filter":"id IN (SELECT data.line->data.invoice FROM memo)"}`, true},
		{`owner object.get {"id":"$line","referrers":"memo:data.line"}`, false},
		{`admin object.list {` + step + `}`, false},
		{`admin object.list {` + subquery + `}`, false},
	} {
		if out := s.must(c.call); strings.Contains(out, "the partner's IDs") != c.want {
			t.Errorf("%s = %s, want the warning: %t", c.call, out, c.want)
		}
	}
}
