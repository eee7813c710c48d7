//go:build e2e

package browser_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
)

// world is the cluster that tests share. They may add records and users, but must not change those listed here.
// A test with thousands of changes needs a store of its own, because Home searches the newest events for each user.
type world struct {
	*store
	// admin and auditor have these roles. owner owns all scopes and objects. member is a viewer of sales, and a
	// member of the group and the organization. stranger has no rights, and was refused the invoice.
	admin, auditor, owner, member, stranger user
	// org is "Acme". group is "Accounting", a viewer of finance.
	org, group string
	// company is the parent of sales and finance, and sales the parent of europe.
	company, sales, europe, finance string
	// invoice is "Invoice 4711" with three versions. It was shared into sales, unshared, and shared again.
	invoice string
	// budget is "Budget 2027", shared into finance.
	budget string
	// objects are 130 private objects, oldest first: "Offer 1001", "Contract 1002", "Note 1003", "Offer 1004" and so on.
	objects []string
	// rule is "Contracts are not deleted", bound to sales.
	rule string
}

var shared struct {
	once   sync.Once
	world  world
	seeded bool
}

// sharedWorld returns the shared cluster, which its first caller starts.
func sharedWorld(tb testing.TB) *world {
	tb.Helper()
	needBrowser(tb)
	shared.once.Do(func() {
		shared.world.store = startStore(tb, 3)
		shared.world.seedPrincipals(tb)
		shared.world.seedObjects(tb)
		shared.seeded = true
	})
	if !shared.seeded {
		tb.Fatal("the shared cluster failed to start in an earlier test")
	}
	return &shared.world
}

func closeWorld() error {
	if shared.world.store == nil {
		return nil
	}
	return shared.world.Close()
}

func (w *world) seedPrincipals(tb testing.TB) {
	tb.Helper()
	w.admin, w.auditor = w.newUser(tb, "Ada Lindqvist", "admin"), w.newUser(tb, "Dana Okafor", "auditor")
	w.owner, w.member, w.stranger = w.newUser(tb, "Alice Moreau"), w.newUser(tb, "Bob Tanaka"), w.newUser(tb, "Eve Novak")
	w.org = w.owner.must(tb, "POST", "/v1/orgs", object{"name": "Acme"})["org"].(object)["id"].(string)
	w.owner.must(tb, "POST", "/v1/orgs/"+w.org+"/members", object{"usr_id": w.member.id, "role": "member"})
	w.group = w.root.create(tb, "/v1/principals", object{"kind": "group", "display_name": "Accounting"})
	w.root.create(tb, "/v1/relationships", object{"parent_id": w.group, "child_id": w.member.id, "relationship": "member_of"})

	w.company = w.owner.create(tb, "/v1/scopes", object{"name": "Company"})
	w.sales = w.owner.create(tb, "/v1/scopes", object{"name": "Sales", "parent_id": w.company})
	w.europe = w.owner.create(tb, "/v1/scopes", object{"name": "Europe", "parent_id": w.sales})
	w.finance = w.owner.create(tb, "/v1/scopes", object{"name": "Finance", "parent_id": w.company})
	w.owner.create(tb, "/v1/scopes/"+w.sales+"/members", object{"principal_id": w.member.id, "role": "viewer"})
	w.owner.create(tb, "/v1/scopes/"+w.finance+"/members", object{"principal_id": w.group, "role": "viewer"})
}

func (w *world) seedObjects(tb testing.TB) {
	tb.Helper()
	var items []object
	for i := range 130 {
		kind := [][2]string{{"offer", "Offer"}, {"contract", "Contract"}, {"note", "Note"}}[i%3]
		items = append(items, object{"type": kind[0], "data": object{"title": fmt.Sprintf("%s %d", kind[1], 1001+i)}})
	}
	for _, half := range [][]object{items[:65], items[65:]} {
		for _, item := range w.owner.must(tb, "POST", "/v1/objects/bulk", object{"items": half})["items"].([]any) {
			w.objects = append(w.objects, item.(object)["id"].(string))
		}
	}
	w.budget = w.owner.create(tb, "/v1/objects", object{"type": "budget", "data": object{"title": "Budget 2027", "total": 480000}})
	w.owner.create(tb, "/v1/scopes/"+w.finance+"/projections", object{"object_id": w.budget, "level": "read"})

	invoice := func(amount int, status string) object {
		return object{"title": "Invoice 4711", "customer": "Globex", "amount": amount, "status": status}
	}
	w.invoice = w.owner.create(tb, "/v1/objects", object{"type": "invoice", "data": invoice(1200, "draft")})
	shares := "/v1/scopes/" + w.sales + "/projections"
	w.owner.create(tb, shares, object{"object_id": w.invoice, "level": "read"})
	w.owner.must(tb, "PUT", "/v1/objects/"+w.invoice, object{"data": invoice(1450, "sent"), "version": 1})
	w.owner.must(tb, "DELETE", shares+"/"+w.invoice, nil)
	w.owner.must(tb, "PUT", "/v1/objects/"+w.invoice, object{"data": invoice(1450, "paid"), "version": 2})
	w.owner.create(tb, shares, object{"object_id": w.invoice, "level": "read"})

	if status, result := w.stranger.ask(tb, "PUT", "/v1/objects/"+w.invoice, object{"data": invoice(1, "paid"), "version": 3}); status != http.StatusNotFound {
		tb.Fatalf("a principal without rights changes the invoice: %d %v", status, result)
	}
	w.rule = w.root.create(tb, "/v1/rules", object{
		"name": "Contracts are not deleted", "rule_type": "access", "effect": "deny", "conditions": object{"object_type": "contract", "action": "delete"},
	})
	w.root.create(tb, "/v1/rules/"+w.rule+"/bindings", object{"target_type": "scope", "target_id": w.sales})
}
