package access_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/tenancy"
)

const (
	shareImport   = `scope.project {"id":"$team","object_id":"$import"}`
	unshareImport = `scope.unproject {"id":"$team","object_id":"$import"}`
)

// newRouted adds the term routing, and a scope of the user admin, which is not in the incoming scope. The user owner
// is an editor of it.
func newRouted(t *testing.T) *connected {
	t.Helper()

	s := newConnected(t)
	s.Route(true)
	s.create("team", `admin scope.create {"name":"team","parent_id":"$org"}`)
	s.must(`admin scope.add_member {"id":"$team","principal_id":"$owner","role":"editor"}`)

	return s
}

// readsInTeam is readable for the user admin. It also compares the queries that name the scope or use the cache.
func (s *connected) readsInTeam() bool {
	s.t.Helper()

	want := s.readable("admin")
	id := string(s.ids["import"])
	for call, proof := range map[string]string{
		`object.list {"scope_id":"$team"}`:                              importedData,
		`object.list {"filter":"data.total > 1"}`:                       importedData,
		`object.list {"scope_id":"$team","order":"data.total"}`:         importedData,
		`object.list {"scope_id":"$team","filter":"id = '` + id + `'"}`: importedData,
		`object.count {"scope_id":"$team"}`:                             `"count":1`,
		`access.visible {}`:                                             id,
		`scope.projections {"id":"$team"}`:                              id,
		`scope.is_projected {"id":"$team","object_id":"$import"}`:       `"is_projected":true`,
	} {
		if out, f := s.runAt("", "admin "+call); strings.Contains(out, proof) != want {
			s.t.Errorf("the team can get the import: %t, but %s returns %s %v", want, call, out, f)
		}
	}

	return want
}

func (s *connected) revision() string { return strconv.FormatUint(s.Engine.Published(), 10) }

func TestReadersOfRoutedImports(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(s *connected)
		// cut is the explanation if the team loses access.
		cut string
	}{
		"unchanged":        {func(*connected) {}, ""},
		"term ends":        {func(s *connected) { s.Route(false) }, "routing not allowed"},
		"term returns":     {func(s *connected) { s.Route(false); s.Route(true) }, ""},
		"lease ends":       {func(s *connected) { s.Clock.Advance(time.Minute) }, "lease ended"},
		"lease is renewed": {func(s *connected) { s.Clock.Advance(time.Hour); s.Lease(time.Minute) }, ""},
		"hidden":           {func(s *connected) { s.Hide(true) }, "lease ended"},
		"suspended":        {func(s *connected) { s.Set(true, false) }, "suspended"},
		"revoked":          {func(s *connected) { s.Set(false, true) }, "archived"},
		"withdrawn":        {func(s *connected) { s.Withdraw(s.ids["import"]) }, "tombstoned"},
		"unshared":         {func(s *connected) { s.must("owner " + unshareImport) }, "revoked"},
		"received again": {func(s *connected) {
			s.Withdraw(s.ids["import"])
			s.Receive(s.ids["import"], "invoice", 5, importedData)
		}, ""},
	} {
		for _, scopes := range []int{0, tenancy.FewScopes + 1} { // lists find the scopes in two ways
			t.Run(fmt.Sprint(name, " ", scopes), func(t *testing.T) {
				s := newRouted(t)
				for range scopes {
					s.must(`admin scope.create {"name":"s"}`)
				}

				s.must("owner " + shareImport)
				if !s.readsInTeam() { // fills the caches
					t.Fatal("the team cannot read the shared import")
				}

				c.change(s)
				if got := s.readsInTeam(); got != (c.cut == "") {
					t.Errorf("the team reads the import: %t, want %t", got, !got)
				}

				why := s.must(`root access.explain {"principal_id":"$admin","action":"read","object_id":"$import"}`)
				if c.cut != "" && !strings.Contains(why, `"cut":"`+c.cut+`"`) {
					t.Errorf("the explanation is %s, want the cut %q", why, c.cut)
				}

				s.comply()
			})
		}
	}
}

