//go:build e2e

package acceptance_test

import "testing"

// user creates a user with a typed id and a key.
func user(t *testing.T, name string) person {
	t.Helper()
	id := root().must(t, "POST", "/v1/principals", object{"kind": "user", "display_name": name})["id"].(string)
	return root().keyOf(t, id)
}

func (p person) keyOf(t *testing.T, id string) person {
	t.Helper()
	return person{id: id, token: p.must(t, "POST", "/v1/principals/"+id+"/keys", object{"name": "test"})["token"].(string)}
}

// acting returns a host application that acts for a user.
func (p person) acting(user person) person { return person{id: user.id, token: p.token, as: user.id} }

// found creates an organization with a slug. It returns its id and the id of its owner's
// membership.
func (p person) found(t *testing.T) (org, owner string) {
	t.Helper()
	made := p.must(t, "POST", "/v1/orgs", object{"name": "Acme", "slug": "acme-" + random()})
	return made["org"].(object)["id"].(string), made["owner_membership"].(object)["id"].(string)
}
