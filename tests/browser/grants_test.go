//go:build e2e

package browser_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestGrantsInTheConsole(t *testing.T) {
	t.Parallel()

	w := sharedWorld(t)
	admin := w.newUser(t, "Gil Varga", "admin")
	reader := w.newUser(t, "Hana Roth")
	admin.mustShell(t, `weir principal permit "$1" --permission data.read`, admin.id)

	const path = "/v1/contracts/claim"
	admin.must(t, "PUT", path, object{"schema": object{}, "grants": object{"checker": object{"to": "data.checker"}}})
	admin.must(t, "PUT", "/v1/contracts/remark", object{
		"schema": object{}, "references": []object{{"path": "data.claim", "type": "claim", "inherit": true}},
	})

	writer := w.newUser(t, "Ivo Lund") // a grant from an administrator is not an offer
	claim := writer.create(t, "/v1/objects", object{"type": "claim", "data": object{"checker": reader.id}})
	remark := writer.create(t, "/v1/objects", object{"type": "remark", "data": object{"claim": claim}})

	offers := newPage(t, w.store)
	offers.signInWithKey(reader, "/offers")
	offers.clickOn("button", "Accept: claim")
	offers.waitText("dialog", "access as checker to claim")

	p := newPage(t, w.store)
	p.signInWithKey(admin, "/contracts/claim")
	p.waitText("[aria-label=Grants]", "data.checker")
	p.waitText("[aria-label=Grants]", "ready")
	p.visit("/contracts/remark")
	p.waitText("main", "readers of the target inherit")
	p.visit("/access?principal=" + reader.id + "&object=" + remark)
	p.waitText(".reasons", "the grant checker, inherited from")

	for _, step := range []struct {
		label, text string
		declared    bool
	}{{"Schema", `{"type": "object"}`, true}, {"Grants", "", false}} {
		p.visit("/run/contract.set?type=claim")
		p.wait(`document.querySelector("[data-member=grants] textarea").value.includes("checker")`)
		p.fill(step.label, step.text)
		p.clickOn("form .primary", "")
		p.waitText(".verdict", "Done")
		if got := fmt.Sprint(admin.must(t, "GET", path, nil)); strings.Contains(got, "checker") != step.declared {
			t.Errorf("after a change of %s, the contract is %s", step.label, got)
		}

		p.visit("/account")
	}
}
