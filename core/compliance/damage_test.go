package compliance_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	task "github.com/weir-store/weir/worker/unique"
)

func resultOf(results []compliance.Result, check string) compliance.Result {
	return results[slices.IndexFunc(results, func(r compliance.Result) bool { return r.Check == check })]
}

// tableSpaces returns the key spaces of all tables and of all indexes.
func tableSpaces() (rows, indexes []key.Space) {
	for _, t := range state.Tables() {
		rows = append(rows, t.Space())
		indexes = append(indexes, t.Indexes()...)
	}
	slices.SortFunc(indexes, key.CompareSpaces)
	return slices.Compact(rows), slices.Compact(indexes)
}

// row_integrity reads each key of each table and index once, in pages of any size.
func TestEveryKeyIsChecked(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	keys := uint64(0)
	for _, space := range slices.Concat(tableSpaces()) {
		s.eachKey(space, func(key.Key, raw) bool {
			keys++
			return true
		})
	}
	for _, budget := range []int{50, 1_000_000} {
		if got := resultOf(s.inParts(budget), "row_integrity").Checked; got != keys {
			t.Errorf("checked %d of %d keys in pages of %d", got, keys, budget)
		}
	}
}

// Damage to any table or index is a violation, and all checks still reach their end.
func TestDamageDoesNotEndTheRun(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	rows, indexes := tableSpaces()
	for kind, x := range []struct {
		name   string
		spaces []key.Space
		value  any
		// found is false for a damage that can leave a consistent store.
		found bool
	}{
		{"an undecodable row", rows, raw{0xFF}, true},
		{"a row without fields", rows, map[int]any{}, false},
		{"a missing row", rows, nil, false},
		{"a dangling index", indexes, raw(objectKey("obj_01890a5d0c1e7000a000000000000099")), true},
		{"a missing index key", indexes, nil, true},
	} {
		for i, space := range x.spaces {
			k, intact := s.firstKey(space)
			if k == nil || (kind+i)%size.Of(3, 1) != 0 {
				continue
			}
			s.put(k, x.value)
			out, err := compliance.Reporting.Answer(s.view(), compliance.ReportInput{Parts: "checks,registry"})
			if err != nil {
				t.Fatalf("%s in %s: %v", x.name, space.Name, err)
			}
			r := out.(compliance.Report)
			if !r.Complete || len(r.Checks) != len(compliance.Names()) || x.found && (r.Passed || resultOf(r.Checks, "row_integrity").Found == 0) {
				t.Errorf("%s in %s:\n%s", x.name, space.Name, r.Text)
			}
			s.put(k, intact)
		}
	}
}

