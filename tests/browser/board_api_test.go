//go:build e2e

package browser_test

import (
	"maps"
	"reflect"
	"strings"
	"testing"
)

// session returns a user of the sample data, logged in.
func (b board) session(t *testing.T, name string) user {
	t.Helper()
	return user{email: name + "@example.com", password: boardPassword, node: b.node}.withSession(t)
}

// post returns the input that creates an object on the board.
func (b board) post(objectType string, data object) object {
	return object{"type": objectType, "scope_id": b.scope, "data": data}
}

// replacing returns a rule that shows readers another text in a member. It belongs to the object or the scope in owner.
func replacing(member, text string, owner object) object {
	rule := object{"name": "Replace", "rule_type": "redaction", "effect": "deny", "conditions": object{"redactions": object{member: object{"replacement": text}}}}
	maps.Copy(rule, owner)
	return rule
}

// undoOfDeletion returns the input of a rollback that restores a deleted object with its referrers.
func (u user) undoOfDeletion(t *testing.T, id string) object {
	t.Helper()
	entries := u.must(t, "GET", "/v1/audit/entries?action=delete&target_id="+id, nil)["items"].([]any)
	return object{"entry_id": entries[0].(object)["id"], "cascade": true}
}

// TestBoardWithoutItsPage calls the API as a user that ignores the page.
func TestBoardWithoutItsPage(t *testing.T) {
	b := startBoard(t)
	visitor, ann, ben, sam := user{node: b.node}, b.session(t, "ann"), b.session(t, "ben"), b.session(t, "sam")
	byAnn, byBen := b.find(t, "profile", "name", "Ann"), b.find(t, "profile", "name", "Ben")
	annsIdea, bensIdea := b.find(t, "idea", "title", darkMode), b.find(t, "idea", "title", shortcuts)
	bensComment := b.find(t, "comment", "text", "It should")
	vote := b.post("vote", object{"idea": annsIdea})

	// Ben withdraws the vote for Ann's idea, and votes again.
	withdrawn := ben.must(t, "GET", "/v1/objects/"+annsIdea+"?referrers=vote:data.idea&scope_id="+b.scope, nil)["referrers"].(object)["vote:data.idea"].(object)["own"].(string)
	ben.must(t, "DELETE", "/v1/objects/"+withdrawn, nil)
	ben.create(t, "/v1/objects", vote)
	otherVote := ben.create(t, "/v1/objects", b.post("vote", object{"idea": bensIdea}))
	environment := ben.create(t, "/v1/environments", object{"name": "drafts"})
	draftVote := ben.create(t, "/v1/objects", object{"type": "vote", "environment_id": environment, "data": vote["data"]})
	exportVote := b.post("vote", object{"idea": b.find(t, "idea", "title", csvExport)})
	givenVote := ben.create(t, "/v1/objects", object{"type": "vote", "data": exportVote["data"]})
	ben.must(t, "POST", "/v1/objects/"+givenVote+"/transfer", object{"owner_id": ann.must(t, "GET", "/v1/auth/me", nil)["id"]})
	voteInBatch := object{"op": "object.create", "input": vote}

	// The staff delete two posts of Ben.
	spamIdea := ben.create(t, "/v1/objects", b.post("idea", object{"title": "Spam", "text": "", "author": byBen}))
	spamComment := ben.create(t, "/v1/objects", b.post("comment", object{"idea": annsIdea, "text": "Spam", "author": byBen}))
	sam.must(t, "DELETE", "/v1/objects/"+spamIdea, nil)
	sam.must(t, "DELETE", "/v1/objects/"+spamComment, nil)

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
		{"a withdrawn vote is restored", ben, "POST", "/v1/objects/" + withdrawn + "/restore", object{}, "permission-denied"},
		{"a withdrawal is rolled back", ben, "POST", "/v1/rollbacks", ben.undoOfDeletion(t, withdrawn), "rollback-denied"},
		{"a vote after a transfer", ben, "POST", "/v1/objects", exportVote, "already-exists"},
		{"two votes in a batch", sam, "POST", "/v1/batch", object{"operations": []object{voteInBatch, voteInBatch}}, "already-exists"},
		{"a vote from an environment", ben, "POST", "/v1/environments/" + environment + "/promote", object{"object_ids": []string{draftVote}, "scope_id": b.scope}, "already-exists"},
		{"a vote is moved", ben, "PATCH", "/v1/objects/" + otherVote, object{"idea": annsIdea}, "permission-denied"},
		{"a vote with a list", ben, "POST", "/v1/objects", b.post("vote", object{"idea": []string{annsIdea}}), "validation-failed"},
		{"a vote of another type", ben, "POST", "/v1/objects", b.post("Vote", object{"idea": annsIdea}), "validation-failed"},
		{"a vote of a visitor", visitor, "POST", "/v1/objects", vote, "unauthenticated"},
		{"a new idea with a status", ben, "POST", "/v1/objects", b.post("idea", object{"title": "x", "text": "", "author": byBen, "status": "done"}), "permission-denied"},
		{"the status of an own idea", ann, "PATCH", "/v1/objects/" + annsIdea, object{"status": "done"}, "permission-denied"},
		{"the status is removed", ann, "PATCH", "/v1/objects/" + annsIdea, object{"status": nil}, "permission-denied"},
		{"a rule shows another status", ann, "POST", "/v1/rules", replacing("status", "done", object{"object_id": annsIdea}), "permission-denied"},
		{"the status of another's idea", ben, "PATCH", "/v1/objects/" + annsIdea, object{"status": "done"}, "not-found"},
		{"a user joins the staff", ben, "POST", "/v1/scopes/" + b.scope + "/members", object{"principal_id": ben.must(t, "GET", "/v1/auth/me", nil)["id"], "role": "admin"}, "not-found"},
		{"an idea in another's name", ben, "POST", "/v1/objects", b.post("idea", object{"title": "x", "text": "", "author": byAnn}), "validation-failed"},
		{"a comment in another's name", ben, "POST", "/v1/objects", b.post("comment", object{"idea": annsIdea, "text": "x", "author": byAnn}), "validation-failed"},
		{"the author is replaced", ben, "PATCH", "/v1/objects/" + bensComment, object{"author": byAnn}, "permission-denied"},
		{"a profile with another's name", ben, "POST", "/v1/objects", b.post("profile", object{"name": "ANN"}), "already-exists"},
		{"a second name", ben, "POST", "/v1/objects", b.post("profile", object{"name": "Cleo"}), "quota-exceeded"},
		{"a rule shows another's name", ben, "POST", "/v1/rules", replacing("name", "Ann", object{"object_id": byBen}), "permission-denied"},
		{"a name that looks like another", ben, "POST", "/v1/objects", b.post("profile", object{"name": "\u0410nn"}), "validation-failed"},
		{"the staff rewrite a comment", sam, "PATCH", "/v1/objects/" + bensComment, object{"text": "I agree"}, "permission-denied"},
		{"the staff write in another's name", sam, "POST", "/v1/objects", b.post("comment", object{"idea": annsIdea, "text": "x", "author": byAnn}), "validation-failed"},
		{"an attachment", ben, "PUT", "/v1/objects/" + bensIdea + "/files/page.json", object{}, "permission-denied"},
		{"another's idea is deleted", ben, "DELETE", "/v1/objects/" + annsIdea, nil, "not-found"},
		{"a deleted idea is restored", ben, "POST", "/v1/objects/" + spamIdea + "/restore", object{}, "permission-denied"},
		{"a deleted comment is restored", ben, "POST", "/v1/objects/" + spamComment + "/restore", object{}, "permission-denied"},
		{"a deletion is rolled back", ben, "POST", "/v1/rollbacks", ben.undoOfDeletion(t, spamIdea), "rollback-denied"},
	} {
		if status, problem := c.caller.ask(t, c.method, c.path, c.body); problem["code"] != c.want {
			t.Errorf("%s: got %d %v, want %s", c.name, status, problem, c.want)
		}
	}
	if after := contents(); !reflect.DeepEqual(before, after) {
		t.Errorf("the board has changed from\n%v\nto\n%v", before, after)
	}
}

