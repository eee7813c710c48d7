package search_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// examined is the part of a list or a count that reports mistakes.
type examined struct {
	Findings []op.GuardFinding
	Warning  string
}

// String returns the code, the pointer and the fix of each finding.
func (e examined) String() string {
	var all []string
	for _, f := range e.Findings {
		all = append(all, f.Code+" "+f.Pointer+": "+f.Fix)
	}

	return strings.Join(all, "\n")
}

// examine runs a list, or a count if the input has one of its parameters.
func (s *store) examine(as urn.ID, in input) (e examined, err error) {
	name := "object.list"
	if in["group_by"] != nil || in["sum"] != nil {
		name = "object.count"
	}

	err = s.try(s.t.Context(), as, op.Call{Op: name}, in, &e)

	return e, err
}

func newMusicStore(t *testing.T) *store {
	s := newStore(t, 2)
	for _, text := range []string{
		`{"type":"artist","schema":{"properties":{"name":{"type":"string"}}}}`,
		`{"type":"album","references":[{"path":"data.artist_id","type":"artist"}],"schema":{"properties":{
			"title":{"type":"string"},"artist_id":{"type":"string"},"total":{"type":"number"},"extra":{"type":"object"},
			"tags":{"type":"array","items":{"type":"string"}},"status":{"enum":["open","sold"]}}}}`,
	} {
		var in input
		if err := json.Unmarshal([]byte(text), &in); err != nil {
			t.Fatalf("failed to parse %s: %v", text, err)
		}

		s.must(root, "contract.set", in)
	}

	s.create(ann, "review", input{})

	return s
}

func TestQueriesAreComparedWithTheirContracts(t *testing.T) {
	t.Parallel()

	s := newMusicStore(t)
	for _, c := range []struct{ parameter, text, want string }{
		{"filter", "data.title = 'a' AND data.total BETWEEN 1 AND 2 AND data.tags LIKE 'a%' AND data.extra.x = 1", ""},
		{"filter", "data.artist_id->data.name = data.title OR data.status IN ('open') OR data.total IS NULL", ""},
		{"filter", "id IN (SELECT data.album FROM review) AND data.artist_id IN (SELECT id FROM artist)", ""},
		{"filter", "data.artist_id->id = null OR data.title IN ('2024/05/report.pdf', '2027.3.1', '2027')", ""},
		{"filter", "data.titel = 'a'", "path-undeclared /filter: write data.title"},
		{"filter", "data.year IS NULL", "path-undeclared /filter"},
		{"filter", "data.total > '10'", "value-impossible /filter"},
		{"filter", "data.tags IN ('a', 5)", "value-impossible /filter"},
		{"filter", "data.status = 'opn'", "value-impossible /filter"},
		{"filter", "data.total LIKE '1%'", "value-impossible /filter"},
		{"filter", "data.total > time('2027-03-01')", "value-impossible /filter"},
		{"filter", "data.total = data.title", "value-impossible /filter"},
		{"filter", "data.artist_id.name != 'Queen'", "path-enters-reference /filter: write data.artist_id->data.name"},
		{"filter", "data.artist_id->data.nmae = 'a'", "path-undeclared /filter: write data.name"},
		{"filter", "data.artist_id->data.name = 5", "value-impossible /filter"},
		{"filter", "data.total->data.name = 'a'", "path-not-id /filter"},
		{"filter", "data.artist_id IN (SELECT id FROM artists)", `type-unknown /filter: write the type "artist"`},
		{"filter", "data.artist_id IN (SELECT id FROM musician)", "type-unknown /filter"},
		{"filter", "data.artist_id IN (SELECT id FROM artist WHERE data.nam = 'a')", "path-undeclared /filter"},
		{"filter", "data.total IN (SELECT data.name FROM artist)", "value-impossible /filter"},
		{"filter", "version = '3'", "condition-never-matches /filter"},
		{"filter", "data.total BETWEEN 5 AND 1", "condition-never-matches /filter"},
		{"order", "lower(data.Title)", "path-undeclared /order: write data.title"},
		{"order", "-referrers(album:data.artist)", "path-undeclared /order"},
		{"fields", "data.totl", "path-undeclared /fields: write data.total"},
		{"expand", "data.total", "path-not-id /expand"},
		{"referrers", "albums:data.artist_id", "type-unknown /referrers"},
		{"group_by", "data.status,month(data.total)", "value-impossible /group_by"},
		{"sum", "data.title", "value-impossible /sum"},
		{"type", "albums", `type-unknown /type: write the type "album"`},
		{"type", "musician", ""},
	} {
		in := input{"type": "album", c.parameter: c.text}
		got, err := s.examine(ann, in)
		if err != nil || !strings.HasPrefix(got.String(), c.want) || len(got.Findings) != min(len(c.want), 1) {
			t.Errorf("%s=%s has the findings %q, %v, want %q", c.parameter, c.text, got, err, c.want)
		}

		if (got.Warning == "") != (c.want == "") {
			t.Errorf("%s=%s has the warning %q, want one only with a finding", c.parameter, c.text, got.Warning)
		}

		in["strict"] = true
		if _, err := s.examine(ann, in); fault.Is(err, fault.ValidationFailed) != (c.want != "") {
			t.Errorf("%s=%s with strict returned %v, want a refusal only with a finding", c.parameter, c.text, err)
		}
	}
}

