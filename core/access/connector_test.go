package access_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// connected is an organization with a connector that has received one object and sends one. The user
// owner owns the organization, reader is a guest of the incoming scope, and admin is not in that scope.
type connected struct {
	*testkit.Solo
	*testkit.Importer
	t       testing.TB
	runners map[string]op.Runner
	// ids has the values of the placeholders in calls.
	ids map[string]urn.ID
}

const importedData = `{"total":1.10,"title":"<script>"}`

func newConnected(tb testing.TB) *connected {
	tb.Helper()
	solo, script := testkit.NewScripted(tb)
	s := &connected{Solo: solo, t: tb, ids: map[string]urn.ID{}}
	s.runners = map[string]op.Runner{"root": s.Admin(), "host": s.As(s.Host("host"))}
	for i, name := range []string{"owner", "reader", "admin"} {
		s.ids[name] = urn.ID(fmt.Sprintf("usr_01890a5d0c1e7000a0000000000000e%d", i))
		s.runners[name] = s.User(s.ids[name])
	}
	s.create("org", `owner org.create {"name":"o"}`)
	s.must(`owner org.add_member {"id":"$org","usr_id":"$reader","role":"guest"}`)
	s.must(`owner org.add_member {"id":"$org","usr_id":"$admin","role":"admin"}`)
	s.Importer = script.NewImporter(s.ids["org"], s.ids["owner"])
	s.Lease(time.Minute)
	s.ids["con"], s.ids["svc"], s.ids["in"], s.ids["out"] = s.ID, s.PrincipalID, s.Incoming, s.Outgoing
	s.ids["import"] = s.Receive("", "invoice", 4, importedData)
	s.must(`owner scope.add_member {"id":"$in","principal_id":"$reader","role":"guest"}`)
	s.create("sent", `owner object.create {"type":"order","data":{}}`)
	s.must(`owner scope.project {"id":"$out","object_id":"$sent","level":"write"}`)
	return s
}

// runAt makes a call of the form "caller operation input" at a revision; "" is the newest.
func (s *connected) runAt(at, call string) (string, *fault.Fault) {
	s.t.Helper()
	parts := strings.SplitN(call, " ", 3)
	for name, id := range s.ids {
		parts[2] = strings.ReplaceAll(parts[2], `"$`+name+`"`, `"`+string(id)+`"`)
	}
	reply, err := s.runners[parts[0]].Run(context.Background(), &op.Call{Op: parts[1], Input: op.JSON(parts[2]), At: at})
	if err == nil {
		return string(reply.Output), nil
	}
	f, ok := fault.Of(err)
	if !ok {
		s.t.Fatalf("%s: %v", call, err)
	}
	return "", f
}

func (s *connected) expect(call string, want fault.Code) *fault.Fault {
	s.t.Helper()
	_, f := s.runAt("", call)
	if f == nil && want != "" || f != nil && f.Code != want {
		s.t.Errorf("%s: %v, want %q", call, f, want)
	}
	return f
}

func (s *connected) must(call string) string {
	s.t.Helper()
	out, f := s.runAt("", call)
	if f != nil {
		s.t.Fatalf("%s: %v %v", call, f, f.Items)
	}
	return out
}

// create makes a call and stores the first ID in its output as a placeholder.
func (s *connected) create(name, call string) {
	s.t.Helper()
	_, rest, _ := strings.Cut(s.must(call), `"id":"`)
	id, _, _ := strings.Cut(rest, `"`)
	s.ids[name] = urn.ID(id)
}

