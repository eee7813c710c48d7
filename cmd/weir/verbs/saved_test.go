package verbs_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

const (
	webhookID    = "whk_01890a5d0c1e7000a000000000000060"
	savedWebhook = "id: " + webhookID + "\nurl: https://example.org\nversion: 3\n"
	savedMasks   = "id: " + id + "\ntype: card\ndata: {number: '****1111'}\nredacted: [number]\nversion: 3\n"
)

func TestWarningsAboutSavedOutputs(t *testing.T) {
	for _, row := range []struct {
		name, args, file, reply string
		// want is a part of the warning, or empty for none.
		want string
	}{
		{"a current file", "webhook update", savedWebhook, `{"version":4}`, ""},
		{"a file that changes nothing", "webhook update", savedWebhook, `{"version":3}`, ""},
		{"an outdated file", "webhook update", savedWebhook, `{"version":5}`, "--if-match v3 refuses"},
		{"the version of a flag", "webhook update --if-match v4", savedWebhook, `{"version":5}`, ""},
		{"a file without a version", "webhook update " + webhookID, "url: https://example.org", `{"version":5}`, ""},
		{"a version that the node checks", "object update --version 4 --data {}", savedMasks, `{"version":5}`, ""},
		{
			"an outdated record in a batch", "webhook update", savedWebhook + "---\n" + savedWebhook,
			`{"results":[{"version":4},{"version":5}]}`, "standard input:7: the file has version 3",
		},
		{"masks in an update", "object update", savedMasks, `{"version":4}`, `redacted fields ["number"]`},
		{"masks in a copy", "object create", savedMasks, `{"version":1}`, `redacted fields ["number"]`},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := &verbsShell{replies: []string{row.reply}}
			out, err := s.run(t, row.file, strings.Fields(row.args+" -f - -o json")...)
			if err != nil {
				t.Fatal(err)
			}

			_, warning, warned := strings.Cut(out, "warning:")
			if warned != (row.want != "") || !strings.Contains(warning, row.want) {
				t.Errorf("weir %s printed %q, want the warning %q", row.args, out, row.want)
			}
		})
	}
}

func TestSavedNamesOfHeaders(t *testing.T) {
	const (
		team   = `{"name":"x-team","set_at":"2027-01-04T10:00:00Z"}`
		region = `{"name":"x-region","set_at":"2027-01-04T10:00:00Z"}`
	)

	for _, row := range []struct {
		name, args, headers string
		// stored are the headers in the response, and wantSent those in the request.
		stored, wantSent string
		wantWarning      bool
	}{
		{name: "unchanged", headers: "[" + team + "]", stored: team},
		{name: "one deleted", headers: "[" + team + "]", stored: team + "," + region, wantWarning: true},
		{name: "all deleted", headers: "", stored: team, wantWarning: true},
		{name: "lost with the origin", headers: "[" + team + "]", wantWarning: true},
		{name: "an empty list", headers: "[]", wantSent: "{}"},
		{name: "a map", headers: "{x-team: blue}", stored: team, wantSent: `{"x-team":"blue"}`},
		{name: "a flag", args: "--headers {}", headers: "[" + team + "]", wantSent: "{}"},
		{
			name:     "a list with values, which the node refuses",
			headers:  "[{name: x-team, value: blue}]",
			wantSent: `[{"name":"x-team","value":"blue"}]`,
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := &verbsShell{replies: []string{`{"version":4,"headers":[` + row.stored + `]}`}}
			args := strings.Fields("webhook update -f - -o json " + row.args)
			out, err := s.run(t, savedWebhook+"headers: "+row.headers, args...)
			if err != nil {
				t.Fatal(err)
			}

			if sent := string(canon.Peek(s.calls[len(s.calls)-1].Input, "headers")); sent != row.wantSent {
				t.Errorf("the file's headers %q were sent as %q, want %q", row.headers, sent, row.wantSent)
			}

			if warned := strings.Contains(out, "the headers now differ"); warned != row.wantWarning {
				t.Errorf("weir printed %q, want a warning: %t", out, row.wantWarning)
			}
		})
	}
}

// The advice to undo would revert an earlier request.
func TestNoWarningAboutARefusedFile(t *testing.T) {
	s := &verbsShell{err: fault.New(fault.PermissionDenied, "the object is redacted")}

	out, err := s.run(t, savedMasks, "object", "update", "-f", "-")
	if !fault.Is(err, fault.PermissionDenied) || strings.Contains(out, "undo") {
		t.Errorf("weir object update printed %q and returned %v, want only the refusal", out, err)
	}
}

func TestAdviceForVersionsInABatch(t *testing.T) {
	for noun, row := range map[string]struct{ file, want string }{
		"object":  {savedMasks, "write the version of each"},
		"webhook": {savedWebhook, "one object at a time"},
	} {
		s := &verbsShell{}

		_, err := s.run(t, row.file+"---\n"+row.file, noun, "update", "-f", "-", "--if-match", "v3")
		if err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("weir %s update with two records and --if-match returned %v, want %q", noun, err, row.want)
		}
	}
}
