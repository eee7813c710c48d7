package compliance_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// store is a small store that contains rows of every kind.
type store struct {
	*testkit.Solo
	t                     *testing.T
	scope, child, archive urn.ID
	note, gone, restored  urn.ID
	kept, secret          urn.ID
	imported              urn.ID
	plugin, listing       urn.ID
	// told is the tuple that allows ann to read the note.
	told urn.ID
}

func newStore(t *testing.T) *store {
	t.Helper()
	s := &store{Solo: testkit.New(t), t: t}
	alice, bob := s.User("alice"), s.User("bob")
	create := func(typ string) urn.ID {
		return testkit.Do(t, alice, objects.Create.Call, objects.CreateInput{Type: typ, Data: op.JSON(`{"n":1}`)}).ID
	}
	s.note, s.gone, s.restored, s.kept = create("note"), create("note"), create("memo"), create("note")
	testkit.Do(t, alice, objects.Update.Call, objects.UpdateInput{ID: s.note, Data: op.JSON(`{"n":2}`)})
	testkit.Do(t, alice, objects.Delete.Call, objects.DeleteInput{ID: s.gone})
	testkit.Do(t, alice, objects.Delete.Call, objects.DeleteInput{ID: s.restored})
	testkit.Do(t, alice, objects.Restore.Call, objects.RestoreInput{ID: s.restored})
	s.scope = testkit.Do(t, alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	s.child = testkit.Do(t, alice, tenancy.Create.Call, tenancy.CreateInput{Name: "below", ParentID: s.scope}).ID
	s.archive = testkit.Do(t, alice, tenancy.Create.Call, tenancy.CreateInput{Name: "old"}).ID
	for _, scope := range []urn.ID{s.child, s.archive} {
		testkit.Do(t, alice, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "bob", Role: tenancy.Editor})
		testkit.Do(t, alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: s.note, Level: "write"})
	}
	testkit.Do(t, alice, tenancy.Project.Call, tenancy.ProjectInput{ID: s.scope, ObjectID: s.restored})
	testkit.Do(t, alice, tenancy.Archive.Call, tenancy.ScopeInput{ID: s.archive})
	testkit.Do(t, bob, objects.Update.Call, objects.UpdateInput{ID: s.note, Data: op.JSON(`{"n":3}`)})
	testkit.Call(t, bob, op.Call{Op: "file.put", Body: strings.NewReader("x"), BodySize: 1}, map[string]any{"id": s.note, "key": "a"})
	s.rule(rules.Allow)
	testkit.Do(t, s.Admin(), tuple.Put.Call, tuple.PutInput{ObjectType: "doc", Rules: map[string][]tuple.Node{"viewer": {{Type: "this"}}}})
	testkit.Do(t, s.Admin(), contract.Set.Call, contract.SetInput{Type: "invoice", Schema: op.Value(`true`)})
	review := testkit.Do(t, alice, flow.Create.Call, flow.CreateInput{Name: "review", ScopeID: s.child, Stages: []flow.Stage{{Name: "draft"}}})
	testkit.Do(t, alice, flow.Move.Call, flow.MoveInput{ObjectInput: flow.ObjectInput{ID: review.ID, ObjectID: s.note}, To: "draft"})
	web := testkit.Do(t, alice, deployments.CreateTarget.Call, deployments.CreateTargetInput{
		Name: "web", ScopeID: s.child, Gates: []deployments.Gate{{Name: "staged", PipelineID: review.ID, Stage: "draft"}},
	})
	testkit.Do(t, alice, deployments.Create.Call, deployments.CreateInput{TargetInput: deployments.TargetInput{ID: web.ID}})
	testkit.Do(t, alice, setting.Set.Call, setting.SetInput{KeyInput: setting.KeyInput{ID: s.scope, Key: "flag.beta"}, Value: op.Value(`true`)})
	s.organization()
	s.connect()
	testkit.Do(t, alice, webhook.Create.Call, webhook.CreateInput{URL: "https://app.example/hooks"})
	testkit.Do(t, s.Admin(), rule.Create.Call, rule.CreateInput{EventTypes: []string{"*"}, Recipients: rule.Recipients{Principals: []urn.ID{"root"}}})
	report := job.Template{Definition: job.Definition{Queue: "reports", Name: "render"}}
	testkit.Do(t, alice, job.Enqueue.Call, job.EnqueueInput{Template: report})
	testkit.Do(t, alice, scheduling.Create.Call, scheduling.CreateInput{Settings: scheduling.Settings{Name: "daily", Timing: scheduling.Timing{Cron: "@daily"}}, Job: report})
	s.secret = testkit.Do(t, alice, secrets.Create.Call, secrets.CreateInput{Name: "db", Value: "one"}).ID
	testkit.Do(t, alice, secrets.Grant.Call, secrets.GrantInput{Input: secrets.Input{ID: s.secret}, HolderID: "bob"})
	s.extend()
	asked := testkit.Do(t, s.As(""), auth.Register.Call, auth.RegisterInput{Email: "ann@example.com", Password: "Correct-Horse-7"})
	testkit.Do(t, s.As(""), auth.Verify.Call, auth.VerifyInput{Token: asked.Token})
	testkit.Do(t, s.As(""), auth.Login.Call, auth.LoginInput{Identifier: "ann@example.com", Password: "Correct-Horse-7"})
	testkit.Do(t, alice, share.Create.Call, share.CreateInput{ObjectType: "obj", ObjectID: s.note, Relation: "viewer", ExpiresIn: 3600})
	s.imported = testkit.Do(t, alice, portable.Import.Call, portable.ImportInput{Items: []portable.ImportItem{{Type: "memo", Data: op.JSON(`{"n":1}`)}}}).Items[0].ID
	before := strconv.FormatUint(s.Engine.Published(), 10)
	testkit.Do(t, alice, objects.Update.Call, objects.UpdateInput{ID: s.imported, Data: op.JSON(`{"n":2}`)})
	testkit.Do(t, alice, temporal.Create.Call, temporal.CreateInput{Target: string(s.imported), At: before})
	return s
}