// readable reports whether a user can read the import, and fails if the queries disagree.
func (s *connected) readable(user string) bool {
	s.t.Helper()
	out, _ := s.runAt("", user+` object.get {"id":"$import"}`)
	want := strings.Contains(out, importedData)

	newest := "1" // the versions from before a withdrawal stay unreadable
	if want {
		newest = string(canon.Peek([]byte(out), "version"))
	}

	for call, proof := range map[string]string{
		`object.list {}`:                                          importedData,
		`object.list {"order":"-type"}`:                           importedData,
		`object.list {"type":"invoice","order":"-created_at"}`:    importedData,
		`object.count {"type":"invoice"}`:                         `"count":1`,
		`object.versions {"id":"$import"}`:                        importedData,
		`object.get_version {"id":"$import","version":$n}`:        importedData,
		`template.render {"id":"$import"}`:                        `"foreign":true`,
		`object.diff {"id":"$import","from":$n,"to":$n}`:          `"changed":{}`,
		`temporal.reconstruct {"entity":"object","id":"$import"}`: importedData,
		`access.check {"action":"read","object_id":"$import"}`:    `"allowed":true`,
	} {
		call = strings.ReplaceAll(call, "$n", newest)
		if out, f := s.runAt("", user+" "+call); strings.Contains(out, proof) != want {
			s.t.Errorf("%s can get the import: %t, but %s returns %s %v", user, want, call, out, f)
		}
	}
	return want
}

func (s *connected) comply() {
	s.t.Helper()
	page, err := compliance.Run.Call(context.Background(), s.Admin(), compliance.RunInput{})
	if err != nil || page.HasMore {
		s.t.Fatalf("%+v %v", page, err)
	}
	for _, r := range page.Items {
		if r.Outcome != compliance.Passed && r.Outcome != compliance.NotApplicable && r.Check != "connector_integrity" {
			s.t.Errorf("%+v", r)
		}
	}
}

func TestReadersOfImports(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(s *connected)
		// cut is the explanation if the reader loses access.
		cut string
	}{
		"unchanged":        {func(*connected) {}, ""},
		"frozen":           {func(s *connected) { s.must(`owner scope.freeze {"id":"$in"}`) }, ""},
		"frozen org":       {func(s *connected) { s.must(`owner scope.freeze {"id":"$org"}`) }, ""},
		"lease runs":       {func(s *connected) { s.Clock.Advance(59 * time.Second) }, ""},
		"lease ends":       {func(s *connected) { s.Clock.Advance(time.Minute) }, "lease ended"},
		"lease is renewed": {func(s *connected) { s.Clock.Advance(time.Hour); s.Lease(time.Minute) }, ""},
		"hidden":           {func(s *connected) { s.Hide(true) }, "lease ended"},
		"shown again":      {func(s *connected) { s.Hide(true); s.Hide(false) }, ""},
		"suspended":        {func(s *connected) { s.Set(true, false) }, "suspended"},
		"resumed":          {func(s *connected) { s.Set(true, false); s.Set(false, false) }, ""},
		"revoked":          {func(s *connected) { s.Set(false, true) }, "archived"},
		"org suspended":    {func(s *connected) { s.must(`root org.suspend {"id":"$org"}`) }, "suspended"},
		"withdrawn":        {func(s *connected) { s.Withdraw(s.ids["import"]) }, "tombstoned"},
		"received again": {func(s *connected) {
			s.Withdraw(s.ids["import"])
			s.Receive(s.ids["import"], "invoice", 5, importedData)
		}, ""},
		"removed": {func(s *connected) { s.must(`owner scope.remove_member {"id":"$in","principal_id":"$reader"}`) }, "revoked"},
		"by a group": {func(s *connected) {
			s.must(`owner scope.remove_member {"id":"$in","principal_id":"$reader"}`)
			s.create("team", `root principal.create {"kind":"team"}`)
			s.must(`root relationship.add {"parent_id":"$team","child_id":"$reader"}`)
			s.must(`owner scope.add_member {"id":"$org","principal_id":"$team","role":"viewer"}`)
			s.must(`owner scope.add_member {"id":"$in","principal_id":"$team","role":"viewer"}`)
		}, ""},
	} {
		for _, scopes := range []int{0, tenancy.FewScopes + 1} { // lists find the scopes in two ways
			t.Run(fmt.Sprint(name, " ", scopes), func(t *testing.T) {
				s := newConnected(t)
				for range scopes {
					s.must(`reader scope.create {"name":"s"}`)
				}
				if !s.readable("reader") { // fills the caches
					t.Fatal("a member cannot read the import")
				}
				c.change(s)
				if got := s.readable("reader"); got != (c.cut == "") {
					t.Errorf("readable: %t", got)
				}
				if s.readable("admin") || s.readable("root") || s.readable("host") {
					t.Error("a principal outside the incoming scope can read the import")
				}
				why := s.must(`root access.explain {"principal_id":"$reader","action":"read","object_id":"$import"}`)
				if c.cut != "" && !strings.Contains(why, `"cut":"`+c.cut+`"`) {
					t.Errorf("the explanation is %s", why)
				}
				s.comply()
			})
		}
	}
}

