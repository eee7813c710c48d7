//go:build e2e

package acceptance_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestPostgresMirrorGuide(t *testing.T) {
	t.Parallel()
	db := startPostgres(t)
	runGuide(t, "sql.md", db.environment("postgres", db.password)...)
}

// TestPostgresMirrorTables runs weir mirror without --follow.
func TestPostgresMirrorTables(t *testing.T) {
	t.Parallel()
	shared := newMirrorRig(t, 1)

	for name, test := range map[string]func(*mirrorRig){
		"values": mirrorValues, "names": mirrorNames, "contracts": mirrorContracts, "indexes": mirrorIndexes,
		"refusals": mirrorRefusals, "pages": mirrorPages,
	} {
		t.Run(name, func(t *testing.T) { test(&mirrorRig{shared.rig, t, shared.db}) })
	}
}

func mirrorValues(m *mirrorRig) {
	m.call(m.Root, "PUT /v1/contracts/value", `{"mode":"warn","schema":{"properties":{"s":{"type":"string"},
		"i":{"type":"integer"},"n":{"type":"number"},"b":{"type":"boolean"},"list":{"type":"array"},
		"at":{"type":"string","format":"date-time"},"day":{"type":"string","format":"date"}}}}`)
	for _, data := range []string{
		`{"s":"'); --\\ {é}","i":1e3,"n":0.10,"b":true,"list":[1],"at":"2027-03-01T12:00:00+23:00","day":"2027-03-01"}`,
		`{"s":"a\u0000","i":9223372036854775808,"n":1e131072,"b":"yes","list":["\u0000",{"\u0000":1}],"at":"now"}`,
		`{"s":"NULL","i":-9223372036854775808,"n":1e-16384,"at":"0000-01-01T00:00:00Z","day":"2027-02-30"}`,
	} {
		m.create(m.Root, "/v1/objects", `{"type":"value","data":%s}`, data)
	}

	out := m.copyOnce(0, m.Root, "--type", "value")
	expect(m.t, out, `the column "at" cannot store a value of obj_`, " and 1 more", "value: 3 rows, 3 written")
	m.expectSQL(`SELECT s, i, n, b, list, at, day, nulled FROM value ORDER BY id`,
		`'); --\ {é}|1000|0.10|t|[1]|2027-02-28 13:00:00+00|2027-03-01|`+"\n"+
			`||||[null, {}]|||["data", "s", "i", "n", "b", "list", "at"]`+"\n"+
			`NULL|-9223372036854775808||||||["data", "n", "at", "day"]`)
	m.expectSQL(`SELECT data FROM value ORDER BY id OFFSET 1 LIMIT 1`,
		`{"b": "yes", "i": 9223372036854775808, "n": null, "s": null, "at": "now", "list": [null, {}]}`)

	// An equal row is neither written nor locked.
	const versions = "SELECT xmin, xmax FROM value ORDER BY id"
	before, _ := m.psql(versions) // expectSQL reports an error
	expect(m.t, m.copyOnce(0, m.Root, "--type", "value", "-o", "json"), `"written":0`, `"code":"value-refused"`)
	m.expectSQL(versions, before)
}

