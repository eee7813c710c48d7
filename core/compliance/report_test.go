package compliance_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
)

// drop removes all keys of a space.
func drop(space key.Space) func(*store) {
	return func(s *store) {
		s.eachKey(space, func(k key.Key, _ raw) bool {
			s.put(k, nil)
			return true
		})
	}
}

// change changes the first row of a space that fits.
func change[R any](space key.Space, fits func(*R) bool, fn func(*R)) func(*store) {
	return func(s *store) { editFirst(s, space, fits, fn) }
}

// failures contains a damage for the rows of the report that its key names, separated by semicolons.
var failures = map[string]func(*store){
	"compliance;migrations":                 change(key.Setting, nil, func(x *system.Settings) { x.Level-- }),
	"registry;every entity is registered":   change(key.Principal, nil, func(p *principal) { p.EntryID = "reg_01890a5d0c1e7000a000000000000099" }),
	"contracts":                             drop(key.ContractVersion),
	"objects;deletions leave a record":      drop(key.Tombstone),
	"passwords":                             func(s *store) { s.put(state.Key(key.Account, "ghost"), map[int]string{1: "ghost"}) },
	"sessions;every caller has an identity": change(key.Session, nil, func(x *session.Session) { x.PrincipalID = "ghost" }),
	"API keys;secrets do not leak":          func(s *store) { editFirst(s, key.Scope, nil, func(h *tenancy.Header) { h.Name = s.Root }) },
	"tenancy;nothing is shared by default":  change(key.Projection, nil, func(p *tenancy.Projection) { p.Level = op.None }),
	"tuples;revocation is immediate":        change(key.Membership, inOrganization, func(m *tenancy.Membership) { m.Status = tenancy.StatusRevoked }),
	"organizations":                         change(key.Membership, inOrganization, func(m *tenancy.Membership) { m.Replaces = ghost }),
	"settings":                              drop(setting.Spaces()[1]),
	"share links":                           drop(key.ShareDigest),
	"billing":                               change(key.Object, nil, func(h *objects.Header) { h.OrgID = "org_01890a5d0c1e7000a000000000000099" }),
	"access decisions":                      func(s *store) { s.unlist(s.kept) },
	"audit;every change is audited":         func(s *store) { s.tamper(5) },
	"temporal;changes can be rolled back": func(s *store) {
		s.put(state.Key(key.Reversal, "object", string(s.note), uint64(1)), map[int]any{1: "object", 2: s.note, 3: 1, 7: "aud_01890a5d0c1e7000a000000000000099"})
	},
	"environments":        change(key.Object, nil, func(h *objects.Header) { h.HomeID = "scp_01890a5d0c1e7000a000000000000099" }),
	"flow":                drop(flow.Spaces()[2]),
	"deployments":         change(deployments.Space, nil, func(d *deployments.Summary) { d.ObjectCount++ }),
	"secrets":             drop(key.SecretKey),
	"integrations":        change(integrations.Space, nil, func(p *integrations.Row) { p.Grants = []string{"object.delete"} }),
	"connectors":          drop(key.ConnectorAgreement),
	"scheduling":          change(key.Schedule, nil, func(x *scheduling.Row) { x.Cron = "" }),
	"jobs":                drop(key.JobIndex),
	"files":               change(key.Object, (*objects.Header).IsFile, func(h *objects.Header) { h.Type = "note" }),
	"tiers and retention": change(key.Object, nil, func(h *objects.Header) { h.ErasedAt = 1 }),
	"import and export;every change is versioned": func(s *store) { s.put(state.Key(key.ObjectVersion, s.imported, uint64(1)), nil) },
	"templates":     func(s *store) { s.forge(s.kept, 1, `[`) },
	"events":        change(key.Webhook, nil, func(e *webhook.Endpoint) { e.URL = "" }),
	"notifications": change(key.NotificationRule, nil, func(r *rule.Rule) { r.Recipients = rule.Recipients{} }),
	"identity": func(s *store) {
		s.Seal()
		testkit.Do(s.t, s.Admin(), erasure.Create.Call, erasure.CreateInput{SubjectID: "bob", Reason: "ticket 17"})
		space := key.Spaces()[slices.IndexFunc(key.Spaces(), func(x key.Space) bool { return x.Name == "erasure" })]
		editFirst(s, space, nil, func(e *erasure.Row) { e.ErasedAt = e.CreatedAt })
	},
	"rules;redaction, quotas and flags;deny rules take precedence": func(s *store) {
		hide := op.JSON(`{"redactions":{"n":{"strategy":"omit"}}}`)
		r := testkit.Do(s.t, s.Admin(), rules.Create.Call, rules.CreateInput{Name: "hide", Type: "redaction", Effect: rules.Deny, Conditions: hide})
		testkit.Do(s.t, s.Admin(), rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetObjectType, TargetID: "note"})
		drop(key.RuleRoster)(s)
	},
	"search and unique fields": func(s *store) {
		testkit.Call(s.t, s.Admin(), op.Call{Op: unique.Create.Name}, map[string]any{"type": "user", "name": "n", "paths": []string{"data.n"}, "per": "cluster"})
		id := testkit.Do(s.t, s.Admin(), objects.Create.Call, objects.CreateInput{Type: "user", Data: op.JSON(`{"n":1}`)}).ID
		edit(s, objectKey(id), s.header(id), func(h *objects.Header) { h.Lifecycle = objects.Tombstoned })
	},
}