func TestImportsInThePast(t *testing.T) {
	s := newConnected(t)
	revision := func() string { return strconv.FormatUint(s.Engine.Published(), 10) }
	shown := revision()
	s.Receive(s.ids["import"], "invoice", 9, "{\r\n\"b\":1,\"a\":2}")
	s.Hide(true)
	hidden := revision()
	s.Hide(false)
	const get = `reader object.get {"id":"$import"}`
	origin := `"origin":{"object_id":"` + string(testkit.OriginID) + `","version":%d,"connector_id":"` + string(s.ID) + `"}`
	if out, f := s.runAt(shown, get); !strings.Contains(out, importedData) || !strings.Contains(out, fmt.Sprintf(origin, 4)) {
		t.Errorf("the first version is %s %v", out, f)
	}
	if out := s.must(get); !strings.Contains(out, `{"a":2,"b":1}`) || !strings.Contains(out, fmt.Sprintf(origin, 9)) {
		t.Errorf("the second version is %s", out)
	}
	s.Lease(-time.Hour)
	if out, f := s.runAt(shown, get); f == nil {
		t.Errorf("the past is readable without a lease: %s", out)
	}
	for at, want := range map[string]bool{shown: true, hidden: false} {
		out, _ := s.runAt(at, `reader access.check {"action":"read","object_id":"$import"}`)
		list, _ := s.runAt(at, `reader access.visible {}`)
		if strings.Contains(out, `"allowed":true`) != want || strings.Contains(list, string(s.ids["import"])) != want {
			t.Errorf("at %s: %s %s", at, out, list)
		}
	}
}

func TestImportWithoutKey(t *testing.T) {
	s := newConnected(t)
	s.readable("reader")
	s.Change(func(tx *op.Tx) { objects.DestroyContentKey(tx, string(s.ID)) })
	for _, call := range []string{`object.get {"id":"$import"}`, `object.list {}`, `object.versions {"id":"$import"}`, `temporal.reconstruct {"entity":"object","id":"$import"}`} {
		if out := s.must("reader " + call); strings.Contains(out, `"data"`) || !strings.Contains(out, "checksum") {
			t.Errorf("%s: %s", call, out)
		}
	}
	_ = s.expect(`reader object.diff {"id":"$import","from":1,"to":1}`, fault.NotFound)
	s.comply()
}