func mirrorNames(m *mirrorRig) {
	long := strings.Repeat("é", 40)
	fields := []string{"id", "data_id", "xmin", "Name", "name", `a"b $1; --`, long + "a", long + "b", "", "\x00"}
	var properties, values []string
	for i, field := range fields {
		name := strings.ReplaceAll(fmt.Sprintf("%q", field), `\x00`, `\u0000`)
		properties = append(properties, name+`:{"type":"integer"}`)
		values = append(values, fmt.Sprintf("%s:%d", name, 1<<i))
	}

	m.call(m.Root, "PUT /v1/contracts/named", `{"schema":{"properties":{%s}}}`, strings.Join(properties, ","))
	m.create(m.Root, "/v1/objects", `{"type":"named","data":{%s}}`, strings.Join(values, ","))

	flags := []string{"--schema", `odd "one"`, "--type", "named,weir_mirror"}
	for _, name := range []string{`x"; DROP TABLE named, y; --`, long + "a", long + "b"} {
		m.create(m.Root, "/v1/objects", `{"type":%q,"data":{}}`, name)
		flags = append(flags, "--type", name)
	}

	m.copyOnce(0, m.Root, flags...)
	expect(m.t, m.copyOnce(0, m.Root, flags...), "named: 1 rows, 0 written")
	m.expectSQL(`SET search_path = "odd ""one""";
		SELECT data_id, data_xmin, "Name", name, "a""b $1; --" FROM named;
		SELECT sum(value::int) FROM named, jsonb_each(to_jsonb(named) - 'version') WHERE jsonb_typeof(value) = 'number';
		SELECT count(*) FROM "x""; DROP TABLE named, y; --";
		SELECT count(*) FROM pg_tables WHERE schemaname = current_schema()`, "2|4|8|16|32\n1023\n1\n6")
}

func mirrorContracts(m *mirrorRig) {
	const columns = `SELECT string_agg(column_name || ' ' || data_type, ', ' ORDER BY ordinal_position)
		FROM information_schema.columns WHERE table_name = 'item' AND ordinal_position > 9;`
	set := func(properties, more string) string {
		m.call(m.Root, "PUT /v1/contracts/item", `{"mode":"warn","schema":{"properties":{%s}}%s}`, properties, more)
		return m.copyOnce(0, m.Root, "--type", "item")
	}

	m.create(m.Root, "/v1/objects", `{"type":"item","data":{"old":"x","viewed":1,"indexed":2.5,"unused":true}}`)
	set(`"old":{"type":"string"},"viewed":{"type":"integer"},"indexed":{"type":"integer"},"unused":{}`, "")
	m.expectSQL(columns+`CREATE VIEW report AS SELECT old, viewed FROM item; CREATE INDEX by_indexed ON item (indexed);
		ALTER TABLE item ADD mine text; UPDATE item SET mine = 'kept'`,
		"old text, viewed bigint, indexed bigint, unused jsonb")

	const changed = `"new":{"type":"string"},"viewed":{"type":"number"},"indexed":{"type":"number"},"mine":{}`
	m.create(m.Root, "/v1/objects", `{"type":"item","data":{"new":"y"}}`)
	out := set(changed, `,"renamed":{"data.old":"data.new"}`)
	expect(m.t, out, `the column "old", which stays`, `"viewed" stays bigint`)
	m.expectSQL(columns+`SELECT old, new, indexed, mine FROM item ORDER BY id; SELECT count(*) FROM report;
		SELECT 'by_indexed'::regclass; DROP VIEW report`,
		"old text, viewed bigint, indexed numeric, mine text, new text, data_mine jsonb\n"+
			"x|x|2.5|kept\ny|y||\n2\nby_indexed")

	set(changed, "")
	m.expectSQL(columns, "viewed numeric, indexed numeric, mine text, new text, data_mine jsonb")
}

func mirrorIndexes(m *mirrorRig) {
	m.call(m.Root, "PUT /v1/contracts/tag", `{"schema":{"properties":{"a":{"type":"string"},"b":{"type":"string"}}}}`)
	first := m.create(m.Root, "/v1/objects", `{"type":"tag","data":{"a":"1","b":"1"}}`)
	second := m.create(m.Root, "/v1/objects", `{"type":"tag","data":{"a":"2","b":"2"}}`)
	m.copyOnce(0, m.Root, "--type", "tag")
	m.expectSQL(`ALTER TABLE tag ADD UNIQUE (a) DEFERRABLE INITIALLY DEFERRED; CREATE INDEX ON tag (b)`, "")

	var tooLong string
	for len(tooLong) < 8000 {
		tooLong += random()
	}

	m.call(m.Root, "PATCH /v1/objects/"+first, `{"a":"2"}`)
	m.call(m.Root, "PATCH /v1/objects/"+second, `{"a":"1","b":%q}`, tooLong)
	expect(m.t, m.copyOnce(0, m.Root, "--type", "tag"), `the column "b" cannot`)
	m.expectSQL(`SELECT a, b FROM tag ORDER BY id`, "2|1\n1|")

	m.create(m.Root, "/v1/objects", `{"type":"tag","data":{"a":"1","b":"3"}}`)
	expect(m.t, m.copyOnce(0, m.Root, "--type", "tag"), `the column "a" cannot`)
	m.expectSQL(`SELECT a, b, data->>'a', nulled FROM tag ORDER BY id`, "2|1|2|\n"+`||1|["a", "b"]`+"\n1|3|1|")
}

