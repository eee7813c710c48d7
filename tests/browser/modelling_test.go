//go:build e2e

package browser_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestPublicAccessFromBeginningToEnd(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Pia Lund", "admin")
	const name = "<b>Blog</b>"
	scope := u.create(t, "/v1/scopes", object{"name": name})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/scopes/"+scope)
	p.click("More")
	p.click("Make public")
	p.waitText("dialog strong", name)
	eval[string](p, `document.querySelector("dialog [name=read]").value = "anyone"`)
	p.clickOn("dialog .primary", "")
	p.waitText(".facts", "anyone can read its objects")

	article := u.create(t, "/v1/objects", object{"type": "article", "data": object{"title": "Hello"}})
	p.click("Share an object")
	p.waitText("dialog", "The scope is public")
	p.pick("Object", "Hello")
	p.submit()
	p.waitText("[data-band=done]", "anyone can read its objects")
	p.visit("/objects/" + article + "?tab=access")
	p.waitText("tbody", "public to anyone")
	p.waitText("tbody", name+" is public to anyone")

	p.visit("/scopes/" + scope)
	p.click("More")
	p.click("End public access")
	p.clickOn("dialog .primary", "")
	p.waitText("[data-band=done]", "End public access")
	if status, _ := (user{node: u.node}).ask(t, "GET", "/v1/objects/"+article, nil); status != http.StatusUnauthorized {
		t.Errorf("a visitor gets status %d", status)
	}
}

func TestModifyFormIgnoresTheVersionOfTheScreen(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Mats Berg")
	lamp := u.create(t, "/v1/objects", object{"type": "product", "data": object{"title": "Lamp", "stock": 3}})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/objects/"+lamp)
	p.click("More")
	p.click("Modify")
	p.fill("If", "data.stock >= 1")
	p.fill("Add", `{"data.stock": -1}`)
	u.must(t, "POST", "/v1/objects/"+lamp+"/modify", object{"add": object{"data.stock": -1}})
	p.clickOn("dialog .primary", "")
	p.waitText("[data-band=done]", "done")
	if got := fmt.Sprint(u.must(t, "GET", "/v1/objects/"+lamp, nil)["data"]); !strings.Contains(got, "stock:1") {
		t.Errorf("the data are %s", got)
	}
}

func TestContractShowsTheBuildOfAReference(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Ines Brandt", "admin")
	u.must(t, "POST", "/v1/objects", object{"type": "citation", "data": object{"source": "none"}})

	const path = "/v1/contracts/citation"
	reference := object{"path": "data.source", "type": "paper", "on_delete": "restrict"}
	reference["existing"] = true
	reference["all_referrers"] = true
	u.must(t, "PUT", path, object{"schema": object{}, "references": []object{reference}})
	until(t, "the build is ready", func() bool {
		return strings.Contains(fmt.Sprint(u.must(t, "GET", path, nil)["references"]), "status:ready")
	})

	p := newPage(t, w.store)
	p.signInWithKey(u, "/contracts/citation")
	p.waitText("main", "existing objects, all referrers")
	p.waitText("main", "Some objects without a valid target")
}

func TestContractFormKeepsAndRemovesReferences(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Rhea Falk", "admin")
	const path = "/v1/contracts/footnote"
	u.must(t, "PUT", path, object{"schema": object{}, "references": []object{{"path": "data.article", "type": "article", "on_delete": "cascade"}}})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/account")
	for _, step := range []struct {
		label, text string
		declared    bool
	}{{"Schema", `{"type": "object"}`, true}, {"References", "", false}} {
		p.visit("/run/contract.set?type=footnote")
		p.wait(`document.querySelector("[data-member=references] textarea").value.includes("cascade")`)
		p.fill(step.label, step.text)
		p.clickOn("form .primary", "")
		p.waitText(".verdict", "Done")
		if got := u.must(t, "GET", path, nil); (got["references"] != nil) != step.declared {
			t.Errorf("after a change of %s, the contract is %v", step.label, got)
		}
		p.visit("/account")
	}
}

func TestLabelsAndModelKeys(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Lea Bell", "admin")
	u.must(t, "PUT", "/v1/contracts/patron", object{
		"schema": object{}, "label": []string{"data.given", "data.name.family"}, "renamed": object{"data.old": "data.name"},
	})
	u.must(t, "PUT", "/v1/contracts/loan", object{
		"schema": object{}, "references": []object{{"path": "data.patron", "type": "patron", "on_delete": "restrict"}},
	})
	data := object{"title": "Dr", "given": "Ines", "old": object{"family": "Moor"}}
	patron := u.create(t, "/v1/objects", object{"type": "patron", "data": data})
	u.create(t, "/v1/objects", object{"type": "loan", "data": object{"patron": patron}})
	scope := u.create(t, "/v1/scopes", object{"name": "Desk", "model_key": "library/desk"})
	rule := u.create(t, "/v1/rules", object{
		"name": "r", "rule_type": "access", "effect": "deny", "model_key": "library/r",
	})

	p := newPage(t, w.store)
	p.signInWithKey(u, "/objects/"+patron)
	p.waitText("h1", "Ines Moor")
	p.visit("/objects?type=loan")
	p.waitText("tbody", "Ines Moor")

	p.visit("/rules/" + rule)
	p.waitText(".facts", "library/r")
	p.visit("/scopes/" + scope)
	p.waitText(".facts", "library/desk")
	p.click("Share an object")
	p.pick("Object", "Ines Moor")
}
