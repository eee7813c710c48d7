package model_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestDiffWarnsOfRenamesWithoutACorrectEntry(t *testing.T) {
	t.Parallel()

	const text = `app: a
types:
  note:
    renamed: {}
    schema:
      $defs: {home: {properties: {zip: {type: string}, next: {$ref: "#/$defs/home"}}}}
      properties: {phone: {}, homes: {items: {$ref: "#/$defs/home"}}}
`

	w := newWorld(t)
	w.apply(text, plain)

	for _, c := range []struct {
		edits []string
		want  string
	}{
		{[]string{"phone: {}", "phone: {}, mobile: {}"}, ""},
		{[]string{"phone: {}, ", ""}, ""},
		{[]string{"phone: {}", "mobile: {}"}, "renamed: {data.phone: data.mobile}"},
		{[]string{"phone: {}", "phone: false, mobile: {}"}, "renamed: {data.phone: data.mobile}"},
		{[]string{"homes:", "places:"}, "loses data.homes and gains data.places;"},
		{[]string{"zip:", "code:"}, "data.homes.zip"},
		{[]string{"phone: {}", "mobile: {}", "{}", "{data.phone: data.mobile}"}, ""},
		{[]string{"homes:", "places:", "{}", "{data.homes: data.places}"}, ""},
		{[]string{"phone: {}", "mobile: {}", "{}", "{data.phone: data.cell, data.cell: data.mobile}"}, ""},
		{[]string{"phone: {}", "phone: {}, mobile: {}", "{}", "{data.phnoe: data.mobile}"}, "write data.phone"},
		{[]string{"phone: {}", "phone: {}, mobile: {}", "{}", "{data.Phone: data.mobile}"}, "write data.phone"},
		{[]string{"phone: {}", "phone: {}, mobile: {}", "{}", "{data.telefon: data.mobile}"}, "correct the path"},
	} {
		got := w.diff(edited(t, text, c.edits...), plain).Findings.Error()
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("with the edits %q, the diff has the findings %q, want %q", c.edits, got, c.want)
		}
	}
}

func TestApplyWarnsOfOtherGuardsThatLoseTheirField(t *testing.T) {
	t.Parallel()

	const text = `app: a
types:
  note:
    schema: {properties: {a: {}, b: {}}}
    unique: {own: {paths: [data.b], per: creator}}
    rules: {own: {redactions: {data.b: {}}}}
`

	w := newWorld(t)
	w.apply(text, plain)
	w.do("rule.create", `{"name":"by hand","rule_type":"redaction","effect":"deny",`+
		`"conditions":{"redactions":{"data.b":{}}},"targets":[{"target_type":"object_type","target_id":"note"}]}`)

	plan := w.applied("app: a\ntypes: {note: {schema: {properties: {a: {}}}}}", prune)
	testkit.Contains(t, plan.Findings.Error(), `"by hand"`)
	if len(plan.Findings) != 1 {
		t.Errorf("the apply has the findings %v, want none of the guards that it has removed", plan.Findings)
	}
}

func TestNewFieldOfARecursiveSchemaIsNoRename(t *testing.T) {
	t.Parallel()

	const text = `app: a
types:
  filter:
    schema:
      properties: {title: {type: string}, where: {$ref: "#/$defs/f"}}
      $defs:
        f:
          type: object
          properties:
            {all: {$ref: "#/$defs/f"}, any: {$ref: "#/$defs/f"}, but: {$ref: "#/$defs/f"}, not: {$ref: "#/$defs/f"}}
`

	w := newWorld(t)
	w.apply(text, plain)

	if got := w.diff(edited(t, text, "{all:", "{name: {}, all:"), plain).Findings; len(got) > 0 {
		t.Errorf("the diff has the findings %.300v, want none", got)
	}
}

func TestEarlierRenameIsNoFindingInANewCluster(t *testing.T) {
	t.Parallel()

	const text = `app: a
types: {note: {renamed: {data.name: data.title}, schema: {properties: {title: {}, date: {}}}}}
`

	if got := newWorld(t).diff(text, plain).Findings; len(got) > 0 {
		t.Errorf("the diff has the findings %v, want none", got)
	}
}
