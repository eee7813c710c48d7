//go:build e2e

package browser_test

import "testing"

func TestOwnerRevokesTheAgentOfAMember(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner := w.newUser(t, "Ines Roth")
	member := w.newUser(t, "Tom Oda")
	created := owner.must(t, "POST", "/v1/orgs", object{"name": "Hooli", "agents": "propose"})
	id := created["org"].(object)["id"].(string)
	owner.must(t, "POST", "/v1/orgs/"+id+"/members", object{"usr_id": member.id, "role": "member"})
	member.must(t, "POST", "/v1/offers/"+member.items(t, "/v1/offers")[0]["id"].(string)+"/accept", nil)
	member.must(t, "POST", "/v1/agents", object{"name": "Support", "org_id": id})

	p := newPage(t, w.store)
	p.signIn(owner, "/organizations/"+id)
	p.waitText("main", "propose")
	p.clickOn(".tabs a", "Agents")
	p.waitText("tbody", "Support")
	p.click("Commands for Support")
	p.click("Revoke")
	p.fill("To confirm*", "Support")
	p.submit()
	p.waitText("tbody", "revoked")

	if active := member.items(t, "/v1/agents?status=active"); len(active) != 0 {
		t.Errorf("after the revocation, the active agents are %v, want none", active)
	}
}
