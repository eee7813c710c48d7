//go:build e2e

package browser_test

import "testing"

func TestBranchKeepsBothSides(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	ann := s.newUser(t, "Ann")
	tidy := newProposer(t, ann)
	plenty := ann.ticket(t, object{"title": "Plenty", "stock": 100})
	scarce := ann.ticket(t, object{"title": "Scarce", "stock": 100})
	sale := object{"if": "data.stock >= 30", "add": object{"data.stock": -30}}
	for id, left := range map[string]int{plenty: 50, scarce: 20} {
		tidy.must(t, "POST", "/v1/objects/"+id+"/modify", sale)
		ann.patchObject(t, id, object{"stock": left})
	}

	p := newPage(t, s)
	p.signInWithKey(ann, "/environments/"+tidy.branch)
	p.waitText(proposal(scarce), "no longer true")
	p.click("Select all shown")
	p.clickOn(proposal(plenty)+" label", "Keep the changes of both")
	p.click("Merge selected")
	p.waitText("dialog", "Not included: 1 change with a condition")
	p.click("Merge 1 change")
	p.waitText(".bands", "1 change merged")

	ann.wantData(t, plenty, `{"stock":20,"title":"Plenty"}`)
}

func TestBranchWarnsOfSplitFieldsAndKeepsOtherLiveChanges(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	ann := s.newUser(t, "Ann")
	tidy := newProposer(t, ann)
	id := ann.ticket(t, object{"title": "Account", "checking": 100, "savings": 0})
	tidy.must(t, "POST", "/v1/objects/"+id+"/modify", object{"add": object{"data.checking": -30, "data.savings": 30}})
	ann.patchObject(t, id, object{"checking": 50})

	p := newPage(t, s)
	p.signInWithKey(ann, "/environments/"+tidy.branch)
	p.waitFor(proposal(id))
	p.click("Select all shown")
	p.clickOn(proposal(id)+" label", "Keep the original's values")
	p.click("Merge selected")
	p.waitText("dialog", "only a part of a command")

	ann.patchObject(t, id, object{"title": "Renamed"})
	p.click("Merge 1 change")
	p.waitText(".bands", "1 change merged")

	ann.wantData(t, id, `{"checking":50,"savings":30,"title":"Renamed"}`)
}