func mirrorRefusals(m *mirrorRig) {
	const conflict = 5

	ann := m.user("Ann")
	m.create(m.Root, "/v1/objects", `{"type":"card","data":{}}`)
	m.expectSQL(`CREATE TABLE own (id text PRIMARY KEY); INSERT INTO own VALUES ('x')`, "")
	expect(m.t, m.copyOnce(conflict, m.Root, "--type", "card", "--type", "own", "--replace"), "has not created it")
	m.expectSQL(`TABLE own; SELECT to_regclass('card') IS NULL`, "x\nt")

	m.copyOnce(0, m.Root, "--type", "card")
	expect(m.t, m.copyOnce(conflict, ann.token, "--type", "card"), "is a copy for root", "--replace")
	key := m.call(m.Root, "POST /v1/principals/root/keys", `{"name":"k","scopes":["object.list","contract.list"]}`)
	restricted := fmt.Sprint(key["token"])
	m.copyOnce(0, restricted, "--type", "card")
	m.expectSQL(`UPDATE weir_mirror SET cluster_id = 'other' WHERE table_name = 'card'`, "")
	expect(m.t, m.copyOnce(conflict, m.Root, "--type", "card"), "in the cluster other")
	m.expectSQL(`UPDATE weir_mirror SET entry_id = 'other' WHERE table_name = 'card'`, "")
	m.copyOnce(conflict, restricted, "--type", "card")
	expect(m.t, m.copyOnce(0, ann.token, "--type", "card", "--replace"), "card: 0 rows, 0 written, 1 deleted")
	expect(m.t, m.copyOnce(4, ann.token, "--type", "denied", "--all-data"), "data.read")

	// A table with the same name and columns is not the mirror's.
	m.expectSQL(`ALTER TABLE card RENAME TO former; CREATE TABLE card (LIKE former INCLUDING ALL)`, "")
	expect(m.t, m.copyOnce(conflict, ann.token, "--type", "card"), "has not created it")
	m.expectSQL(`DROP TABLE card; SELECT to_regclass('denied') IS NULL`, "t")

	m.awaitOutput(m.follow(ann.token, "--type", "card"), "card: 0 rows")
	expect(m.t, m.copyOnce(conflict, ann.token, "--type", "card"), "another weir mirror writes")
	expect(m.t, m.copyOnce(0, m.Root, "--type", "card", "--schema", "second", "--to", m.url("mirror:"+mirrorPassword)),
		"can see the password", "card: 1 rows")
	expect(m.t, m.copyOnce(1, m.Root, "--type", "card", "--to", m.url("stranger:"+mirrorPassword)),
		"authentication failed")
}

func mirrorPages(m *mirrorRig) {
	m.call(m.Root, "POST /v1/objects/bulk", `{"items":[%s{"type":"page","data":{}}]}`,
		strings.Repeat(`{"type":"page","data":{}},`, 449))
	expect(m.t, m.copyOnce(0, m.Root, "--type", "page"), "page: 450 rows, 450 written")

	// Each row gets a false successor, also at the ends of the pages.
	m.expectSQL(`INSERT INTO page (id) SELECT id || 'x' FROM page UNION VALUES ('a'), ('z');
		UPDATE page SET data = '[]' WHERE id = (SELECT max(id) FROM page WHERE version = 1)`, "")
	expect(m.t, m.copyOnce(0, m.Root, "--type", "page"), "page: 450 rows, 1 written, 452 deleted")
}
