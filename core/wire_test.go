package core_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

//go:generate go test . -run TestWire|TestWhatApplyReads -update

var update = flag.Bool("update", false, "update the golden file")

const golden = "testdata/wire.golden"

// Log entries contain the name of an operation and the schema version of its input. A removed
// operation, or a changed input with the same schema version, would break existing logs.
func TestWire(t *testing.T) {
	now := written(core.NewCatalog())
	old, err := os.ReadFile(golden)
	if err != nil && !*update {
		t.Fatal(err)
	}
	for _, problem := range broken(sections(old), sections(now)) {
		t.Error(problem)
	}
	if t.Failed() {
		return // -update must not record incompatible changes
	}
	if *update {
		if err := os.WriteFile(golden, now, 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if !bytes.Equal(old, now) {
		t.Errorf("%s does not match the catalog; run go generate ./core", golden)
	}
}

func TestWireBreaks(t *testing.T) {
	const was = "a.b command 1\n\tid string required\n\tto string max=8 enum=a|b\n"
	tests := []struct {
		name, now string
		problems  int
	}{
		{"nothing changed", was, 0},
		{"one more operation", was + "a.c command 1\n", 0},
		{"gone", "", 1},
		{"changed under its number", "a.b command 1\n\tid string\n\tto string max=8 enum=a|b\n", 1},
		{"changed with a new number", "a.b command 2\n\tid string\n", 0},
		{"a word more", "a.b command 1\n\tid string required\n\tto string max=8 enum=a|b|c\n", 0},
		{"longer", strings.ReplaceAll(was, "max=8", "max=10"), 0},
		{"shorter", strings.ReplaceAll(was, "max=8", "max=7"), 1},
		{"a word less", "a.b command 1\n\tid string required\n\tto string max=8 enum=a\n", 1},
		{"a number taken back", "a.b command 0\n\tid string\n", 1},
		{"another kind", strings.ReplaceAll(was, "command", "query"), 1},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := broken(sections([]byte(was)), sections([]byte(test.now))); len(got) != test.problems {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestFurtherKindsOfIDsNeedALevel(t *testing.T) {
	const member = "a.b command 1\n\tto string "
	for kinds, problems := range map[string]int{
		"id=usr|svc":             1,
		"id=principal":           1,
		"id=usr|svc below=2:usr": 1,
		fmt.Sprintf("id=usr|svc below=%d:svc", system.Level): 1,
		fmt.Sprintf("id=usr|svc below=%d:usr", system.Level): 0,
	} {
		if got := broken(sections([]byte(member+"id=usr\n")), sections([]byte(member+kinds+"\n"))); len(got) != problems {
			t.Errorf("%s: got %q", kinds, got)
		}
	}
}

// section describes one operation in the golden file.
type section struct {
	name, kind, fields string
	schema             uint64
}

func sections(b []byte) (all []section) {
	for line := range strings.Lines(string(b)) {
		if strings.HasPrefix(line, "\t") {
			all[len(all)-1].fields += line
			continue
		}
		words := strings.Fields(line)
		schema, err := strconv.ParseUint(words[2], 10, 64)
		if err != nil {
			panic(err)
		}
		all = append(all, section{name: words[0], kind: words[1], schema: schema})
	}
	return all
}

// broken returns the incompatible differences between two versions of the golden file.
func broken(old, now []section) (problems []string) {
	byName := map[string]section{}
	for _, s := range now {
		byName[s.name] = s
	}
	for _, was := range old {
		is, there := byName[was.name]
		switch {
		case !there:
			problems = append(problems, was.name+" was removed; operations must be kept forever")
		case is.kind != was.kind:
			problems = append(problems, was.name+" has another kind")
		case is.schema < was.schema:
			problems = append(problems, was.name+" has a lower schema version")
		case is.schema == was.schema && !reads(is.fields, was.fields):
			problems = append(problems, was.name+" has a changed input; raise its Schema")
		}
	}
	return problems
}

// widened matches the kinds of IDs of a member that allows other ones below the newest feature level.
var widened = regexp.MustCompile(fmt.Sprintf(`id=\S+ below=%d:`, system.Level))

// widenedEnum matches the earlier words of an enum that has more of them at the newest feature level.
var widenedEnum = regexp.MustCompile(fmt.Sprintf(`(enum=\S+) below=%d:\S+`, system.Level))

// reads reports whether the fields accept all earlier inputs. Only additional enum values and
// longer texts are compatible; below their feature level the command rejects them, as binaries
// without them do. Further kinds of IDs must be declared with the newest level.
func reads(now, before string) bool {
	now, before = widenedEnum.ReplaceAllString(now, "$1"), widenedEnum.ReplaceAllString(before, "$1")
	is, was := strings.Fields(widened.ReplaceAllString(now, "id=")), strings.Fields(widened.ReplaceAllString(before, "id="))
	return slices.EqualFunc(is, was, func(is, was string) bool {
		if longer, ok := strings.CutPrefix(is, "max="); ok && strings.HasPrefix(was, "max=") {
			now, _ := strconv.Atoi(longer)
			before, _ := strconv.Atoi(was[len("max="):])
			return now >= before
		}
		words, enum := strings.CutPrefix(is, "enum=")
		if is == was || !enum || !strings.HasPrefix(was, "enum=") {
			return is == was
		}
		have := strings.Split(words, "|")
		return !slices.ContainsFunc(strings.Split(was[len("enum="):], "|"), func(word string) bool { return !slices.Contains(have, word) })
	})
}

// written returns the catalog in the format of the golden file.
func written(c *op.Catalog) []byte {
	var b bytes.Buffer
	for _, o := range c.Operations() {
		fmt.Fprintf(&b, "%s %s %d\n", o.Name, o.Kind, o.Schema)
		fields(&b, "\t", o.Input)
	}
	return b.Bytes()
}

var forms = map[op.Form]string{
	op.FormObject: "object", op.FormString: "string", op.FormInteger: "integer", op.FormBoolean: "boolean",
	op.FormArray: "array", op.FormMap: "map", op.FormJSON: "json", op.FormAny: "any",
}

func fields(b *bytes.Buffer, indent string, s *op.Shape) {
	if s == nil {
		return
	}
	for _, f := range s.Fields {
		if f.Unlogged {
			continue
		}

		b.WriteString(indent + f.Name + " " + forms[f.Form])
		for _, mark := range []struct {
			word string
			set  bool
		}{
			{"required", f.Required},
			{"path", f.Path},
			{"query", f.Query},
			{"prepared", f.Prepared},
			{"secret", f.Secret},
			{"nullable", f.Nullable},
			{"unsigned", f.Unsigned},
			{"format=" + f.Format, f.Format != ""},
			{"min=" + strconv.FormatInt(f.Min, 10), f.Min != 0},
			{"max=" + strconv.FormatInt(f.Max, 10), f.Max != 0},
			{"enum=" + strings.Join(f.Enum, "|"), len(f.Enum) > 0},
			{"id=" + strings.Join(f.Prefixes, "|"), len(f.Prefixes) > 0},
			{fmt.Sprintf("below=%d:%s", f.Widened, strings.Join(f.Earlier, "|")), len(f.Earlier) > 0},
			{fmt.Sprintf("below=%d:%d", f.Widened, f.EarlierMax), f.EarlierMax > 0},
		} {
			if mark.set {
				b.WriteString(" " + mark.word)
			}
		}
		b.WriteString("\n")
		fields(b, indent+"\t", f.Shape)
		if f.Elem != nil {
			b.WriteString(indent + "\t[] " + forms[f.Elem.Form] + "\n")
			fields(b, indent+"\t\t", f.Elem)
		}
	}
}