func TestStrictComparesAnEmptyTypeWithThoseInUse(t *testing.T) {
	t.Parallel()

	s := newMusicStore(t)
	if _, err := s.examine(ann, input{"type": "reviews", "strict": true}); !fault.Is(err, fault.ValidationFailed) {
		t.Errorf("a strict list of a misspelled type returned %v, want validation-failed", err)
	}

	s.must(ann, "object.delete", input{"id": s.create(ann, "albums", input{})})
	deleted := input{"type": "albums", "include": "tombstoned", "filter": "version = 9", "strict": true}
	if _, err := s.examine(ann, deleted); err != nil {
		t.Errorf("a strict list of a type with only deleted objects returned %v, want no error", err)
	}
}

func TestFindingsUseOnlyContractsThatTheCallerReads(t *testing.T) {
	t.Parallel()

	s := newMusicStore(t)
	org := s.must(bob, "org.create", input{}).Org.ID
	contract := input{"type": "deal", "schema": input{"properties": input{"amount": input{"type": "number"}}}}
	call := op.Call{Op: "contract.set", Trace: op.Trace{OrgID: org}}
	if err := s.try(t.Context(), bob, call, contract, nil); err != nil {
		t.Fatalf("failed to set the contract of the organization: %v", err)
	}

	s.must(bob, "org.add_member", input{"id": org, "usr_id": ann, "role": "editor"}) // only an offer

	for as, want := range map[urn.ID]int{bob: 1, ann: 0} {
		got, err := s.examine(as, input{"type": "deal", "filter": "data.amont > 1"})
		if err != nil || len(got.Findings) != want {
			t.Errorf("%s got the findings %q, %v, want %d", as, got, err, want)
		}
	}

	personal := op.Call{Op: "object.create", Trace: op.Trace{OrgID: op.Personal}}
	if err := s.try(t.Context(), bob, personal, input{"type": "deal", "data": input{"price": 2}}, nil); err != nil {
		t.Fatalf("failed to create a personal object: %v", err)
	}

	if got, err := s.examine(bob, input{"type": "deal", "filter": "data.price > 1"}); err != nil || got.Findings != nil {
		t.Errorf("a query of personal objects got the findings %q, %v, want none", got, err)
	}

	scope := s.must(root, "scope.create", input{"name": "public"}).ID
	s.must(root, "scope.update", input{"id": scope, "public": input{"read": "anyone"}})
	got, err := s.examine("", input{"type": "album", "scope_id": scope, "filter": "data.titel = 'a'"})
	if err != nil || got.Findings != nil {
		t.Errorf("a visitor got the findings %q, %v, want none", got, err)
	}

	got, err = s.examine(s.keyFor("object.list"), input{"type": "album", "filter": "data.titel = 'a'", "strict": true})
	if err != nil || got.Findings != nil || !strings.Contains(got.Warning, "contract.get") {
		t.Errorf("a key without contracts got %+v, %v, want only a warning that names the permission scope", got, err)
	}
}

