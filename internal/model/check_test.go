package model_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/testkit"
)

func TestMistakesHaveTheirLineAndFix(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		from, to string
		line     int
		want     string
	}{
		{"app: crm\n", "", 1, "app: crm"},
		{"app: crm", "app: 12", 1, "in quotes"},
		{"scopes:", "scope:", 2, "write scopes"},
		{"  staff: {}", "\tstaff: {}", 3, "indent with spaces"},
		{"  staff: {}", "  staff: {}\n  staff: {}", 4, "duplicate name, first in line 3"},
		{"  staff: {}", "  staff: {}\n  \"staff \": {}", 4, "only in spaces"},
		{"  staff: {}", "  staff: {members: [ann]}", 3, "weir scope add-member"},
		{"public: anyone", "public: everyone", 4, "must be one of users, anyone"},
		{"public: anyone", "public: true", 4, "write users or anyone"},
		{"schema: {properties: {name: {type: string}}}", "schema: absent.json", 7, "absent.json cannot be read"},
		{"schema: {properties: {name: {type: string}}}", "schema:", 7, "schema is empty"},
		{"label:", "labels:", 8, "write label"},
		{"[data.name]", "[data.nmae]", 8, "data.name"},
		{"phone: {type: string}", "phone: {type: strnig}", 12, "type"},
		{"phone: {type: string}", "phone: {type: string, maxLenght: 9}", 12, "maxLength"},
		{"defaults: true", "defaults: yes", 16, "true or false"},
		{"per: organization", "per: organisation", 18, "write organization"},
		{"[data.email]", "[data.emial]", 18, "write data.email"},
		{"type: company,", "type: firm,", 20, `no type "firm"`},
		{"on_delete:", "ondelete:", 20, "write on_delete"},
		{"data.phone: {}", "data.Phone: {}", 22, "write data.phone"},
		{"{redactions: {data.phone: {}}}", "{redaction: {data.phone: {}}}", 22, "write redactions"},
		{"{redactions: {data.phone: {}}}", "", 22, "would deny everything"},
		{"{redactions: {data.phone: {}}}", "{conditions: }", 22, "would deny everything"},
		{"require_contracts: true", "require_contracts: ", 28, "has no value"},
		{"unless_member_of: staff", "unless_member_of: Staff", 23, "write staff"},
		{"of: staff", "of: scp_01890a5d0c1e7000a000000000000004", 23, "has no scope"},
		{"paths: [data.plan]", "action: delte", 23, "write delete"},
		{"paths: [data.plan]", "effect: allow, paths: [data.plan]", 23, "allow"},
		{"user.read", "user.raed", 25, "write user.read"},
		{"  desk:", "  admin:", 25, "exists"},
		{"${URL}", "${ULR}", 27, "ULR is not set"},
		{"${URL}", "${URL:-x}", 27, "write ${NAME}"},
		{"{{token}}", "{{tokn}}", 27, "tokn"},
		{"require_contracts", "seal_content", 28, "cannot be undone"},
		{"cluster:", "---\ncluster:", 28, "second document"},
	} {
		t.Run(c.to, func(t *testing.T) {
			t.Parallel()

			_, err := tryLoad(t, edited(t, crm, c.from, c.to))
			problems, _ := errors.AsType[model.Problems](err)
			if len(problems) == 0 || problems[0].Line != c.line || !strings.Contains(problems[0].String(), c.want) {
				t.Errorf("Load returned %v, want line %d with %q", err, c.line, c.want)
			}
		})
	}
}

func TestSavedFormsGiveTheSameModel(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(crm, plain)

	for _, text := range []string{
		"\ufeff" + crm,
		strings.ReplaceAll(crm, "\n", "\r\n"),
		"# a title\n\n---\n" + strings.ReplaceAll(crm, "\n", " \t\n\n"),
		edited(t, crm, "staff: {}", "staff:", "public: anyone", "public: {read: anyone}"),
		edited(t, crm, "{paths: [data.plan], unless_member_of: staff}",
			"{rule_type: access, effect: deny, conditions: {paths: data.plan, unless_member_of: staff}}"),
	} {
		w.expectChanges(text, prune)
	}
}

func TestWordsOfYAMLAreNames(t *testing.T) {
	t.Parallel()

	const text = "app: no\nscopes: {no: {}, 12: {}, true: {}}\n" +
		"types:\n  no:\n    schema: {properties: {no: {enum: [yes, no]}}}\n" +
		"    rules: {on: {paths: [data.no], unless_member_of: no}}\n"

	w := newWorld(t)
	w.apply(text, plain)
	w.Scope("no/no")
	w.Scope("no/true")

	pulled, _ := w.pull("")
	w.expectChanges(pulled, prune)
}

func TestSchemaFiles(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	file := write(t, dir, "model.yaml", "app: a\ntypes:\n  note: {schema: note.json}\n")
	write(t, dir, "note.json",
		"\ufeff{\r\n \"properties\": {\"b\": {\"type\": \"string\"},\r\n  \"a\": {\"minLenght\": 1}}}")

	_, err := model.Load(t.Context(), model.Source{Name: file})
	testkit.Contains(t, err.Error(), "note.json: line 3: ", "minLength")

	m, err := model.Load(t.Context(), model.Source{Name: file, Lenient: true})
	if err != nil || len(m.Warnings) != 1 {
		t.Fatalf("a lenient Load returned %v and the error %v, want one warning", m, err)
	}

	testkit.Contains(t, string(m.Types()[0].Schema), `{"b": {"type"`)
}

func TestWordsOfACluster(t *testing.T) {
	t.Parallel()

	text := edited(t, crm, "paths: [data.plan]", "principal_kind: robot, action: [approve, read]")
	_, err := tryLoad(t, text)
	testkit.Contains(t, fmt.Sprint(err), "line 23", "--strict=false")

	source := model.Source{Name: "-", Stdin: strings.NewReader(text), Getenv: getenv, Lenient: true}
	if _, err := model.Load(t.Context(), source); err != nil {
		t.Errorf("a lenient Load returned %v, want no error", err)
	}
}

func TestSchemaForEditors(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.apply(crm, plain)

	pulled, err := model.Pull(t.Context(), w.admin, "")
	if err != nil {
		t.Fatal(err)
	}

	file, err := pulled.JSON()
	if err != nil {
		t.Fatal(err)
	}

	schema, err := json.Marshal(model.Schema())
	if err != nil {
		t.Fatal(err)
	}

	for text, want := range map[string]bool{
		string(file): true,
		edited(t, string(file), `"per"`, `"pre"`):                        false,
		edited(t, string(file), `"restrict"`, `"forbid"`):                false,
		edited(t, string(file), `"redactions"`, `"redacted"`):            false,
		edited(t, string(file), `"require_contracts"`, `"seal_content"`): false,
	} {
		got := w.do("contract.validate", `{"type":"model","schema":%s,"data":%s}`, schema, text)
		if got["valid"] != want {
			t.Errorf("the schema returned %v for %s, want valid %t", got, text, want)
		}
	}
}

func TestSimilarTypesNeedASchemaEach(t *testing.T) {
	t.Parallel()

	const shop = "app: shop\ntypes:\n  card: {schema: {required: [n]}}\n  cart: {schema: {required: [n]}}\n"
	if _, err := tryLoad(t, shop); err != nil {
		t.Errorf("Load refused two similar types with schemas: %v", err)
	}

	if _, err := tryLoad(t, edited(t, shop, "cart: {schema: {required: [n]}}", "cart: {schema: {}}")); err == nil {
		t.Error("Load accepted a similar type with an empty schema")
	}
}