// extend publishes a listing, and installs it as an active plugin.
func (s *store) extend() {
	s.t.Helper()
	body := testkit.BodyOf(marketplace.Publish.Name)
	published := testkit.Call(s.t, s.Admin(), op.Call{Op: marketplace.Publish.Name, Body: bytes.NewReader(body), BodySize: int64(len(body))}, map[string]any{})
	s.listing = urn.ID(published["id"].(string))
	s.plugin = testkit.Do(s.t, s.Admin(), marketplace.Install.Call, marketplace.InstallInput{Input: marketplace.Input{ID: s.listing}}).ID
	testkit.Do(s.t, s.Admin(), integrations.Update.Call, integrations.UpdateInput{Input: integrations.Input{ID: s.plugin}, Grants: &[]string{"before:object.write"}})
	testkit.Do(s.t, s.Admin(), integrations.Activate.Call, integrations.Input{ID: s.plugin})
}

func (s *store) editPlugin(change func(*integrations.Row)) {
	edit(s, state.Key(integrations.Space, s.plugin), func(v state.View) (*integrations.Row, bool) { return integrations.Find(v, s.plugin) }, change)
}

func (s *store) editListing(change func(*marketplace.Row)) {
	edit(s, state.Key(marketplace.Space, s.listing), func(v state.View) (*marketplace.Row, bool) { return marketplace.Find(v, s.listing) }, change)
}

// rule binds a rule to an unused object type.
func (s *store) rule(effect string) {
	s.t.Helper()
	r := testkit.Do(s.t, s.Admin(), rules.Create.Call, rules.CreateInput{Name: effect, Type: "access", Effect: effect})
	testkit.Do(s.t, s.Admin(), rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: rules.TargetObjectType, TargetID: "unused"})
}

// TestContradiction verifies that a contradiction causes exactly one warning.
func TestContradiction(t *testing.T) {
	s := newStore(t)
	s.rule(rules.Deny)
	page, err := compliance.Run.Call(context.Background(), s.Admin(), compliance.RunInput{Checks: "rule_consistency"})
	if err != nil || len(page.Items) != 1 || page.Items[0].Outcome != compliance.Passed || len(page.Items[0].Warnings) != 1 {
		t.Errorf("%+v %v", page, err)
	}
}

// view returns the current state, with the cluster as the caller.
func (s *store) view() *op.View {
	s.t.Helper()
	snapshot, err := s.Engine.Snapshot(s.Engine.Published())
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(snapshot.Close)
	v, at := state.NewView(snapshot, s.Catalog.Wiring()), state.Time(s.Clock.Now().UnixMicro())
	return op.NewView(op.View{View: v, Now: v, Caller: op.Caller{ID: op.System}, Time: at, At: at, Authorizer: op.AuthorizerOf(v), Catalog: s.Catalog}, nil)
}