// ownDefects are damaged rows, with the check that must report each and a part of its report.
var ownDefects = []struct {
	name, check, want string
	damage            func(s *store)
}{
	{"a template that is not JSON", "template_integrity", "are not a JSON object", func(s *store) {
		s.forge(s.kept, 1, `{"n":`)
	}},
	{"a template of another size", "template_integrity", "do not have the recorded size", func(s *store) {
		edit(s, state.Key(key.ObjectVersion, s.kept, uint64(1)), s.version(s.kept, 1), func(x *objects.Version) { x.Size++ })
	}},
	{"a template with another author", "template_integrity", "another author than the object", func(s *store) {
		edit(s, state.Key(key.ObjectVersion, s.kept, uint64(1)), s.version(s.kept, 1), func(x *objects.Version) { x.CreatedBy = "bob" })
	}},
	{"a template without its key", "template_integrity", "it has no content key", func(s *store) {
		s.Seal()
		id := testkit.Do(s.t, s.Admin(), objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{"n":1}`)}).ID
		s.put(state.Key(key.ContentKey, string(id)), nil)
	}},
	{"an object that queries miss", "search_integrity", "the queries of its owner do not find it", func(s *store) {
		s.unlist(s.kept)
	}},
	{"an object that queries find for a stranger", "search_integrity", "under another type, owner or parent", func(s *store) {
		s.put(state.Key(key.ObjectOwner, "bob", "note", s.kept), raw(objectKey(s.kept)))
	}},
	{"a missing object that queries find", "search_integrity", "queries find it, but it does not exist", func(s *store) {
		s.put(objectKey(s.kept), nil)
	}},
	{"an object that queries find without a share", "search_integrity", "into which it is not shared", func(s *store) {
		s.put(state.Key(key.ProjectionType, s.child, "note", s.kept), raw(state.Key(key.Projection, s.child, s.note)))
	}},
	{"a share under another type", "search_integrity", "do not find it under its type", func(s *store) {
		share := state.Key(key.Projection, s.child, s.note)
		find := func(v state.View) (*tenancy.Projection, bool) { return tenancy.Projected(v, s.child, s.note) }
		edit(s, share, find, func(p *tenancy.Projection) { p.ObjectType = "memo" })
		s.put(state.Key(key.ProjectionType, s.child, "note", s.note), nil)
		s.put(state.Key(key.ProjectionType, s.child, "memo", s.note), raw(share))
	}},
	{"an object with an outdated time", "search_integrity", "but its newest version was written at", func(s *store) {
		edit(s, objectKey(s.note), s.header(s.note), func(h *objects.Header) { h.UpdatedAt-- })
	}},
	{"an import with other data", "import_integrity", "has other data than the import wrote", func(s *store) {
		s.forge(s.imported, 1, `{"n":9}`)
	}},
	{"an import with another author", "import_integrity", "another author than the import", func(s *store) {
		edit(s, state.Key(key.ObjectVersion, s.imported, uint64(1)), s.version(s.imported, 1), func(x *objects.Version) { x.CreatedBy = "bob" })
	}},
	{"an import with another type", "import_integrity", "imported with another type", func(s *store) {
		edit(s, objectKey(s.imported), s.header(s.imported), func(h *objects.Header) { h.Type = "note" })
	}},
	{"a session that has lost its end", "session_integrity", "only one of revoked_at and revoke_reason", change(key.Session, nil, func(x *session.Session) {
		x.Reason = session.ByLogout
	})},
	{"a password in plain text", "account_integrity", "is not a hash", func(s *store) {
		s.put(state.Key(key.Account, "bob"), map[int]string{1: "bob", 2: "Correct-Horse-7"})
	}},
	{"a share link that has lost its end", "share_link_integrity", "is still in effect", func(s *store) {
		k, value := s.firstKey(key.Share)
		var fields map[int]any
		if err := state.Unmarshal(value, &fields); err != nil {
			s.t.Fatal(err)
		}
		fields[10] = "alice" // revoked_by
		s.put(k, fields)
	}},
	{"a scope without its entry beside a role", "registry_completeness", "the scope refers to the registry entry", func(s *store) {
		testkit.Do(s.t, s.Admin(), role.Create.Call, role.CreateInput{Name: "reader", Permissions: []op.Permission{op.ReadAudit}})
		editFirst(s, key.Scope, nil, func(h *tenancy.Header) { h.EntryID = "reg_01890a5d0c1e7000a000000000000099" })
	}},
	{"scopes in a cycle", "scope_boundaries", "scopes above it", func(s *store) {
		edit(s, state.Key(key.Scope, s.scope), func(v state.View) (*tenancy.Header, bool) { return tenancy.Find(v, s.scope) }, func(h *tenancy.Header) { h.ParentID = s.child })
	}},
	{"a file that is its own parent", "file_integrity", "cannot have files", change(key.Object, (*objects.Header).IsFile, func(h *objects.Header) {
		h.ParentID = h.ID
	})},
}

// Each check finds a damage of its own subject, which version_integrity accepts.
func TestChecksHaveTheirOwnSubject(t *testing.T) {
	t.Parallel()
	for _, x := range ownDefects {
		t.Run(x.name, func(t *testing.T) {
			s := newStore(t)
			x.damage(s)
			results := s.inParts(1_000_000)
			if r := resultOf(results, x.check); r.Outcome != compliance.Failed || !strings.Contains(strings.Join(r.Violations, "\n"), x.want) {
				t.Errorf("%+v", r)
			}
			if r := resultOf(results, "version_integrity"); r.Outcome != compliance.Passed {
				t.Errorf("%+v", r)
			}
		})
	}
}

// A check that meets a dangling index reports that row, and examines the following ones.
func TestCheckContinuesAfterDamage(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	intact := resultOf(s.inParts(1_000_000), "decision_agreement")
	s.put(state.Key(key.Projection, s.child, s.note), nil)
	results := s.inParts(1_000_000)
	r := resultOf(results, "decision_agreement")
	if r.Checked != intact.Checked || !strings.Contains(strings.Join(r.Violations, "\n"), "refers to a missing row") {
		t.Errorf("want %d rows and the index in %+v", intact.Checked, r)
	}
	checkParts(t, s, results)
}

// Further pages name a revision, whose time comes from the audit trail.
func TestRevisionOfDamagedTrailHasItsTime(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	revision, size := s.Engine.Published(), audit.Size(s.view())
	want := audit.TimeAt(s.view(), revision)
	s.put(state.Key(key.Audit, size/2+1), raw{0xFF}) // a binary search reads it first
	if got := audit.TimeNear(s.view(), revision); got != want {
		t.Errorf("the time is %s, want %s", got, want)
	}
}

func TestFilesWithoutAnyKeyAreFound(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	drop(blob.Spaces()[2])(s)
	v := s.view()
	v.Sealer = s.Sealer()
	page, err := compliance.RunPage(v, compliance.RunInput{Checks: "file_integrity"}, 1000)
	if err != nil || page.Items[0].Outcome != compliance.Failed {
		t.Errorf("%+v, %v", page, err)
	}
}

// The limits of the parser are not damage.
func TestTemplateBeyondLimitsIsAWarning(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	s.forge(s.kept, 1, strings.Repeat(`{"a":`, 100)+"1"+strings.Repeat("}", 100))
	if r := resultOf(s.inParts(1_000_000), "template_integrity"); r.Outcome != compliance.Passed || len(r.Warnings) != 1 {
		t.Errorf("%+v", r)
	}
}

// Templates, imports and searched objects that users write pass all checks, with and without sealing.
func TestWrittenObjectsAreNeverAViolation(t *testing.T) {
	t.Parallel()
	for _, sealed := range []bool{false, true} {
		s := &store{Solo: testkit.New(t), t: t}
		if sealed {
			s.Seal()
		}
		alice := s.User("alice")
		const odd = `Größe "a", b`
		testkit.Call(t, s.Admin(), op.Call{Op: unique.Create.Name}, map[string]any{"type": odd, "name": "n", "paths": []string{"data.n"}, "per": "cluster"})
		for turns, more := new(unique.Turns), true; more; {
			var err error
			more, err = task.Step(t.Context(), s.Gateway, turns)
			if err != nil {
				t.Fatal(err)
			}
		}
		items := []portable.ImportItem{
			{Type: odd, Data: op.JSON(`{"n":"\u0000","operation":"x","metadata.commitment":"y"}`), Reason: `","target_id":"`},
			{Type: odd, Data: op.JSON(`{"n":"\u0000","merged":true}`)},
			{Type: "weir.file", Data: op.JSON(`{}`)},
		}
		testkit.Do(t, alice, portable.Import.Call, portable.ImportInput{Items: items, Key: "n", DryRun: true})
		imported := testkit.Do(t, alice, portable.Import.Call, portable.ImportInput{Items: items, Key: "n"}).Items[0].ID
		testkit.Do(t, s.User("bob"), portable.Import.Call, portable.ImportInput{Items: []portable.ImportItem{{ID: imported, Type: odd, Data: op.JSON(`{}`)}}})
		testkit.Do(t, alice, objects.Delete.Call, objects.DeleteInput{ID: imported})
		testkit.Do(t, alice, objects.Create.Call, objects.CreateInput{Type: "template", Data: op.JSON(`{"type":7,"data":"{{x}}"}`)})

		// A run reads one revision while the objects go on changing.
		changing := testkit.Do(t, alice, objects.Create.Call, objects.CreateInput{Type: odd, Data: op.JSON(`{"n":1}`)})
		at := strconv.FormatUint(s.Published(), 10)
		testkit.Do(t, alice, objects.Update.Call, objects.UpdateInput{ID: changing.ID, Data: op.JSON(`{"n":2}`)})
		if report := testkit.Call(t, s.Admin(), op.Call{Op: compliance.Reporting.Name, At: at}, map[string]any{}); report["passed"] != true {
			t.Errorf("sealed=%t, at an earlier revision:\n%s", sealed, report["text"])
		}

		page, err := compliance.Run.Call(t.Context(), s.Admin(), compliance.RunInput{})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range page.Items {
			if r.Outcome != compliance.Passed {
				t.Errorf("sealed=%t: %+v", sealed, r)
			}
		}
		if r := resultOf(page.Items, "import_integrity"); r.Checked != 2 {
			t.Errorf("sealed=%t: want the two imported versions in %+v", sealed, r)
		}
	}
}

func TestAllChecksCanBeNamed(t *testing.T) {
	t.Parallel()
	testkit.Call(t, testkit.New(t).Admin(), op.Call{Op: compliance.Run.Name}, map[string]any{"checks": strings.Join(compliance.Names(), ",")})
}
