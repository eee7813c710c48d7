package envfile_test

import (
	"maps"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/weir-store/weir/cmd/weir/envfile"
)

type values = map[string]string

func valuesOf(f *envfile.File) values {
	all := values{}
	for _, v := range f.Variables {
		all[v.Name] = v.Value
	}
	return all
}

var valid = []struct {
	name, text string
	want       values
}{
	{"empty", "", values{}},
	{"plain", "A=1\nB=two words\nC=\nD=x=y", values{"A": "1", "B": "two words", "C": "", "D": "x=y"}},
	{"Windows", "\uFEFFA=1\r\n\r\nB='x\r\ny'\r\n", values{"A": "1", "B": "x\ny"}},
	{"spaces", "  export\tA = 1 \n\t\nexport=2", values{"A": "1", "export": "2"}},
	{"comments", "# A=1\nB=x #y\nC=x#y\nD=#x\nE= #x\nF='#x'#y", values{"B": "x", "C": "x#y", "D": "#x", "E": "", "F": "#x"}},
	{"single quotes", `A='a\n"$B\'`, values{"A": `a\n"$B\`}},
	{"double quotes", `A="a\n\"\\n\$B\q'"`, values{"A": "a\n\"\\n$B\\q'"}},
	{"escaped single quotes", "A='it\\'s'\nB='it\\'#1'\nC='C:\\' # Ann's\nD='1\\'2\n3'", values{"A": "it's", "B": "it'#1", "C": `C:\`, "D": "1'2\n3"}},
	{"backticks", "A=`k3y #and the rest`\nB=`1\n2` # x\nC=`a`b\nD=`a", values{"A": "k3y #and the rest", "B": "1\n2", "C": "`a`b", "D": "`a"}},
	{"inner quotes", `A={"b": 'c'}`, values{"A": `{"b": 'c'}`}},
	{"several lines", "A=\"1\nB=2\n\"\nC=3", values{"A": "1\nB=2\n", "C": "3"}},
}

func TestParse(t *testing.T) {
	for _, row := range valid {
		f, err := envfile.Parse([]byte(row.text))
		if err != nil {
			t.Errorf("%s: %v", row.name, err)
		} else if got := valuesOf(f); !maps.Equal(got, row.want) {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

func TestErrorsNameTheLineWithoutItsValue(t *testing.T) {
	for text, want := range map[string]string{
		"A='1\n2'\nhunter2\n":                "line 3: is not of the form NAME=value",
		"A: hunter2":                         "line 1: is not of the form NAME=value",
		"\nA=\"hunter2\nB=2":                 "line 2: the value has no closing quote",
		`A="hunter2\`:                        "line 1: the value has no closing quote",
		`A="a"hunter2"`:                      "line 1: text follows the closing quote",
		"A=1\n#\nA=hunter2":                  "line 3: A is already set on line 1",
		"A=1\rB=hunter2\r":                   "has lines that end in CR",
		"\xFF\xFEA\x00":                      "is UTF-16 text",
		strings.Repeat("#", 1<<20) + "\nA=1": "is larger than 1 MiB",
	} {
		if _, err := envfile.Parse([]byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.40q: got %v, want %s", text, err, want)
		}
	}
}

func TestVariablesAndWarnings(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		text, want, warning string
		unexpanded          bool
	}{
		{text: `x${B}y${EARLIER}`, want: "x${B}y2"},
		{text: `"\n${EARLIER}"`, want: "\n2"},
		{text: `'${EARLIER} #\n'`, want: `${EARLIER} #\n`},
		{text: `5$ a\b`, want: `5$ a\b`},
		{`${C}`, "${C}", "keeps $", true},
		{`${A}`, "${A}", "keeps $", true},
		{`${B:-x}`, "${B:-x}", "keeps $", true},
		{`"x$B"`, "x$B", "keeps $", true},
		{`$HOME/certs`, "$HOME/certs", "keeps $", false},
		{`$2a$10$x`, "$2a$10$x", "keeps $", false},
		{`$${EARLIER}`, "$${EARLIER}", "keeps $", false},
		{`\${EARLIER}`, `\${EARLIER}`, "keeps $", false},
		{`$(date)`, "$(date)", "keeps $", false},
		{`"\${EARLIER}"`, "${EARLIER}", "replaces", false},
		{`"C:\temp"`, "C:\temp", "replaces", false},
		{`'a\\b'`, `a\\b`, "keeps the backslashes", false},
		{`'it\'s'`, "it's", "as a quote", false},
		{"`a`", "a", "backticks", false},
		{`a#b`, "a#b", "keeps #", false},
		{"a\u00a0", "a\u00a0", "space", false},
		{"a\rC=b", "a\rC=b", "carriage return", false},
	} {
		f, err := envfile.Parse([]byte("B=1\nA="+row.text), "EARLIER")
		if err != nil {
			t.Fatal(row.text, err)
		}
		v := f.Variables[1]
		got, err := v.Expand(values{"B": "${B}", "EARLIER": "2"})
		if err != nil || got != row.want || v.Unexpanded != row.unexpanded || !strings.Contains(v.Warning, row.warning) || row.warning == "" && v.Warning != "" {
			t.Errorf("%s: got %q, %v, %+v", row.text, got, err, v)
		}
	}
}

func TestExpandLimitsTheSize(t *testing.T) {
	t.Parallel()
	f, err := envfile.Parse([]byte("B=${A}${A}"), "A")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Variables[0].Expand(values{"A": strings.Repeat("x", envfile.MaxSize)}); err == nil {
		t.Error("a value of 2 MiB was accepted")
	}
}

func TestReplaceKeepsTheRest(t *testing.T) {
	t.Parallel()
	const plain = "# weir secret import --plain "
	for text, want := range map[string]string{
		"\uFEFF# database\r\nexport A = \"1\r\n2\"# old\nB=2 # port\r\n\r\nC=3": "\uFEFF# database\r\nexport A = secret:a # old\nB=2 # port\r\n\r\nC=\"secret:c d\"\r\n" + plain + "B\r\n",
		"D=1\r\n" + plain + "D\r\nA=1\r\nB=2\r\n":                               "D=1\r\n" + plain + "D,B\r\nA=secret:a\r\nB=2\r\n",
	} {
		f, err := envfile.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := string(f.Replace(values{"A": "secret:a", "C": "secret:c d"}, "B")); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// FuzzReplace checks that replacing one value of any file changes exactly that value.
func FuzzReplace(f *testing.F) {
	for _, row := range valid {
		f.Add(row.text, "secret:a", uint8(0))
		f.Add(row.text, "\" #$a\\\r\n", uint8(3))
	}
	f.Fuzz(func(t *testing.T, text, value string, which uint8) {
		file, err := envfile.Parse([]byte(text))
		if err != nil || len(file.Variables) == 0 || !utf8.ValidString(value) || strings.Contains(value, "\x00") {
			return
		}
		name, want := file.Variables[int(which)%len(file.Variables)].Name, valuesOf(file)
		want[name] = value
		changed, err := envfile.Parse(file.Replace(values{name: value}))
		if err != nil || !maps.Equal(valuesOf(changed), want) {
			t.Errorf("got %+v, %v; want %q", changed, err, want)
		}
	})
}