// raw is the value of an index key.
type raw []byte

// put writes a row directly, without an operation; nil removes it.
func (s *store) put(k key.Key, row any) {
	s.t.Helper()
	w := storage.Write{Key: k, Delete: row == nil, Volatile: key.Volatile(k)}
	if b, ok := row.(raw); ok {
		w.Value = b
	} else if row != nil {
		var err error
		if w.Value, err = state.Marshal(row); err != nil {
			s.t.Fatal(err)
		}
	}
	err := s.Engine.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: s.Engine.Published() + 1, Writes: []storage.Write{w}}}})
	if err != nil {
		s.t.Fatal(err)
	}
}

func objectKey(id urn.ID) key.Key { return state.Key(key.Object, id) }

// edit changes a row directly.
func edit[R any](s *store, k key.Key, find func(v state.View) (*R, bool), change func(*R)) {
	s.t.Helper()
	row, ok := find(s.view())
	if !ok {
		s.t.Fatal("there is no such row")
	}
	change(row)
	s.put(k, row)
}

// TestSound verifies that an empty store and a used one pass.
func TestSound(t *testing.T) {
	for name, s := range map[string]*store{"empty": {Solo: testkit.New(t), t: t}, "used": newStore(t)} {
		t.Run(name, func(t *testing.T) {
			page, err := compliance.Run.Call(context.Background(), s.Admin(), compliance.RunInput{})
			if err != nil || page.HasMore {
				t.Fatalf("%+v %v", page, err)
			}
			var names []string
			for _, r := range page.Items {
				names = append(names, r.Check)
				if r.Outcome != compliance.Passed || name == "used" && r.Checked == 0 {
					t.Errorf("%+v", r)
				}
			}
			if !slices.Equal(names, compliance.Names()) {
				t.Errorf("ran %v", names)
			}
		})
	}
}