func TestImportsAreReadOnly(t *testing.T) {
	s := newConnected(t)
	s.must(`root principal.permit {"id":"$owner","permission":"cluster.admin"}`)
	s.must(`root principal.permit {"id":"$owner","permission":"tuples.write"}`)
	s.must(`root principal.permit {"id":"$admin","permission":"cluster.admin"}`)
	s.must(`root principal.permit {"id":"$admin","permission":"tuples.write"}`)
	s.must(`owner scope.add_member {"id":"$out","principal_id":"$reader","role":"editor"}`)
	s.must(`owner scope.add_member {"id":"$out","principal_id":"$admin","role":"editor"}`)
	for _, call := range []string{
		`object.update {"id":"$import","data":{}}`,
		`object.patch {"id":"$import","patch":{}}`,
		`object.delete {"id":"$import"}`,
		`object.restore {"id":"$import"}`,
		`object.transfer {"id":"$import","owner_id":"$owner"}`,
		`org.adopt {"id":"$org","object_ids":["$import"]}`,
		`scope.project {"id":"$out","object_id":"$import"}`,
		`share.create {"object_type":"obj","object_id":"$import","relation":"viewer","expires_in":60}`,
		`tuple.create {"subject_type":"usr","subject_id":"$admin","relation":"viewer","object_type":"obj","object_id":"$import"}`,
		`rollback.create {"target":"$import","at":"1"}`,
	} {
		for _, user := range []string{"owner", "reader"} {
			raw, err := json.Marshal(s.expect(user+" "+call, fault.ImportedObject))
			for _, want := range []string{testkit.Partner, string(s.ID), string(testkit.OriginID)} {
				if err != nil || !strings.Contains(string(raw), want) {
					t.Errorf("%s: %s lacks %s (%v)", call, raw, want, err)
				}
			}
		}
		_ = s.expect("admin "+call, fault.NotFound)
	}
	for _, user := range []string{"owner", "root"} {
		_ = s.expect(user+` object.transfer_all {"previous_owner_id":"$svc","owner_id":"$owner","org_id":"$org"}`, fault.PreconditionFailed)
	}
}

func TestConnectorGuards(t *testing.T) {
	s := newConnected(t)
	active := strconv.FormatUint(s.Engine.Published(), 10)
	s.must(`root role.create {"name":"auditors","permissions":["audit.read"]}`)
	for _, suspended := range []bool{false, true} {
		s.Set(suspended, false)
		for _, call := range []string{
			`root principal.update {"id":"$svc","display_name":"x"}`,
			`root principal.suspend {"id":"$svc"}`,
			`root principal.resume {"id":"$svc"}`,
			`root principal.archive {"id":"$svc"}`,
			`root principal.permit {"id":"$svc","permission":"audit.read"}`,
			`root principal.give_role {"id":"$svc","name":"auditors"}`,
			`root principal.archive {"id":"$owner","transfer_to":"$svc"}`,
			`root principal.archive {"id":"$admin","objects_to":"$svc"}`,
			`root key.create {"id":"$svc","name":"k"}`,
			`root relationship.add {"parent_id":"$svc","child_id":"$reader"}`,
			`root relationship.add {"parent_id":"$reader","child_id":"$svc"}`,
			`root rollback.create {"target":"$svc","entity":"principal","at":"1"}`,
			`owner scope.add_member {"id":"$org","principal_id":"$svc","role":"viewer"}`,
			`owner scope.add_member {"id":"$out","principal_id":"$svc","role":"viewer"}`,
			`owner object.transfer {"id":"$sent","owner_id":"$svc"}`,
			`owner object.transfer_all {"previous_owner_id":"$owner","owner_id":"$svc"}`,
			`owner tuple.create {"subject_type":"svc","subject_id":"$svc","relation":"viewer","object_type":"obj","object_id":"$sent"}`,
			`owner scope.archive {"id":"$in"}`,
			`owner scope.archive {"id":"$out"}`,
			`owner scope.create {"name":"s","parent_id":"$in"}`,
			`owner scope.create {"name":"s","parent_id":"$out"}`,
			`owner scope.project {"id":"$in","object_id":"$sent"}`,
			`owner rollback.create {"target":"$out","at":"1"}`,
		} {
			if f := s.expect(call, fault.PreconditionFailed); f != nil && !strings.Contains(f.Detail, "connector") {
				t.Errorf("%s: %v", call, f)
			}
		}
	}
	_ = s.expect(`owner rollback.create {"target":"$in","at":"`+active+`"}`, fault.PreconditionFailed)
	s.must(`reader scope.get {"id":"$in"}`)
	s.must(`owner scope.unproject {"id":"$out","object_id":"$sent"}`)
}

