package output

import "testing"

// On a terminal a table omits the columns that do not fit, but never the first one and the status.
func TestTablesFitTheScreen(t *testing.T) {
	const (
		plain = `[{"id":"obj_1","type":"note","hash":"0123456789"},{"id":"obj_2","type":"memo"}]`
		whole = "ID     TYPE  HASH\nobj_1  note  0123456789\nobj_2  memo\n"
		full  = `[{"id":"mem_01890a5d0c1e7000a000000000000009","user_id":"usr_01890a5d0c1e7000a00000000000000a","note":"0123456789","status":"active",
			"at":"2026-01-01T00:00:00.123456Z"}]`
	)
	for _, row := range []struct {
		name, list string
		width      int
		columns    []string
		want       string
	}{
		{"no terminal", plain, 0, nil, whole},
		{"it fits", plain, 23, nil, whole},
		{"the last one does not fit", plain, 22, nil, "ID     TYPE\nobj_1  note\nobj_2  memo\n\ncolumns omitted: 1; use --output wide to see them\n"},
		{"a very narrow terminal", plain, 3, nil, "ID\nobj_1\nobj_2\n\ncolumns omitted: 2; use --output wide to see them\n"},
		{
			"short references and times are enough", full, 101, nil,
			"ID                                    USER_ID            NOTE        STATUS  AT\n" +
				"mem_01890a5d0c1e7000a000000000000009  usr_0189…0000000a  0123456789  active  2026-01-01T00:00:00Z\n",
		},
		{
			"the status remains", full, 65, nil,
			"ID                                    USER_ID            STATUS\n" +
				"mem_01890a5d0c1e7000a000000000000009  usr_0189…0000000a  active\n\ncolumns omitted: 2; use --output wide to see them\n",
		},
		{
			"the member matters more than the scope", `[{"id":"a","scope_id":"s","x":null,"principal_id":"ann"}]`, 20, nil,
			"ID  PRINCIPAL_ID\na   ann\n\ncolumns omitted: 2; use --output wide to see them\n",
		},
		{"reasons", `[{"why":[{"via":"ownership"},{"via":"tuple"},{"via":"tuple"}]}]`, 80, nil, "WHY\nownership,tuple\n"},
		{"declared columns", full, 45, []string{"at", "user_id", "status"}, "AT                    USER_ID            STATUS\n2026-01-01T00:00:00Z  usr_0189…0000000a  active\n"},
	} {
		t.Run(row.name, func(t *testing.T) {
			v, err := parse([]byte(row.list), nil)
			if err != nil {
				t.Fatal(err)
			}
			b := textTable{width: row.width, columns: row.columns}
			v.show(&b)
			if b.String() != row.want {
				t.Errorf("got\n%s\nwant\n%s", b.String(), row.want)
			}
		})
	}
}
