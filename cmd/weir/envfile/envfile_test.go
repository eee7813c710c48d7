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

func TestExpands(t *testing.T) {
	for text, want := range map[string]bool{`A=${C}`: true, `A="x$B"`: true, `A=pa$sword`: false, `A='$B'`: false, `A="\$B"`: false, `A=5$`: false} {
		if f, err := envfile.Parse([]byte("B=1\n" + text)); err != nil || f.Variables[1].Expands != want {
			t.Errorf("%s: got %+v, %v", text, f, err)
		}
	}
}

func TestReplaceKeepsTheRest(t *testing.T) {
	f, err := envfile.Parse([]byte("# database\r\nexport A = \"1\r\n2\"# old\r\nB=2 # port\r\n\r\nC=3"))
	if err != nil {
		t.Fatal(err)
	}
	want := "# database\r\nexport A = secret:a # old\r\nB=2 # port\r\n\r\nC=\"secret:c d\""
	if got := string(f.Replace(values{"A": "secret:a", "C": "secret:c d"})); got != want {
		t.Errorf("got %q, want %q", got, want)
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