// defects are damaged rows, with the check that must report each and a part of its report.
var defects = []struct {
	name, check, want string
	damage            func(s *store)
}{
	{"a principal without its entry", "registry_completeness", "refers to the registry entry", func(s *store) {
		edit(s, state.Key(key.Principal, "alice"), func(v state.View) (*principal, bool) { return findPrincipal(v, "alice") }, func(p *principal) { p.EntryID = "reg_01890a5d0c1e7000a000000000000099" })
	}},
	{"a changed entry", "trace_integrity", "entry 5", func(s *store) {
		s.tamper(5)
	}},
	{"an object of nobody's", "isolation_integrity", "its owner ghost does not exist", func(s *store) {
		edit(s, objectKey(s.note), s.header(s.note), func(h *objects.Header) { h.OwnerID = "ghost" })
	}},
	{"a membership that lies about its place", "isolation_integrity", "as the scopes above its own", func(s *store) {
		m := tenancy.Held(s.view(), s.child, "bob")[0]
		m.Above = nil
		s.put(state.Key(key.Membership, "bob", s.child, m.ID), m)
	}},
	{"a scope that lies about its depth", "scope_boundaries", "recorded depth is 7", func(s *store) {
		edit(s, state.Key(key.Scope, s.child), func(v state.View) (*tenancy.Header, bool) { return tenancy.Find(v, s.child) }, func(h *tenancy.Header) { h.Depth = 7 })
	}},
	{"a token in a name", "secret_hygiene", "contains what looks like a secret", func(s *store) {
		edit(s, state.Key(key.Scope, s.scope), func(v state.View) (*tenancy.Header, bool) { return tenancy.Find(v, s.scope) }, func(h *tenancy.Header) { h.Name = s.Root })
	}},
	{"a deleted object without its tombstone", "tombstone_integrity", "has 0 open tombstones", func(s *store) {
		edit(s, objectKey(s.note), s.header(s.note), func(h *objects.Header) { h.Lifecycle = objects.Tombstoned })
	}},
	{"an agent without a key", "agent_integrity", "exactly one key", func(s *store) {
		edit(s, state.Key(key.Principal, "bob"), func(v state.View) (*principal, bool) { return findPrincipal(v, "bob") }, func(p *principal) { p.UserID = "alice" })
	}},
	{"a grant that the manifest lacks", "plugin_integrity", "its manifest does not ask for", func(s *store) {
		s.editPlugin(func(p *integrations.Row) { p.Grants = append(p.Grants, "object.delete") })
	}},
	{"a hook of a suspended plugin", "plugin_integrity", "before-hooks in effect differ", func(s *store) {
		s.editPlugin(func(p *integrations.Row) { p.Status = integrations.Suspended })
	}},
	{"a listing without a version", "listing_integrity", "it lacks a version", func(s *store) {
		s.editListing(func(l *marketplace.Row) { l.Published++ })
	}},
	{"a public listing that lists omit", "listing_integrity", "lists do not show it", func(s *store) {
		s.editListing(func(l *marketplace.Row) { l.Visibility = marketplace.Public })
	}},
	{"a change without a trace", "trace_coverage", "the audit trail has no entry for it", func(s *store) {
		edit(s, state.Key(key.ObjectVersion, s.note, uint64(2)), s.version(s.note, 2), func(x *objects.Version) { x.CreatedAt++ })
	}},
	{"a trace of what is not there", "trace_coverage", "which does not exist", func(s *store) {
		s.put(objectKey(s.note), nil)
	}},
	{"a row that an index does not name", "row_integrity", "the row is missing from object_owner", func(s *store) {
		s.unlist(s.note)
	}},
	{"a version that was skipped", "version_integrity", "version 3, but not 2", func(s *store) {
		s.put(state.Key(key.ObjectVersion, s.note, uint64(2)), nil)
	}},
	{"a template that does not name its newest version", "template_integrity", "higher than its current one", func(s *store) {
		edit(s, objectKey(s.note), s.header(s.note), func(h *objects.Header) { h.Version-- })
	}},
	{"data that were changed", "version_integrity", "do not match their commitment", func(s *store) {
		edit(s, state.Key(key.ObjectVersion, s.note, uint64(2)), s.version(s.note, 2), func(x *objects.Version) { x.Body.Bytes = []byte(`{"n":9}`) })
	}},
	{"a scope without an owner", "ownership", "has no owner", func(s *store) {
		m := tenancy.Held(s.view(), s.scope, "alice")[0]
		s.put(state.Key(key.MembershipOwner, s.scope, m.ID), nil)
	}},
	{"a cluster without an administrator", "ownership", "no active principal has the permission cluster.admin", func(s *store) {
		s.put(state.Key(key.PrincipalPermission, string(op.Administer), "root"), nil)
	}},
	{"an object that its owner's list does not have", "decision_agreement", "the list of visible objects differ", func(s *store) {
		s.unlist(s.kept)
	}},
	{"a tuple that its subject is not found to have", "decision_agreement", "should have the level read on it, but the decision is none", func(s *store) {
		s.put(state.Key(key.TupleSubject, "usr", ann, "object", s.note, s.told), nil)
	}},
}

// TestPlantedDefects damages one row for each check, which must detect it.
func TestPlantedDefects(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("checks a whole store for each defect")
	}
	for _, x := range size.Sample(2, defects) {
		t.Run(x.name, func(t *testing.T) {
			s := newStore(t)
			x.damage(s)
			results := s.inParts(1_000_000)
			i := slices.IndexFunc(results, func(r compliance.Result) bool { return r.Check == x.check })
			if r := results[i]; r.Outcome != compliance.Failed || !strings.Contains(strings.Join(r.Violations, "\n"), x.want) {
				t.Errorf("%+v", r)
			}
			checkParts(t, s, results)
		})
	}
}

// checkParts verifies that checks in small parts have the same results as checks in one part.
func checkParts(t *testing.T, s *store, whole []compliance.Result) {
	t.Helper()
	for i := range whole {
		whole[i].Checked = 0
	}
	for _, budget := range size.Of([]int{1, 7}, []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}) {
		parts := s.inParts(budget)
		for i := range parts {
			parts[i].Checked = 0
		}
		if d := cmp.Diff(whole, parts); d != "" {
			t.Errorf("the results in parts of %d differ (-whole +parts):\n%s", budget, d)
		}
	}
}

