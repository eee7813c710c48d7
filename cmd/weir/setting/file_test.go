package setting_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/cmd/weir/setting"
)

// values reads a file of settings, and returns the texts in force.
func values(file string) (map[string]string, error) {
	list, err := setting.Source{
		Flag: func(string) (string, bool) { return "", false }, Env: func(string) string { return "" },
		File: strings.NewReader(file), FileName: "weir.conf",
	}.Values()
	texts := map[string]string{}
	for _, v := range list {
		texts[v.Name] = v.Text
	}
	return texts, err
}

func TestFileSyntax(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, row := range []struct{ name, line, setting, want, problem string }{
		{"plain", `data = /srv/my data`, "data", "/srv/my data", ""},
		{"comment", "data = /srv/weir\t# the state", "data", "/srv/weir", ""},
		{"comment behind a no-break space", "data = /srv/weir\u00A0# the state", "data", "/srv/weir", ""},
		{"# without white space before it", `data = /srv/weir#1`, "data", "/srv/weir#1", ""},
		{"quotes", `data = "/srv/weir"`, "data", "/srv/weir", ""},
		{"quotes and comment", `data = "/srv/weir # 1"   # the "state"`, "data", "/srv/weir # 1", ""},
		{"comment behind a number", `log-entries = 100 # few`, "log-entries", "100", ""},
		{"empty value", `min-free-bytes =`, "min-free-bytes", "2GiB", ""},
		{"byte-order mark and CRLF", "\uFEFFdata = /a\r\nlisten = a:1\r\n", "data", "/a", ""},
		{"comment in Latin-1", "# B\xFCro\ndata = /a", "data", "/a", ""},
		{"address with quotes", `mail-from = "Weir" <weir@example.org>`, "mail-from", `"Weir" <weir@example.org>`, ""},
		{"address with #", `mail-from = Weir #1 <weir@example.org>`, "mail-from", "Weir #1 <weir@example.org>", ""},
		{"address and comment", `mail-from = weir@example.org # the sender`, "mail-from", "weir@example.org", ""},
		{"open quote", `data = "/srv/weir`, "", "", "weir.conf:1: data: has no closing quote"},
		{"text behind a quote", `data = "/srv" weir`, "", "", "weir.conf:1: data: has text after the closing quote"},
		{"comment right behind a quote", `data = "/srv"#x`, "", "", "weir.conf:1: data: has text after the closing quote"},
		{"closing quote only", `data = /srv"`, "", "", "weir.conf:1: data: has a quote at one end"},
		{"single quotes", `mail-user = 'weir'`, "", "", "weir.conf:1: mail-user: has a quote at one end"},
		{"typographic quotes", `data = “/srv”`, "", "", "weir.conf:1: data: has a quote at one end"},
		{"only a comment", `data = # the state`, "", "", "weir.conf:1: data: has a comment but no value"},
		{"comment of another syntax", `data = /srv ; the state`, "", "", "weir.conf:1: data: may contain a comment"},
		{"invisible character", "data = \u200B/srv", "", "", "weir.conf:1: data: contains an invisible character"},
		{"home directory", `data = ~/weir`, "", "", "weir.conf:1: data: begins with ~"},
		{"home directory in quotes", `tls-key = "~/weir.key"`, "", "", "weir.conf:1: tls-key: begins with ~"},
		{"variable", `data = $HOME/weir`, "", "", "weir.conf:1: data: begins with $"},
		{"URL", `data = file:///srv`, "", "", "weir.conf:1: data: is a URL"},
		{"line ends of CR", "# comment\rdata = /srv", "", "", "weir.conf:1: contains a line end that is neither LF nor CRLF"},
		{"Latin-1", "listen = a:1\ndata = /B\xFCro", "", "", "weir.conf: is not UTF-8 text: byte 10 of line 2 is not valid; save it as UTF-8"},
		{"UTF-16", "\xFF\xFEd\x00", "", "", "weir.conf: is UTF-16 text; save it as UTF-8"},
	} {
		t.Run(row.name, func(t *testing.T) {
			got, err := values(row.line)
			if row.problem != "" {
				if err == nil || !strings.HasPrefix(err.Error(), row.problem) {
					t.Errorf("got %v, want %s", err, row.problem)
				}
			} else if err != nil || got[row.setting] != row.want {
				t.Errorf("got %q, %v; want %q", got[row.setting], err, row.want)
			}
		})
	}
}

