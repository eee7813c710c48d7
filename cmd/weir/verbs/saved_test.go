package verbs_test

import (
	"strings"
	"testing"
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

func TestSavedNamesOfHeadersAreNotSent(t *testing.T) {
	for headers, wantSent := range map[string]bool{"[X-Team]": false, "{X-Team: blue}": true} {
		s := &verbsShell{}
		if _, err := s.run(t, savedWebhook+"headers: "+headers, "webhook", "update", "-f", "-"); err != nil {
			t.Fatal(err)
		}

		if input := string(s.calls[0].Input); strings.Contains(input, "headers") != wantSent {
			t.Errorf("a file with the headers %s became %s; want headers: %t", headers, input, wantSent)
		}
	}
}