func TestAccessOfConnector(t *testing.T) {
	bind := func(s *connected, user, home, target string) {
		s.create("rule", user+` rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"read"}`+home+`}`)
		s.must(user + ` rule.bind {"id":"$rule",` + target + `}`)
	}
	for name, c := range map[string]struct {
		change func(s *connected)
		sends  bool
	}{
		"unchanged":       {func(*connected) {}, true},
		"frozen":          {func(s *connected) { s.must(`owner scope.freeze {"id":"$out"}`) }, true},
		"adopted":         {func(s *connected) { s.must(`owner org.adopt {"id":"$org","object_ids":["$sent"]}`) }, true},
		"lease ends":      {func(s *connected) { s.Hide(true) }, true},
		"suspended":       {func(s *connected) { s.Set(true, false) }, false},
		"org suspended":   {func(s *connected) { s.must(`root org.suspend {"id":"$org"}`) }, false},
		"deleted":         {func(s *connected) { s.must(`owner object.delete {"id":"$sent"}`) }, false},
		"unprojected":     {func(s *connected) { s.must(`owner scope.unproject {"id":"$out","object_id":"$sent"}`) }, false},
		"rule of cluster": {func(s *connected) { bind(s, "root", "", `"target_type":"connector","target_id":"$con"`) }, false},
		"rule of org": {func(s *connected) {
			bind(s, "admin", `,"scope_id":"$org"`, `"target_type":"connector","target_id":"$con"`)
		}, false},
		"rule of scope": {func(s *connected) { bind(s, "root", "", `"target_type":"scope","target_id":"$out"`) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newConnected(t)
			s.create("above", `owner object.create {"type":"order","data":{}}`)
			s.must(`owner scope.project {"id":"$org","object_id":"$above"}`)
			c.change(s)
			var want, allowed, listed []urn.ID
			if c.sends {
				want = []urn.ID{s.ids["sent"]}
			}
			s.View(func(v *op.View) {
				for _, target := range []op.Target{op.Object(s.ids["sent"]), op.Object(s.ids["above"]), op.Object(s.ids["import"]), op.Scope(s.Outgoing), op.Scope(s.OrgID)} {
					d := access.Authorizer{}.Decide(v, op.Request{Principal: s.PrincipalID, Action: "read", Need: op.Read, Target: target, Time: v.Time})
					if d.Allowed && d.Level == op.Read || d.Level > op.Read {
						allowed = append(allowed, target.ID)
					}
				}
				walk := access.Authorizer{}.Visible(v, op.ObjectQuery{Principal: s.PrincipalID, Time: v.Time, ByType: true})
				defer walk.Close()
				for walk.Next() {
					listed = append(listed, walk.ID())
				}
			})
			if !slices.Equal(allowed, want) || !slices.Equal(listed, want) {
				t.Errorf("it reads %v and lists %v, want %v", allowed, listed, want)
			}
			s.comply()
		})
	}
}

func TestOnlyItsOrgBindsRulesToConnector(t *testing.T) {
	s := newConnected(t)
	s.create("other", `reader org.create {"name":"other"}`)
	for _, home := range []string{`reader rule.create {"scope_id":"$other"`, `owner rule.create {"scope_id":"$out"`, `owner rule.create {"object_id":"$sent"`} {
		s.create("rule", home+`,"name":"r","rule_type":"access","effect":"deny"}`)
		user, _, _ := strings.Cut(home, " ")
		_ = s.expect(user+` rule.bind {"id":"$rule","target_type":"connector","target_id":"$con"}`, fault.ValidationFailed)
	}
	s.create("rule", `admin rule.create {"scope_id":"$org","name":"r","rule_type":"access","effect":"deny","conditions":{"action":"create","object_type":"invoice"}}`)
	s.must(`admin rule.bind {"id":"$rule","target_type":"connector","target_id":"$con"}`)
	denied := func(typ string) (denied bool) {
		s.View(func(v *op.View) {
			_, denied = v.Authorizer.DeniedByRule(v, op.Request{Principal: s.PrincipalID, Action: "create", Target: op.NewObject(typ), Time: v.Time})
		})
		return denied
	}
	if !denied("invoice") || denied("order") {
		t.Error("the rule does not deny exactly the new invoices")
	}
	s.must(`admin rule.unbind {"id":"$rule","target_type":"connector","target_id":"$con"}`)
	if denied("invoice") {
		t.Error("the rule applies after it was unbound")
	}
}