func TestRefusalsOfRouting(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	s.must(`root principal.permit {"id":"$owner","permission":"cluster.admin"}`)
	s.must(`admin scope.add_member {"id":"$team","principal_id":"$reader","role":"editor"}`)
	s.create("public", `owner scope.create {"name":"p","parent_id":"$org"}`)
	s.must(`owner scope.update {"id":"$public","public":{"read":"anyone"}}`)
	s.create("private", `owner scope.create {"name":"p"}`)

	refuse := func(call string, code fault.Code, cause string) {
		t.Helper()
		if f := s.expect(call, code); f != nil && !strings.Contains(f.Detail, cause) {
			t.Errorf("%s is refused with %q, want the cause %q", call, f.Detail, cause)
		}
	}
	refuse("reader "+shareImport, fault.ImportedObject, "only the admins and owners")
	refuse("admin "+shareImport, fault.NotFound, "")
	refuse(`owner scope.project {"id":"$out","object_id":"$import"}`, fault.ImportedObject, "sent on")
	refuse(`owner scope.project {"id":"$public","object_id":"$import"}`, fault.ImportedObject, "cannot be public")
	refuse(`owner scope.project {"id":"$private","object_id":"$import"}`, fault.OrgMismatch, "its organization")
	refuse(`owner scope.project {"id":"$team","object_id":"$import","level":"write"}`,
		fault.ImportedObject, "level read")

	s.must("owner " + shareImport)
	for _, call := range []string{
		`object.update {"id":"$import","data":{}}`,
		`object.delete {"id":"$import"}`,
		`object.transfer {"id":"$import","owner_id":"$owner"}`,
		`scope.project {"id":"$out","object_id":"$import"}`,
		`share.create {"object_type":"obj","object_id":"$import","relation":"viewer","expires_in":60}`,
		`tuple.create {"subject_type":"usr","subject_id":"$reader","relation":"viewer","object_type":"obj",` +
			`"object_id":"$import"}`,
	} {
		refuse("owner "+call, fault.ImportedObject, "")
	}

	refuse(`admin scope.project {"id":"$org","object_id":"$import"}`, fault.ImportedObject, "only the admins")
	s.must(`root principal.permit {"id":"$admin","permission":"cluster.admin"}`)
	refuse(`admin scope.update {"id":"$team","public":{"read":"anyone"}}`, fault.PreconditionFailed, "has shares")

	// The owner also reads the import as a member of the team, which must not evade the rule.
	s.create("rule", `root rule.create {"name":"r","rule_type":"access","effect":"deny",`+
		`"conditions":{"action":"projection","object_type":"invoice"}}`)
	s.must(`root rule.bind {"id":"$rule","target_type":"scope","target_id":"$in"}`)
	refuse(`owner scope.project {"id":"$org","object_id":"$import"}`, fault.PermissionDenied, "rule")

	s.Route(false)
	refuse("owner "+shareImport, fault.ImportedObject, "weir connector set-terms --routing")
	s.comply()
}

func TestAdminsListAndEndDormantShares(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	s.must("owner " + shareImport)
	s.must(`admin scope.remove_member {"id":"$team","principal_id":"$owner"}`)
	s.Route(false)

	const list = ` scope.of_object {"object_id":"$import"}`
	out := s.must("owner" + list)
	if !strings.Contains(out, string(s.ids["team"])) || !strings.Contains(out, "no access at present") {
		t.Errorf("the shares are %s, want the team's with a warning", out)
	}

	_ = s.expect("reader"+list, fault.PermissionDenied)
	_ = s.expect("reader "+unshareImport, fault.NotFound)

	s.Hide(true)
	s.must("owner " + unshareImport)
	s.Hide(false)
	s.Route(true)
	if s.readsInTeam() {
		t.Error("the team reads the import after its share has ended")
	}
}

func TestRollbacksOfRouting(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	s.create("share", "owner "+shareImport)
	restore := ` rollback.create {"target":"$share","at":"` + s.revision() + `"}`
	allowed := s.revision()

	s.must(`owner rollback.create {"target":"$share","at":"1"}`)
	if _, f := s.runAt("", "admin"+restore); f == nil || s.readsInTeam() {
		t.Errorf("the owner of the team restores the share with the fault %v, want a refusal", f)
	}

	s.must(`owner scope.update {"id":"$in","name":"renamed"}`)
	s.Route(false)
	s.must(`owner rollback.create {"target":"$in","at":"` + allowed + `"}`)
	if _, f := s.runAt("", "owner"+restore); f == nil {
		t.Error("a rollback restores the share without the term, want a refusal")
	}

	s.Route(true)
	s.must("owner" + restore)
	if !s.readsInTeam() {
		t.Error("the team cannot read the import after its share was restored")
	}

	s.must("owner " + unshareImport)
	s.must(`root principal.permit {"id":"$admin","permission":"cluster.admin"}`)
	s.must(`admin scope.update {"id":"$team","public":{"read":"anyone"}}`)
	if _, f := s.runAt("", "owner"+restore); f == nil {
		t.Error("a rollback restores the share into a public scope, want a refusal")
	}

	s.comply()
}

// A path is hidden only if all ways hide it, and a dormant share is not a way.
func TestMasksOfRoutedImports(t *testing.T) {
	t.Parallel()
	s := newRouted(t)
	s.must("owner " + shareImport)
	s.must(`admin scope.add_member {"id":"$team","principal_id":"$reader","role":"viewer"}`)
	s.create("rule", `root rule.create {"name":"r","rule_type":"redaction","effect":"deny",`+
		`"conditions":{"redactions":{"total":{"strategy":"omit"}}}}`)
	s.must(`root rule.bind {"id":"$rule","target_type":"scope","target_id":"$in"}`)

	for _, routes := range []bool{true, false} {
		s.Route(routes)
		for call, proof := range map[string]string{
			`object.get {"id":"$import"}`:                               `"total":1.10`,
			`object.count {"filter":"data.total > 1"}`:                  `"count":1`,
			`object.count {"filter":"data.total > 1","scope_id":"$in"}`: `"count":1`,
		} {
			if out := s.must("reader " + call); strings.Contains(out, proof) != routes {
				t.Errorf("with routing %t, %s returns %s", routes, call, out)
			}
		}
	}
}
