//go:build e2e

package browser_test

import (
	"flag"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

var moments = flag.Int("moments", 25, "the number of random positions of the slider on the access screen")

// seedChanges gives a new principal access to a new object several times. The last membership but one expires.
func (w *world) seedChanges(t *testing.T) (u user, id string) {
	t.Helper()
	u = w.newUser(t, "Milo Ferrand")
	scope := "/v1/scopes/" + w.admin.create(t, "/v1/scopes", object{"name": "Project"})
	id = w.admin.create(t, "/v1/objects", object{"type": "plan", "data": object{"title": "Plan B"}})
	join := func(expires any) {
		w.admin.create(t, scope+"/members", object{"principal_id": u.id, "role": "viewer", "expires_at": expires})
	}
	share := func() { w.admin.create(t, scope+"/projections", object{"object_id": id, "level": "read"}) }
	join(nil)
	for range 10 {
		share()
		w.admin.must(t, "DELETE", scope+"/members/"+u.id, nil)
		join(nil)
		w.admin.must(t, "DELETE", scope+"/projections/"+id, nil)
	}
	w.admin.must(t, "DELETE", scope+"/members/"+u.id, nil)
	joinBriefly := func() {
		// A slow machine may pass the time before the call is applied.
		for span := time.Second; ; span *= 2 {
			status, result := w.admin.ask(t, "POST", scope+"/members", object{"principal_id": u.id, "role": "viewer", "expires_at": time.Now().Add(span).UTC()})
			if status/100 == 2 {
				break
			} else if span > patience {
				t.Fatal(result)
			}
		}
		until(t, "the end of the membership", func() bool {
			return u.must(t, "POST", "/v1/access/check", object{"action": "read", "scope_id": path.Base(scope)})["allowed"] == false
		})
	}
	joinBriefly() // without the share, so that both answers have a long period
	share()
	joinBriefly()
	join(nil)
	return u, id
}

// slide clicks the slider at a share of its length, and returns the new moment.
func (p *page) slide(share float64) string {
	p.t.Helper()
	const at = `new URLSearchParams(location.search).get("at") ?? ""`
	box := eval[map[string]float64](p, `document.querySelector(".rail input").getBoundingClientRect().toJSON()`)
	before, step := eval[string](p, at), p.value(".rail input")
	do(p, chromedp.MouseClickXY(box["x"]+8+share*(box["width"]-16), box["y"]+box["height"]/2))
	if p.value(".rail input") != step { // a click on the thumb does not move it
		p.wait("("+at+") !== $1", before)
	}
	return eval[string](p, at)
}

func TestAccessInThePast(t *testing.T) {
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.auditor, "/")
	u, id := w.seedChanges(t) // last, since the slider ends now
	const proven = `document.querySelectorAll(".reasons [data-proof=proven]").length === 2`
	answers := map[bool]int{}
	compare := func(at string) bool {
		shown := strings.HasSuffix(p.text(`.verdict[data-at="`+at+`"]`), "may read")
		target := "/v1/access/check"
		if at != "" {
			target += "?at=" + url.QueryEscape(at)
		}
		want := w.auditor.must(t, "POST", target, object{"principal_id": u.id, "object_id": id, "action": "read"})["allowed"]
		p.settle()
		if listed := p.has("a.opens"); shown != want || listed != want {
			t.Errorf("at %q: may read: %v, listed: %v, want %v", at, shown, listed, want)
		}
		answers[shown]++
		return shown
	}

	// Five clicks lead from the home screen to the reasons at an earlier moment.
	p.click("Access")
	p.settle()
	p.click("Principal")
	p.press("Milo")
	p.clickOn("[role=option] bdi", u.name)
	p.click("Plan B")
	p.waitText(".changes", "expired")
	p.wait(proven)
	p.clickOn(".changes li:nth-child(3) button", "") // the membership that has expired since
	p.wait(`document.querySelector(".verdict").dataset.at`)
	if !compare(eval[string](p, `document.querySelector(".verdict").dataset.at`)) {
		t.Error("no access at the moment at which it was granted")
	}
	for _, text := range []string{"viewer in Project", "added by Ada Lindqvist", "shared by Ada Lindqvist"} {
		p.waitText(".reasons", text)
	}
	p.wait(proven)
	p.clickOn(".changes li:nth-child(2) button", "")
	p.waitText(".verdict", "may not read")
	compare(eval[string](p, `document.querySelector(".verdict").dataset.at`))

	random := rand.New(rand.NewPCG(1, 2))
	clear(answers)
	// On a slow machine, the time after the last change takes most of the slider.
	history := eval[float64](p, `parseFloat(document.querySelector(".track div:last-child").style.left) / 100`)
	for n := 0; n < *moments || len(answers) < 2; n++ {
		if n > *moments+200 {
			t.Fatalf("the slider gives only one answer: %v", answers)
		}
		compare(p.slide(min(1, 1.05*history) * random.Float64()))
	}
	t.Log("answers:", answers)
}

// The answer is never shown under another question, and does not depend on the selected organization.
func TestAccessQuestion(t *testing.T) {
	w := sharedWorld(t)
	u := w.newUser(t, "Quinn Adler")
	org := u.must(t, "POST", "/v1/orgs", object{"name": "Adler AG"})["org"].(object)["id"].(string)
	id := u.create(t, "/v1/objects", object{"type": "note", "data": object{"title": "Diary"}})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/access?org="+org+"&object="+id)
	p.waitText(".verdict", "may read")
	p.waitText("weir-list", "shared with you in Adler AG")

	answer := make(chan struct{})
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.URL.Query().Has("at") {
			select {
			case <-answer:
			case <-r.Context().Done():
				return
			}
		}
		next.ServeHTTP(w, r)
	})
	eval[bool](p, `!document.querySelector("input[type=date]").focus()`)
	p.press("03032021") // the same for both orders of day and month
	p.waitText(".band", "3 Mar 2021, 23:59:59 UTC")
	p.wait(`getComputedStyle(document.querySelector(".verdict")).visibility === "hidden"`)
	close(answer)
	p.waitText("aside", "before the first revision")
	if calls := p.requests("/v1/access/explain"); calls[len(calls)-1].url.Query().Get("at") != "2021-03-03T23:59:59.999999Z" {
		t.Errorf("the last question is %s", calls[len(calls)-1].url)
	}
}