// Files of variables are often read without a shell, which would remove quotes.
func TestPathsInVariables(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, problem := range map[string]string{
		"/srv/my weir": "", `"/srv"`: "begins or ends with a quote", "'/srv'": "begins or ends with a quote", "/srv # the state": "may contain a comment",
		"/srv ": "begins or ends with white space", "~/weir": "begins with ~", "${HOME}/weir": "begins with $",
	} {
		s, err := load("", []string{"WEIR_DATA=" + text}, nil)
		if problem == "" && (err != nil || s.Data != text) || problem != "" && (err == nil || !strings.HasPrefix(err.Error(), "WEIR_DATA: "+problem)) {
			t.Errorf("%q is read as %q, %v", text, s.Data, err)
		}
	}
}

func TestMisspelledVariables(t *testing.T) {
	server, err := setting.Load(setting.Source{
		Flag: func(string) (string, bool) { return "", false }, Env: func(string) string { return "" },
		Environ: []string{
			"PATH=/bin", "WEIR_LISTEN=a:1", "WEIR_CLUSTER_KEY=k", "WEIR_CONFIG=weir.conf", "WEIR_SERVER=http://a", "WEIR_TOKEN=t", "WEIR_ACT_AS=a", "WEIR_S3_REGION=r",
			"WEIR_SERVICE_HOST=10.0.0.1", "WEIR_SERVICE_PORT=8420", "WEIR_SERVICE_PORT_HTTP=8420", "WEIR_PORT=tcp://10.0.0.1:8420", "WEIR_PORT_8420_TCP=tcp://10.0.0.1:8420",
			"WEIR_PORT_8420_TCP_PROTO=tcp", "WEIR_EU_SERVICE_HOST=10.0.0.1", "WEIR_EU_PORT=tcp://10.0.0.1:8420", "WEIR_EU_PORT_8420_TCP_ADDR=10.0.0.1",
			"WEIR_ORG=acme", "WEIR_NAMES=true",
			"WEIR_LISTN=a:1", "WEIR_DATA_DIR=/srv", "WEIR_CLUSTERKEY=secret", "WEIR_PORT=8420",
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, w := range server.Warnings {
		got = append(got, w.Error())
	}
	want := []string{
		"WEIR_CLUSTERKEY: is not a setting; did you mean WEIR_CLUSTER_KEY?",
		"WEIR_DATA_DIR: is not a setting; did you mean WEIR_DATA?",
		"WEIR_LISTN: is not a setting; did you mean WEIR_LISTEN?",
		"WEIR_PORT: is not a setting; see weir serve --help for a list",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
}

// Secrets are often copied or exported with white space around them.
func TestSecretsAreTrimmed(t *testing.T) {
	token := "weir_01890a5d0c1e7000a000000000000002_" + strings.Repeat("x", 43)
	s, err := load("", []string{"WEIR_ROOT_KEY= " + token + "\r\n"}, nil)
	if err != nil || s.RootKey != token {
		t.Errorf("root key %q, %v", s.RootKey, err)
	}
	for file, want := range map[string]string{"\uFEFFZürich\r\n": "Zürich", "Z\xFCrich\n": ""} {
		path := filepath.Join(t.TempDir(), "password")
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, _, err := (setting.Text{File: path}).Read("mail-password", "the password"); got != want || (err == nil) != (want != "") {
			t.Errorf("%q is read as %q, %v", file, got, err)
		}
	}
}

func FuzzFile(f *testing.F) {
	f.Add("data = \"/srv/weir\"  # the state\r\n")
	f.Add("\uFEFFmail-from = \"Weir\" <weir@example.org>\nlisten=a:1")
	f.Fuzz(func(t *testing.T, file string) {
		texts, err := values(file)
		if path := texts["data"]; err == nil && (strings.Contains(path, " #") && !strings.Contains(file, `"`) || strings.ContainsAny(path[:min(1, len(path))], "\"'~$")) {
			t.Errorf("%q is read as the path %q", file, path)
		}
	})
}