func TestTimesThatCompareAsTextsAreFound(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	for range 5 { // so that an index skips them
		s.create(ann, "invoice", input{
			"rfc": "2027-03-01T16:46:00Z", "date": "2027-03-01", "local": "2027-03-01 16:46:00",
			"zoned": []string{"2027-03-01 16:46:00+02"}, "name": "x",
		})
	}

	s.create(bob, "invoice", input{"rfc": "2027-03-01 10:00:00"})
	s.must(bob, "object.transfer", input{"id": s.create(bob, "invoice", input{"rfc": "2027/03/01"}), "owner_id": ann})
	s.must(ann, "object.delete", input{"id": s.create(ann, "invoice", input{"date": "2027-03-01 10:00:00"})})

	for filter, want := range map[string]bool{
		"data.rfc > '2027-03-01 18:00:00+00'":               true,
		"data.rfc > time('2027-03-01 18:00:00+00')":         false,
		"data.rfc > '2027-03-01T18:00:00Z'":                 false,
		"data.rfc >= '2027-03' AND data.rfc < '2027-03-02'": false,
		"data.rfc BETWEEN '2027-02-01' AND '2027-03-01'":    true,
		"data.rfc = '2027-03-01'":                           true,
		"data.date BETWEEN '2027-02-01' AND '2027-03-01'":   false,
		"data.date IN ('2027-03-01')":                       false,
		"data.date >= '2027-03-01T00:00:00Z'":               true,
		"data.local >= '2027-03-01'":                        false,
		"data.local = '2027-03-01T16:46:00Z'":               true,
		"data.zoned < '2027-03-01'":                         true,
		"data.name = '2027-03-01T16:46:00Z'":                false,

		"id IN (SELECT id FROM invoice WHERE data.local > '2028-01-01T00:00:00Z')": true,
	} {
		got, err := s.examine(ann, input{"type": "invoice", "filter": filter})
		if err != nil || strings.HasPrefix(got.String(), "time-as-text /filter") != want {
			t.Errorf("%s has the findings %q, %v, want time-as-text: %t", filter, got, err, want)
		}
	}

	export := input{"filter": "data.rfc >= '2027-03-01'", "strict": true}
	if err := s.try(t.Context(), ann, op.Call{Op: "object.export"}, export, nil); err != nil {
		t.Errorf("a strict export beside an offer with another spelling returned %v, want no error", err)
	}

	for _, filter := range []string{"data.rfc >= '2027-03-01'", "created_at >= '2027-03-01'"} {
		got, err := s.examine(ann, input{"type": "invoice", "filter": filter, "time_zone": "Asia/Tokyo"})
		if err != nil || len(got.Findings) != 1 {
			t.Errorf("%s in another zone has the findings %q, %v, want one", filter, got, err)
		}
	}
}

func TestHiddenTimesCauseNoFinding(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	scope := s.must(bob, "scope.create", input{"name": "books"}).ID
	s.must(bob, "scope.add_member", input{"id": scope, "principal_id": ann, "role": "viewer"})
	s.must(bob, "object.create", input{"type": "invoice", "data": input{"at": "2027-03-01 10:00"}, "scope_id": scope})
	testkit.Hide(t, s.Admin(), ann, `{"at":{"strategy":"omit"}}`)

	for as, want := range map[urn.ID]int{bob: 1, ann: 0} {
		got, err := s.examine(as, input{"scope_id": scope, "filter": "data.at > '2027-03-01T00:00:00Z'"})
		if err != nil || len(got.Findings) != want {
			t.Errorf("%s got the findings %q, %v, want %d", as, got, err, want)
		}
	}
}

