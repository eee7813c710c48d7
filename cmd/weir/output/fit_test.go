package output

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/urn"
)

const (
	membership = "mem_01890a5d0c1e7000a000000000000009"
	ann        = "usr_01890a5d0c1e7000a00000000000000a"
	bob        = "usr_01890a5d0c1e7000a00000000000000b"
)

// onTerminal returns a table as a terminal of a width gets it.
func onTerminal(t rapid.TB, l Layout, width int, list string) string {
	t.Helper()
	p := l.printer(nil, Table)
	p.width = width
	if err := p.response(Table, []byte(list)); err != nil {
		t.Fatal(err)
	}
	return p.String()
}

func naming(names map[urn.ID]string) func([]urn.ID) map[urn.ID]string {
	return func([]urn.ID) map[urn.ID]string { return names }
}

func TestTablesFitTheScreen(t *testing.T) {
	const (
		plain = `[{"id":"obj_1","type":"note","hash":"0123456789"},{"id":"obj_2","type":"memo"}]`
		whole = "ID     TYPE  HASH\nobj_1  note  0123456789\nobj_2  memo\n"
		full  = `[{"id":"` + membership + `","user_id":"` + ann + `","status":"active","at":"2026-01-01T00:00:00.123456Z"}]`
		two   = `[{"n":1,"user_id":"` + ann + `"},{"n":2,"user_id":"` + bob + `"}]`
	)
	named := Layout{Names: naming(map[urn.ID]string{ann: "Ann"})}
	for _, row := range []struct {
		name, list string
		width      int
		layout     Layout
		want       string
	}{
		{"no terminal", plain, 0, Layout{}, whole},
		{"it fits", plain, 23, Layout{}, whole},
		{"the last one does not fit", plain, 22, Layout{}, "ID     TYPE\nobj_1  note\nobj_2  memo\n\ncolumns omitted: 1 (hash); use --output wide\n"},
		{"a very narrow terminal", plain, 3, Layout{}, "ID\nobj_1\nobj_2\n\ncolumns omitted: 2 (type, hash); use --output wide\n"},
		{
			"a usual value can be omitted", plain, 5,
			Layout{Columns: []string{"id", "hash!=0123456789"}},
			"ID\nobj_1\nobj_2\n\ncolumns omitted: 1 (hash); use --output wide\n",
		},
		{"an unusual one cannot", plain, 5, Layout{Columns: []string{"id", "type!=note"}}, "ID     TYPE\nobj_1  note\nobj_2  memo\n"},
		{
			"a name stands beside its ID", full, 0,
			Layout{Names: named.Names, Columns: []string{"user_id", "status"}},
			"USER_ID                               USER_NAME  STATUS\n" + ann + "  Ann        active\n",
		},
		{
			"a name replaces its ID", full, 80, named,
			"ID                                    USER  STATUS  AT\n" + membership + "  Ann   active  2026-01-01T00:00:00Z\n",
		},
		{
			"an ID without a name is omitted and not cut", full, 60,
			Layout{},
			"ID                                    STATUS\n" + membership + "  active\n\ncolumns omitted: 2 (user_id, at); use --output wide\n",
		},
		{
			"equal names do not replace their IDs", two, 45,
			Layout{Names: naming(map[urn.ID]string{ann: "Ann", bob: "ann"})},
			"N  USER\n1  " + ann + "\n2  " + bob + "\n",
		},
		{
			"a name that is an ID does not replace one", two, 45,
			Layout{Names: naming(map[urn.ID]string{ann: "Ann", bob: ann})},
			"N  USER\n1  Ann\n2  " + bob + "\n",
		},
		{
			"wide characters take two columns", `[{"a":"日本語","b":1},{"a":"e\u0301👩‍👩‍👧","b":2}]`, 0,
			Layout{},
			"A       B\n日本語  1\ne\u0301👩‍👩‍👧     2\n",
		},
		{
			"chosen columns are cut and not omitted", `[{"n":1,"data":{"a.b":"` + strings.Repeat("語", 20) + `","c":[{"d":1},{"d":2}]}}]`, 20,
			Layout{Chosen: Choice{"DATA.`a.b`", "data.c.d"}},
			"A.B            D\n語語語語語語…  [1,2]\n",
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := onTerminal(t, row.layout, row.width, row.list); got != row.want {
				t.Errorf("got\n%s\nwant\n%s", got, row.want)
			}
		})
	}
}

func TestLinesFitAndKeepTheirIDsAndCharacters(t *testing.T) {
	pieces := rapid.SliceOfN(rapid.SampledFrom([]string{"x", " ", "語", "e\u0301", "👩‍👩‍👧", "🇩🇪", `\u001b`, `\u2028`, ann}), 0, 30)
	intact := regexp.MustCompile("x| |語|e\u0301|👩‍👩‍👧|🇩🇪|\uFFFD|…|" + ann)
	rapid.Check(t, func(t *rapid.T) {
		// The space keeps a text from being an ID, which is never cut.
		text := func() string { return "x " + strings.Join(pieces.Draw(t, "text"), "") }
		list := `[{"id":"` + ann + `","name":"` + text() + `","a":"` + text() + `","b":"` + text() + `"}]`
		width := rapid.IntRange(48, 200).Draw(t, "width")
		row := strings.Split(onTerminal(t, Layout{}, width, list), "\n")[1]
		if rest := intact.ReplaceAllString(row, ""); rest != "" || textWidth(row) > width {
			t.Fatalf("%q has %d columns and the fragments %q", row, textWidth(row), rest)
		}
	})
}

func TestATerminalGetsEscapesInPlaceOfControls(t *testing.T) {
	const text, want = "a\x1b[2J\u009b\u202e\r\tb\r\n", `a\u001b[2J\u009b\u202e\u000d` + "\tb\r\n"
	if got := escapeControls(text); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