func TestConnectorOfHost(t *testing.T) {
	s := newConnected(t)
	s.ids["in"] = s.NewImporter(s.OrgID, "host").Incoming
	s.comply()
	s.must(`owner scope.add_member {"id":"$in","principal_id":"$reader","role":"viewer"}`)
}

func TestCallbacksOfConnectors(t *testing.T) {
	s := newConnected(t)
	withdrawals, orgChanges := map[urn.ID]int{}, map[urn.ID][]string{}
	wiring := state.LayerOf[tenancy.Wiring](s.Catalog.Wiring())
	wiring.Withdrawn = func(tx *op.Tx, outgoing urn.ID) {
		connector.NoteWithdrawal(tx, outgoing)
		withdrawals[outgoing]++
	}
	wiring.OrgChanged = func(tx *op.Tx, org *tenancy.Header) error {
		orgChanges[org.ID] = append(orgChanges[org.ID], org.Status())
		return connector.FollowOrg(tx, org)
	}
	s.create("other", `owner object.create {"type":"order","data":{}}`)
	s.must(`owner scope.project {"id":"$org","object_id":"$other"}`)
	s.create("share", `owner scope.project {"id":"$out","object_id":"$sent"}`)
	before := strconv.FormatUint(s.Engine.Published(), 10)
	for _, c := range []struct {
		call string
		want int
	}{
		{`owner object.delete {"id":"$other"}`, 0},
		{`owner object.delete {"id":"$sent"}`, 1},
		{`owner object.restore {"id":"$sent"}`, 0},
		{`owner rollback.create {"target":"$sent","at":"1"}`, 1},
		{`owner object.restore {"id":"$sent"}`, 0},
		{`owner rollback.create {"target":"$share","at":"1"}`, 1},
		{`owner scope.project {"id":"$out","object_id":"$sent"}`, 0},
		{`owner scope.unproject {"id":"$out","object_id":"$sent"}`, 1},
		{`owner object.delete {"id":"$sent"}`, 0},
	} {
		s.must(c.call)
		if withdrawals[s.Outgoing] != c.want || len(withdrawals) > c.want {
			t.Errorf("%s withdraws %v", c.call, withdrawals)
		}
		clear(withdrawals)
	}
	s.must(`root principal.permit {"id":"$owner","permission":"cluster.admin"}`)
	s.must(`owner org.update {"id":"$org","name":"new"}`)
	s.must(`root org.suspend {"id":"$org"}`)
	s.must(`owner rollback.create {"target":"$org","at":"` + before + `"}`)
	s.must(`owner org.revoke {"id":"$org"}`)
	if got, want := orgChanges[s.OrgID], []string{"suspended", "active", "revoked"}; !slices.Equal(got, want) {
		t.Errorf("the listener saw %v, want %v", got, want)
	}
}