func TestAQueryOfAHiddenFieldWarns(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	scope := s.must(bob, "scope.create", input{"name": "books"}).ID
	membership := s.must(bob, "scope.add_member", input{"id": scope, "principal_id": ann, "role": "viewer"}).ID
	s.must(ann, "offer.accept", input{"id": membership})

	first := s.must(bob, "object.create", input{"type": "invoice", "data": input{}, "scope_id": scope}).ID
	s.must(bob, "object.create", input{"type": "invoice", "data": input{"of": first}, "scope_id": scope})
	testkit.Hide(t, s.Admin(), ann, `{"pin":{"strategy":"omit"}}`)

	for _, c := range []struct{ parameter, text, want string }{
		{"filter", "data.of IS NULL", ""},
		{"filter", "data.pin IS NULL", "hides data.pin "},
		{"order", "data.pin", "hides data.pin "},
		{"filter", "data.of->data.pin = 1", "hides data.of->data.pin "},
		{"filter", "id IN (SELECT id FROM invoice WHERE data.pin = 1)", "hides invoice:data.pin "},
		{"order", "referrers(invoice:data.pin)", "hides invoice:data.pin "},
		{"referrers", "invoice:data.pin", "hides invoice:data.pin "},
	} {
		in := input{"type": "invoice", "scope_id": scope, "strict": true, c.parameter: c.text}
		got, err := s.examine(ann, in)
		if err != nil || !strings.Contains(got.Warning, c.want) || (got.Warning == "") != (c.want == "") {
			t.Errorf("%s=%s has the warning %q, %v, want %q", c.parameter, c.text, got.Warning, err, c.want)
		}

		if got, err := s.examine(bob, in); err != nil || got.Warning != "" {
			t.Errorf("%s=%s warns the owner with %q, %v, want no warning", c.parameter, c.text, got.Warning, err)
		}
	}
}

func TestTimesAreInTheZoneOfTheQuery(t *testing.T) {
	t.Parallel()

	s := newStore(t, 1)
	for _, at := range []string{
		"2027-01-31T23:30:00Z", "2027-02-01", "2027-02-28 23:30:00", "2027-02-28 23:30:00+00", "2027-03-01T02:00:00Z",
		"2027-01-31T23:45:00Z", "soon",
	} {
		s.create(ann, "invoice", input{"at": at})
	}

	in := input{"filter": "data.at >= time('2027-02') AND data.at < time('2027-03')", "group_by": "month(data.at)"}
	for zone, want := range map[string]string{
		"UTC": `"2027-02":3`, "Europe/Berlin": `"2027-02":4`, "America/Lima": `"2027-02":4`,
	} {
		in["time_zone"] = zone
		if got := s.groupsOf(ann, in); got != want {
			t.Errorf("February in %s has the groups %s, want %s", zone, got, want)
		}
	}

	if got := s.count(ann, in).Warning; !strings.Contains(got, "not times") {
		t.Errorf("the count has the warning %q, want one about the value that is not a time", got)
	}

	if got := s.count(ann, input{"filter": "version = 1", "time_zone": "unused"}).Count; got != 7 {
		t.Errorf("counted %d objects with an unknown zone that has no effect, want 7", got)
	}
}

func TestLiteralsThatDoNotSuitTimesAndReferences(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	fields := input{"sent": input{"format": "date-time"}, "day": input{"format": "date"}, "order": input{}}
	s.must(root, "contract.set", input{
		"type": "bill", "schema": input{"properties": fields}, "references": []input{{"path": "data.order", "type": "bill"}},
	})
	s.must(root, "contract.set", input{"type": "memo", "schema": input{}})

	got, err := s.examine(ann, input{"type": "memo", "order": "-referrers(bill:data.order)"})
	if err != nil || !strings.HasPrefix(got.String(), "value-impossible /order") {
		t.Errorf("an order by referrers of another type has the findings %q, %v, want value-impossible", got, err)
	}

	for filter, want := range map[string]string{
		"created_at BETWEEN '2027-02-01' AND '2027-02-28'":          "date-as-instant",
		"updated_at <= time('2027-02')":                             "date-as-instant",
		"created_at = time('2027-02-28')":                           "date-as-instant",
		"created_at BETWEEN '2027-02-01' AND '2027-02-28 23:59:59'": "",
		"created_at > '2027-02-01' AND created_at < '2027-03-01'":   "",

		"data.sent BETWEEN time('2027-02-01') AND time('2027-02-28')": "date-as-instant",
		"data.day BETWEEN time('2027-02-01') AND time('2027-02-28')":  "",
		"data.sent > '2027-1-5'":              "time-as-text",
		"data.day > '31.01.2027'":             "value-impossible",
		"data.order IN (SELECT id FROM bill)": "",
		"data.order IN (SELECT id FROM memo)": "value-impossible",
		"data.order = 'Order 5'":              "value-impossible",
	} {
		got, err := s.examine(ann, input{"type": "bill", "filter": filter})
		if code, _, _ := strings.Cut(got.String(), " "); err != nil || code != want {
			t.Errorf("%s has the findings %q, %v, want %q", filter, got, err, want)
		}
	}
}
