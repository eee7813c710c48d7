package identity_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

const pluginID urn.ID = "plg_01890a5d0c1e7000a0000000000000c1"

// addPlugin creates the principal of a plugin that Ann installs.
func addPlugin(t *testing.T, script *testkit.Script, org urn.ID) urn.ID {
	t.Helper()
	script.Change(func(tx *op.Tx) {
		tx.Caller = op.Caller{ID: annID}
		testkit.ExpectCode(t, "add the plugin", identity.AddPlugin(tx, pluginID, org, "totals").ErrorOrNil(), "")
	})

	return pluginID.WithPrefix(urn.PrefixService)
}

func TestAgentsConnectorsAndPluginsCannotBeChanged(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	ann := s.User(annID)

	for reason, id := range map[string]any{
		"is an agent":            s.Call(ann, "agent.create", `{"name":"helper"}`)["id"],
		"represents a connector": script.NewImporter(signin.CreateOrg(t, ann), annID).PrincipalID,
		"represents a plugin":    addPlugin(t, script, ""),
	} {
		for name, input := range map[string]string{
			"principal.update":    `{"id":%q,"display_name":"other"}`,
			"principal.suspend":   `{"id":%q}`,
			"principal.archive":   `{"id":%q}`,
			"principal.permit":    `{"id":%q,"permission":"audit.read"}`,
			"principal.give_role": `{"id":%q,"name":"auditor"}`,
			"key.create":          `{"id":%q,"name":"key"}`,
			"key.issue":           `{"owner":%q,"name":"key","scopes":["*.*"]}`,
			"relationship.add":    `{"parent_id":%q,"child_id":"root"}`,
		} {
			guard.Refused(t, fault.PreconditionFailed, reason, s.Admin(), name, input, id)
		}
	}
}

func TestRollbackDoesNotChangeAConnector(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	id := script.NewImporter(signin.CreateOrg(t, s.User(annID)), annID).PrincipalID
	back := guard.Back(op.EntityPrincipal, id, s.Published())
	script.Change(func(tx *op.Tx) { identity.SetConnector(tx, id, testkit.Partner, false) })

	guard.Refused(t, fault.PreconditionFailed, "represents a connector", s.Admin(), "rollback.create", back)
}

func TestConnectorsAndPluginsTakeNoExistingID(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	taken := pluginID.WithPrefix(urn.PrefixService)
	s.User(taken)

	script.Change(func(tx *op.Tx) {
		testkit.ExpectCode(t, "a connector", identity.AddConnector(tx, taken, "Beta").ErrorOrNil(), fault.AlreadyExists)
		testkit.ExpectCode(t, "a plugin", identity.AddPlugin(tx, pluginID, "", "totals").ErrorOrNil(), fault.AlreadyExists)
		identity.SetConnector(tx, taken, "Beta", false)
	})

	testkit.EqualText(t, s.Call(s.Admin(), "principal.get", `{"id":%q}`, taken)["lifecycle"], identity.Active)
}

func TestOnlyItsManagersGiveAPluginAccess(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	owner, admin := s.User(annID), s.User(benID)
	org := signin.CreateOrg(t, owner)
	s.Call(s.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"admin"}`, org, benID)
	team := s.Call(owner, "principal.create", `{"kind":"team","org_id":%q}`, org)["id"]
	in := map[string]any{"parent_id": team, "child_id": addPlugin(t, script, org)}

	for _, as := range []op.Runner{admin, s.As(s.Host("shop"))} {
		guard.Refused(t, fault.PermissionDenied, "managers of a plugin", as, "relationship.add", in)
	}
	s.Call(owner, "relationship.add", in)
}

func TestStrangersDoNotLearnOfAPlugin(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	s.User(annID)
	ben := s.User(benID)
	scope := s.Call(ben, "scope.create", `{"name":"mine"}`)["id"]

	s.Refused(fault.NotFound, ben, "scope.add_member", `{"id":%q,"principal_id":%q}`, scope, addPlugin(t, script, ""))
}

func TestGrantorOfProviderRoles(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	guard.Holder(s, "reader", op.ReadUsers)
	guard.Holder(s, "suspended", op.Administer)
	guard.TemporaryAdmin(s)
	s.Call(s.Admin(), "principal.suspend", `{"id":"suspended"}`)
	s.Call(s.Admin(), "role.create", `{"name":"former","permissions":[]}`)
	s.Call(s.Admin(), "role.archive", `{"name":"former"}`)

	for _, c := range []struct {
		grantor urn.ID
		role    string
		want    bool
	}{
		{"root", "auditor", true},
		{"reader", "support", true},
		{"reader", "auditor", false},
		{"suspended", "support", false},
		{"temporary", "support", false},
		{"root", "unknown", false},
		{"root", "former", false},
		{"root", role.User, false},
	} {
		script.View(func(v *op.View) {
			p, _ := identity.Find(v, c.grantor)
			if got := p.CanGrant(v, v.Time, c.role); got != c.want {
				t.Errorf("%s can grant %s: got %t, want %t", c.grantor, c.role, got, c.want)
			}
		})
	}
}

func TestAgentsReceiveNothing(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	id := urn.ID(s.Call(s.User(annID), "agent.create", `{"name":"helper"}`)["id"].(string))

	script.View(func(v *op.View) {
		testkit.ExpectCode(t, "an agent", identity.CheckReceiver(v, id).ErrorOrNil(), fault.PreconditionFailed)
		testkit.ExpectCode(t, "its user", identity.CheckReceiver(v, annID).ErrorOrNil(), "")
	})
}

func TestRepeatedProviderRolesChangeNothing(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	s.User(annID)

	for range 2 {
		script.Change(func(tx *op.Tx) {
			p, _ := identity.Find(tx, annID)
			p.ApplyProviderRoles(tx, "acme", []string{"support"})
		})
	}

	testkit.EqualText(t, s.Call(s.Admin(), "principal.get", `{"id":%q}`, annID)["version"], 2)
}