func BenchmarkConnector(b *testing.B) {
	s := newConnected(b)
	b.Run("decide for a sent object", func(b *testing.B) {
		s.View(func(v *op.View) {
			r := op.Request{
				Principal: s.PrincipalID, Action: "read", Need: op.Read, Target: op.Object(s.ids["sent"]), Time: v.Time,
			}
			for b.Loop() {
				if !v.Authorizer.Decide(v.View, r).Allowed {
					b.Fatal("denied")
				}
			}
		})
	})
	b.Run("get an import", func(b *testing.B) {
		for b.Loop() {
			if _, err := objects.Get.Call(context.Background(), s.runners["reader"], objects.GetInput{ID: s.ids["import"]}); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func TestConnectorFindsOnlyWhatItSends(t *testing.T) {
	t.Parallel()
	s := newConnected(t)
	s.create("above", `owner object.create {"type":"order","data":{}}`)
	affected := func(*redaction.Mask) bool { return false }

	s.View(func(v *op.View) {
		query := op.ObjectQuery{Principal: s.PrincipalID, Time: v.Time}
		selection := access.Authorizer{}.Select(v, query, "", search.Skip, affected)
		for name, want := range map[string]bool{"sent": true, "above": false, "import": false} {
			h, _ := objects.Find(v, s.ids[name])
			if got := selection.Reads(h); got != want {
				t.Errorf("a query of the connector reads the object %s: %t, want %t", name, got, want)
			}
		}

		if got := (access.Authorizer{}).SelectFiles(v, query, s.ids["sent"], search.Skip, affected).Sources(); len(got) > 0 {
			t.Errorf("a query of the connector finds files in %v, want none", got)
		}

		query.Owned = true
		walk := access.Authorizer{}.Visible(v, query)
		defer walk.Close()

		if walk.Next() {
			t.Errorf("the connector lists %s as its own, want nothing", walk.ID())
		}

		missing := op.Request{
			Principal: s.PrincipalID, Action: "read", Need: op.Read, Target: op.Object(sample.Object), Time: v.Time,
		}
		if d := (access.Authorizer{}).Decide(v, missing); d.Visible {
			t.Errorf("the decision about a missing object is %+v, want it invisible", d)
		}
	})
}

// The object belongs to the organization, so the rights of its owner do not end the access first.
func TestSuspendedScopesSendNothing(t *testing.T) {
	t.Parallel()
	for name, suspend := range map[string]func(s *connected){
		"organization": func(s *connected) { s.must(`root org.suspend {"id":"$org"}`) },
		"outgoing scope": func(s *connected) {
			s.Change(func(tx *op.Tx) {
				tenancy.SetConnectorScope(tx, s.Outgoing, true, false)
				s.Record(tx, "lifecycle_change")
			})
		},
	} {
		s := newConnected(t)
		s.must(`owner org.adopt {"id":"$org","object_ids":["$sent"]}`)
		suspend(s)

		s.View(func(v *op.View) {
			r := op.Request{Principal: s.PrincipalID, Action: "read", Need: op.Read, Target: op.Object(s.ids["sent"]), Time: v.Time}
			if d := (access.Authorizer{}).Decide(v, r); d.Allowed {
				t.Errorf("the %s is suspended, and the decision is %+v; want no access", name, d)
			}
		})
	}
}

func TestImportsAreClosedToOtherWays(t *testing.T) {
	t.Parallel()
	s := newConnected(t)

	s.View(func(v *op.View) {
		var a access.Authorizer
		rollback := op.Request{
			Principal: s.ids["owner"], Action: access.RollbackContent, Need: op.Admin,
			Target: op.Object(s.ids["import"]), Time: v.Time,
		}
		if d := a.Decide(v, rollback); d.Allowed {
			t.Errorf("the owner of the organization rolls an import back: %+v, want no access", d)
		}

		imported, _ := objects.Find(v, s.ids["import"])
		for query, want := range map[op.ObjectQuery]bool{
			{Principal: s.ids["reader"], Time: v.Time}:                     true,
			{Principal: s.ids["reader"], Time: v.Time, OrgID: op.Personal}: false,
			{Principal: "unknown", Time: v.Time}:                           false,
		} {
			selection := a.Select(v, query, s.Incoming, search.Skip, nil)
			sources := len(selection.Sources())
			others := slices.Collect(selection.Others())
			if selection.Reads(imported) != want || (sources > 0) != want || len(others) > 0 {
				t.Errorf("the query %+v has %d sources and the others %v; want access: %t", query, sources, others, want)
			}
		}
	})
}