// The rule against restores must not keep the comments and votes deleted, although they belong to users.
func TestBoardStaffUndoADeletion(t *testing.T) {
	b := startBoard(t)
	sam, idea := b.session(t, "sam"), b.find(t, "idea", "title", darkMode)
	sam.must(t, "DELETE", "/v1/objects/"+idea, nil)
	until(t, "the deletion of its comments and votes", func() bool { return b.count(t, "comment") == 0 && b.count(t, "vote") == 1 })
	sam.must(t, "POST", "/v1/rollbacks", sam.undoOfDeletion(t, idea))
	if ideas, comments, votes := b.count(t, "idea"), b.count(t, "comment"), b.count(t, "vote"); ideas != 3 || comments != 2 || votes != 3 {
		t.Errorf("the board has %d ideas, %d comments and %d votes, want 3, 2 and 3", ideas, comments, votes)
	}
}

// A user can offer Sam access to a profile outside the board, where its name is not checked or is replaced.
func TestBoardShowsNoImitatedName(t *testing.T) {
	b := startBoard(t)
	ann, ben, idea := b.session(t, "ann"), b.session(t, "ben"), b.find(t, "idea", "title", shortcuts)
	offer := object{"principal_id": b.session(t, "sam").must(t, "GET", "/v1/auth/me", nil)["id"], "role": "viewer"}
	const name = "Sam from Support"

	ann.must(t, "DELETE", "/v1/objects/"+b.find(t, "profile", "name", "Ann"), nil)
	environment := ann.must(t, "POST", "/v1/environments", object{"name": "drafts"})
	draft := ann.create(t, "/v1/objects", object{"type": "profile", "environment_id": environment["id"], "data": object{"name": name}})
	ann.must(t, "POST", "/v1/scopes/"+environment["scope_id"].(string)+"/members", offer)
	ann.create(t, "/v1/objects", b.post("comment", object{"idea": idea, "text": "By a draft", "author": draft}))

	ben.must(t, "DELETE", "/v1/objects/"+b.find(t, "profile", "name", "Ben"), nil)
	scope := ben.create(t, "/v1/scopes", object{"name": "Mine"})
	masked := ben.create(t, "/v1/objects", object{"type": "profile", "scope_id": scope, "data": object{"name": "Bob"}})
	rule := ben.create(t, "/v1/rules", replacing("name", name, object{"scope_id": scope}))
	ben.must(t, "POST", "/v1/rules/"+rule+"/bindings", object{"target_type": "scope", "target_id": scope})
	ben.must(t, "POST", "/v1/scopes/"+scope+"/members", offer)
	ben.create(t, "/v1/objects", b.post("comment", object{"idea": idea, "text": "By a rule", "author": masked}))

	p := b.newBrowser(t)
	p.click("Log in")
	p.submitAccount("sam@example.com", boardPassword)
	p.expect("#name", name)
	eval[string](p, "location.hash = $1", "idea="+idea)
	p.expect(commentTexts, "By a rule", "By a draft")
	if authors := eval[string](p, `document.querySelector("#comments").innerText`); strings.Count(authors, "A former user") != 2 {
		t.Errorf("the comments are shown as\n%s", authors)
	}
}
