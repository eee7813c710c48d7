//go:build e2e

package browser_test

import (
	"reflect"
	"testing"
)

// TestBoardWithoutItsPage calls the API as a user that ignores the page.
func TestBoardWithoutItsPage(t *testing.T) {
	b := startBoard(t)
	logIn := func(name string) user {
		return user{email: name + "@example.com", password: boardPassword, node: b.node}.withSession(t)
	}
	visitor, ann, ben, sam := user{node: b.node}, logIn("ann"), logIn("ben"), logIn("sam")
	byAnn, byBen := b.find(t, "profile", "name", "Ann"), b.find(t, "profile", "name", "Ben")
	annsIdea, bensIdea := b.find(t, "idea", "title", darkMode), b.find(t, "idea", "title", shortcuts)
	bensComment := b.find(t, "comment", "text", "It should")
	post := func(objectType string, data object) object {
		return object{"type": objectType, "scope_id": b.scope, "data": data}
	}
	vote := post("vote", object{"idea": annsIdea})

	// Ben withdraws the vote for Ann's idea, and votes again.
	withdrawn := ben.must(t, "GET", "/v1/objects/"+annsIdea+"?referrers=vote:data.idea&scope_id="+b.scope, nil)["referrers"].(object)["vote:data.idea"].(object)["own"].(string)
	ben.must(t, "DELETE", "/v1/objects/"+withdrawn, nil)
	ben.create(t, "/v1/objects", vote)
	otherVote := ben.create(t, "/v1/objects", post("vote", object{"idea": bensIdea}))
	environment := ben.create(t, "/v1/environments", object{"name": "drafts"})
	draftVote := ben.create(t, "/v1/objects", object{"type": "vote", "environment_id": environment, "data": vote["data"]})

	contents := func() []any {
		return []any{b.list(t, "profile"), b.list(t, "idea"), b.list(t, "comment"), b.list(t, "vote")}
	}
	before := contents()
	for _, c := range []struct {
		name         string
		caller       user
		method, path string
		body         any
		want         string
	}{
		{"a second vote", ben, "POST", "/v1/objects", vote, "already-exists"},
		{"a withdrawn vote is restored", ben, "POST", "/v1/objects/" + withdrawn + "/restore", object{}, "already-exists"},
		{"a vote from an environment", ben, "POST", "/v1/environments/" + environment + "/promote", object{"object_ids": []string{draftVote}, "scope_id": b.scope}, "already-exists"},
		{"a vote is moved", ben, "PATCH", "/v1/objects/" + otherVote, object{"idea": annsIdea}, "permission-denied"},
		{"a vote with a list", ben, "POST", "/v1/objects", post("vote", object{"idea": []string{annsIdea}}), "validation-failed"},
		{"a vote of another type", ben, "POST", "/v1/objects", post("Vote", object{"idea": annsIdea}), "validation-failed"},
		{"a vote of a visitor", visitor, "POST", "/v1/objects", vote, "unauthenticated"},
		{"a new idea with a status", ben, "POST", "/v1/objects", post("idea", object{"title": "x", "text": "", "author": byBen, "status": "done"}), "permission-denied"},
		{"the status of an own idea", ann, "PATCH", "/v1/objects/" + annsIdea, object{"status": "done"}, "permission-denied"},
		{"the status is removed", ann, "PATCH", "/v1/objects/" + annsIdea, object{"status": nil}, "permission-denied"},
		{"the status of another's idea", ben, "PATCH", "/v1/objects/" + annsIdea, object{"status": "done"}, "not-found"},
		{"a user joins the staff", ben, "POST", "/v1/scopes/" + b.scope + "/members", object{"principal_id": ben.must(t, "GET", "/v1/auth/me", nil)["id"], "role": "admin"}, "not-found"},
		{"an idea in another's name", ben, "POST", "/v1/objects", post("idea", object{"title": "x", "text": "", "author": byAnn}), "validation-failed"},
		{"a comment in another's name", ben, "POST", "/v1/objects", post("comment", object{"idea": annsIdea, "text": "x", "author": byAnn}), "validation-failed"},
		{"the author is replaced", ben, "PATCH", "/v1/objects/" + bensComment, object{"author": byAnn}, "permission-denied"},
		{"a profile with another's name", ben, "POST", "/v1/objects", post("profile", object{"name": "ANN"}), "already-exists"},
		{"a name that looks like another", ben, "POST", "/v1/objects", post("profile", object{"name": "\u0410nn"}), "validation-failed"},
		{"the staff rewrite a comment", sam, "PATCH", "/v1/objects/" + bensComment, object{"text": "I agree"}, "permission-denied"},
		{"the staff write in another's name", sam, "POST", "/v1/objects", post("comment", object{"idea": annsIdea, "text": "x", "author": byAnn}), "validation-failed"},
		{"an attachment", ben, "PUT", "/v1/objects/" + bensIdea + "/files/page.json", object{}, "permission-denied"},
		{"another's idea is deleted", ben, "DELETE", "/v1/objects/" + annsIdea, nil, "not-found"},
	} {
		if status, problem := c.caller.ask(t, c.method, c.path, c.body); problem["code"] != c.want {
			t.Errorf("%s: got %d %v, want %s", c.name, status, problem, c.want)
		}
	}
	if after := contents(); !reflect.DeepEqual(before, after) {
		t.Errorf("the board has changed from\n%v\nto\n%v", before, after)
	}
}