func inOrganization(m *tenancy.Membership) bool { return m.Root != "" }

// report returns the report of the current state, and the outcomes of its layers, extensions and invariants by name.
func (s *store) report() (compliance.Report, map[string][]string) {
	s.t.Helper()
	out, err := compliance.Reporting.Answer(s.view(), compliance.ReportInput{Parts: "checks,layers"})
	if err != nil {
		s.t.Fatal(err)
	}
	r, outcomes := out.(compliance.Report), map[string][]string{}
	for _, l := range r.Layers {
		outcomes[l.Name] = append(outcomes[l.Name], l.Outcome)
	}
	for _, x := range slices.Concat(r.Extensions, r.Invariants) {
		outcomes[x.Name] = append(outcomes[x.Name], x.Outcome)
	}
	return r, outcomes
}

// Each layer, extension and invariant passes in an intact store, and fails after a damage of its rows.
func TestEachRowOfTheReportCanFail(t *testing.T) {
	t.Parallel()
	r, intact := newStore(t).report()
	numbers := slices.Compact(slicesx.Map(r.Layers, func(l compliance.Layer) uint64 { return l.Number }))
	if len(numbers) != 17 || len(r.Extensions) != 9 || len(r.Invariants) != 10 {
		t.Errorf("got the layers %v, %d extensions and %d invariants", numbers, len(r.Extensions), len(r.Invariants))
	}
	damaged := strings.Split(strings.Join(slices.Collect(maps.Keys(failures)), ";"), ";")
	for name, outcomes := range intact {
		if !slices.Equal(slices.Compact(outcomes), []string{compliance.Passed}) || !strings.Contains(r.Text, name) || !slices.Contains(damaged, name) {
			t.Errorf("%s is %v; it must pass, be in the text, and have a damage in failures", name, outcomes)
		}
	}
	for names, damage := range failures {
		t.Run(names, func(t *testing.T) {
			s := newStore(t)
			damage(s)
			r, outcomes := s.report()
			for name := range strings.SplitSeq(names, ";") {
				if !slices.Equal(slices.Compact(outcomes[name]), []string{compliance.Failed}) {
					t.Errorf("%s is %v:\n%s", name, outcomes[name], r.Text)
				}
			}
		})
	}
}

// Checks, layers, extensions and invariants show their rows, and are marked exactly if they have none.
func TestResultsWithoutRowsAreMarked(t *testing.T) {
	t.Parallel()
	s := &store{Solo: testkit.New(t), t: t}
	note := objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}
	for _, step := range []struct {
		write func()
		want  map[string]uint64
	}{
		{func() {}, map[string]uint64{"templates": 0, "import and export": 0, "search_integrity": 0, "sessions": 0, "every change is versioned": 0, "ownership": 0}},
		{func() { testkit.Do(t, s.Admin(), objects.Create.Call, note) }, map[string]uint64{"templates": 1, "import and export": 0, "search_integrity": 2, "every change is versioned": 2}},
		{func() {
			testkit.Do(t, s.Admin(), portable.Import.Call, portable.ImportInput{Items: []portable.ImportItem{{Type: note.Type, Data: note.Data}}})
		}, map[string]uint64{"templates": 2, "import and export": 1, "search_integrity": 4}},
	} {
		step.write()
		r, _ := s.report()
		marked := 0
		compare := func(name, outcome string, checked uint64, empty bool) {
			if want, ok := step.want[name]; ok && checked != want || outcome != compliance.Passed || empty != (checked == 0) {
				t.Errorf("%s is %s with %d rows and empty=%t; want %v", name, outcome, checked, empty, step.want)
			}
			if empty {
				marked++
			}
		}
		for _, x := range r.Checks {
			compare(x.Check, x.Outcome, x.Checked, x.Empty)
		}
		for _, x := range r.Layers {
			compare(x.Name, x.Outcome, *x.Checked, x.Empty)
		}
		for _, x := range slices.Concat(r.Extensions, r.Invariants) {
			compare(x.Name, x.Outcome, *x.Checked, x.Empty)
		}
		if got := strings.Count(r.Text, "passed (no rows)"); got != marked {
			t.Errorf("the text marks %d of %d results:\n%s", got, marked, r.Text)
		}
	}
}

// A later page does not know the rows of the earlier ones, so only the merged result can be marked.
func TestOnlyWholeChecksAreMarked(t *testing.T) {
	t.Parallel()
	s := &store{Solo: testkit.New(t), t: t}
	for in := (compliance.RunInput{Checks: "import_integrity"}); ; {
		page, f := compliance.RunPage(s.view(), in, 1)
		if f != nil || page.Items[0].Empty {
			t.Fatalf("%+v, %v", page, f)
		}
		if !page.HasMore {
			break
		}
		in.Cursor = string(page.NextCursor)
	}
	if r := resultOf(s.inParts(1), "import_integrity"); !r.Empty {
		t.Errorf("%+v", r)
	}
}
