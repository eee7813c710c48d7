package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// withConnector returns a store in which org has a connector with the scopes outgoing and incoming.
func withConnector(t *testing.T) (*story.Store, *testkit.Importer) {
	t.Helper()

	s := tenants.OpenScripted(t)
	c := s.Script.NewImporter(urn.ID(s.Names["org"]), urn.ID(s.Names["una"]))

	s.Names["outgoing"] = string(c.Outgoing)
	s.Names["incoming"] = string(c.Incoming)
	s.Names["partner"] = string(c.PrincipalID)

	return s.Store, c
}

func TestScopesOfAConnectorServeOnlyIt(t *testing.T) {
	t.Parallel()
	s, _ := withConnector(t)

	s.Play(`
		una object.create {"type":"note","data":{}} note=id
		una scope.project {"id":"$incoming","object_id":"$note"} -> precondition-failed detail~incoming
		una scope.create {"name":"below","parent_id":"$outgoing"} -> precondition-failed detail~child
		una scope.archive {"id":"$outgoing"} -> precondition-failed detail~connector
		host_una scope.update {"id":"$incoming","public":{"read":"users"}} -> precondition-failed detail~public
		una scope.children {"id":"$org"} -> items.*.version=1,1`)
}

func TestPrincipalOfAConnectorGetsNoRoleAndGivesNoObjects(t *testing.T) {
	t.Parallel()
	s, _ := withConnector(t)

	s.Play(`
		host org.add_member {"id":"$org","usr_id":"$partner","role":"member"} -> precondition-failed
		root object.transfer_all {"previous_owner_id":"$partner","owner_id":"$una"} -> precondition-failed`)
}

func TestRollbackDoesNotResumeTheScopeOfAConnector(t *testing.T) {
	t.Parallel()
	s, c := withConnector(t)
	s.Play(`una scope.get {"id":"$incoming"} active=@`)

	c.Set(true, false)

	s.Play(`
		una rollback.create {"target":"$incoming","at":"$active"} -> precondition-failed detail~connector
		root scope.get {"id":"$incoming"} -> status=suspended`)
}

func TestOnlyAnOpenOrganizationGetsTheScopesOfAConnector(t *testing.T) {
	t.Parallel()
	s, c := withConnector(t)
	s.Play(`root org.suspend {"id":"$org"}`)

	for id, want := range map[urn.ID]fault.Code{
		c.OrgID:                        fault.OrgNotActive,
		c.ID.WithPrefix(urn.PrefixOrg): fault.NotFound,
	} {
		c.Change(func(tx *op.Tx) {
			in := tenancy.ConnectorScopes{OrgID: id, PrincipalID: c.PrincipalID, OutgoingID: tx.NewID(urn.PrefixScope)}
			_, f := tenancy.CreateConnectorScopes(tx, in)
			testkit.ExpectCode(t, "the scopes of a connector in "+string(id), f.ErrorOrNil(), want)
		})
	}
}

func TestTupleToTheScopeOfAConnectorPausesWithIt(t *testing.T) {
	t.Parallel()
	s, c := withConnector(t)

	const key = `{"subject_type":"usr","subject_id":"$otto","relation":"tester",` +
		`"object_type":"scp","object_id":"$incoming"}`
	s.Play("host tuple.create " + key)
	s.Play("host tuple.check " + key + " -> allowed=true")

	c.Set(true, false)
	s.Play("host tuple.check " + key + " -> allowed=false")
}

func TestConnectorTakesNoExistingScope(t *testing.T) {
	t.Parallel()
	_, c := withConnector(t)

	c.Change(func(tx *op.Tx) {
		in := tenancy.ConnectorScopes{OrgID: c.OrgID, PrincipalID: c.PrincipalID, OutgoingID: c.Outgoing}
		_, f := tenancy.CreateConnectorScopes(tx, in)
		testkit.ExpectCode(t, "a second outgoing scope with one ID", f.ErrorOrNil(), fault.AlreadyExists)
	})
}

func TestOrdinaryPrincipalHasNoIncomingScope(t *testing.T) {
	t.Parallel()
	s, c := withConnector(t)

	c.View(func(v *op.View) {
		for id, want := range map[urn.ID]bool{c.PrincipalID: true, urn.ID(s.Names["host"]): false} {
			if _, got := tenancy.IncomingOf(v, id); got != want {
				t.Errorf("IncomingOf(%s): got %t, want %t", id, got, want)
			}
		}
	})
}