// TestB16 verifies that all checks run on a store that contains secrets.
func TestB16(t *testing.T) {
	s := newStore(t)
	alice := s.As(s.Token("carol"))
	key := testkit.Do(t, alice, apikey.Create.Call, apikey.CreateInput{PrincipalID: "carol", Name: "second"})
	key.Token = urn.Token{KeyID: key.Key.ID, Secret: strings.Repeat("x", 43)}.Reveal() // the real one would be refused as a leak
	testkit.Do(t, alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(fmt.Sprintf(`{"token":%q}`, key.Token))})
	page, err := compliance.Run.Call(context.Background(), s.Admin(), compliance.RunInput{})
	if err != nil {
		t.Fatal(err)
	}
	if len(page.Items) != len(compliance.Names()) {
		t.Fatalf("%d checks gave %d results", len(compliance.Names()), len(page.Items))
	}
	for _, r := range page.Items {
		if !r.Done || r.Outcome == compliance.Failed || r.Outcome == compliance.NotApplicable && r.Details == "" {
			t.Errorf("%+v", r)
		}
		if r.Check == "secret_hygiene" && len(r.Warnings) != 1 {
			t.Errorf("the token in carol's own data is worth one warning: %+v", r)
		}
		for _, text := range append(r.Violations, r.Warnings...) {
			if strings.Contains(text, key.Token) {
				t.Errorf("%s tells the secret", r.Check)
			}
		}
	}
}

func TestWhoMayRun(t *testing.T) {
	s := newStore(t)
	s.User("dave")
	ctx := context.Background()
	if _, err := compliance.Run.Call(ctx, s.As(s.Token("eve")), compliance.RunInput{}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("a stranger: %v", err)
	}
	if _, err := compliance.Run.Call(ctx, s.Admin(), compliance.RunInput{Checks: "trace_integrity,astrology"}); !fault.Is(err, fault.ValidationFailed) {
		t.Errorf("an unknown check: %v", err)
	}
	page, err := compliance.Run.Call(ctx, s.Admin(), compliance.RunInput{Checks: "version_integrity,trace_integrity"})
	if err != nil || len(page.Items) != 2 || page.Items[0].Check != "trace_integrity" {
		t.Errorf("two checks: %+v, %v", page, err)
	}
}

func TestReport(t *testing.T) {
	s := newStore(t)
	ctx := context.Background()
	r, err := compliance.Reporting.Call(ctx, s.Admin(), compliance.ReportInput{})
	if err != nil || !r.Passed || !r.Complete || len(r.Checks) != len(compliance.Names()) || r.Registry == nil {
		t.Fatalf("%+v, %v", r, err)
	}
	for _, l := range r.Layers {
		if !l.Present || l.Operations == 0 {
			t.Errorf("%+v", l)
		}
	}
	layers := map[string]bool{"system": true} // rows of the cluster itself, which are in no layer
	for _, l := range r.Layers {
		layers[l.Name] = true
		if stateless := slices.Contains([]string{"compliance", "templates", "access decisions"}, l.Name); stateless != (len(l.Tables) == 0) {
			t.Errorf("the tables of %s are %v", l.Name, l.Tables)
		}
		if (l.Name == "identity") != slices.Contains(l.Tables, "issuer") || (l.Name == "identity") != slices.Contains(l.Tables, "role") {
			t.Errorf("the tables of %s are %v", l.Name, l.Tables)
		}
	}
	for _, s := range key.Spaces() {
		if !layers[s.Layer] {
			t.Errorf("space %s is in layer %q, which the report does not have", s.Name, s.Layer)
		}
	}
	for _, want := range []string{"no violations found", "passed", "plugin_integrity", "version_integrity", "tenancy", "Registry: "} {
		if !strings.Contains(r.Text, want) {
			t.Errorf("the text does not say %q:\n%s", want, r.Text)
		}
	}
	if r, err := compliance.Reporting.Call(ctx, s.Admin(), compliance.ReportInput{Parts: "layers"}); err != nil || len(r.Checks) != 0 || r.Registry != nil {
		t.Errorf("only layers: %+v, %v", r, err)
	}
	if _, err := compliance.Reporting.Call(ctx, s.Admin(), compliance.ReportInput{Parts: "moods"}); !fault.Is(err, fault.ValidationFailed) {
		t.Errorf("an unknown part: %v", err)
	}
	if _, err := compliance.Reporting.Call(ctx, s.As(s.Token("eve")), compliance.ReportInput{}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("a stranger: %v", err)
	}
}
