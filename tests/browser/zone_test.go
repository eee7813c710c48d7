//go:build e2e

package browser_test

import (
	"net/url"
	"slices"
	"testing"

	"github.com/chromedp/cdproto/emulation"
)

// liveIn sets the time zone of the tab.
func (p *page) liveIn(zone string) {
	p.t.Helper()
	devtools(p, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: zone})
}

func TestDaysOfTimeZones(t *testing.T) {
	t.Parallel()
	p := newPage(t, sharedWorld(t).store)
	p.open("/")
	for _, row := range []struct{ zone, day, start, end string }{
		{"Asia/Kolkata", "2021-03-03", "2021-03-02T18:30:00Z", "2021-03-03T18:29:59.999999Z"},
		{"America/New_York", "2021-03-14", "2021-03-14T05:00:00Z", "2021-03-15T03:59:59.999999Z"},
		{"Europe/Berlin", "2021-10-31", "2021-10-30T22:00:00Z", "2021-10-31T22:59:59.999999Z"},
		{"Australia/Lord_Howe", "2021-04-04", "2021-04-03T13:00:00Z", "2021-04-04T13:29:59.999999Z"},
		{"America/Santiago", "2021-09-05", "2021-09-05T04:00:00Z", "2021-09-06T02:59:59.999999Z"}, // it has no midnight
		{"America/Asuncion", "2021-03-27", "2021-03-27T03:00:00Z", "2021-03-28T03:59:59.999999Z"}, // its last hour occurs twice
		{"Pacific/Honolulu", "9999-12-31", "9999-12-31T10:00:00Z", "9999-12-31T23:59:59.999999Z"},
	} {
		p.liveIn(row.zone)
		got := eval[[]string](p, module("ui/zone.js")+`.then((z) => [z.startOfDay($1), z.endOfDay($1), z.localDay($2), z.localDay($3), z.localDay($1)])`,
			row.day, row.start, row.end)
		if want := []string{row.start, row.end, row.day, row.day, row.day}; !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", row.zone, got, want)
		}
	}

	p.liveIn("Europe/Berlin")
	const second = "2021-10-31T01:30:00.5Z" // the second 02:30 of that day
	if got := eval[string](p, module("ui/zone.js")+`.then((z) => z.instantOf(z.localTime($1), $1))`, second); got != second {
		t.Errorf("an unchanged input turns %s into %s", second, got)
	}
	if got, err := evaluate[string](p, module("ui/zone.js")+`.then((z) => z.instantOf("2021-03-28T02:30"))`); err == nil {
		t.Errorf("a time that the clocks skip becomes %s", got)
	}
}

func TestTimeZone(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.liveIn("Asia/Kolkata")
	wantParam := func(name, want string) {
		t.Helper()
		p.wait("new URLSearchParams(location.search).get($1) === $2", name, want)
	}

	p.signInWithKey(w.owner, "/audit")
	p.waitFor(`td time[title*="GMT+5:30"][title$=" UTC"]`)
	p.setInput("input[type=date]", "2021-03-03")
	eval[bool](p, `document.querySelector("input[type=date]").dispatchEvent(new Event("change"))`)
	wantParam("since", "2021-03-02T18:30:00Z")
	p.visit(p.location())
	if got := p.value("input[type=date]"); got != "2021-03-03" {
		t.Errorf("the filter shows %s", got)
	}

	p.visit("/?at=" + url.QueryEscape("2021-03-03T20:00:00Z"))
	p.waitText(`.band time[title="2021-03-03 20:00:00 UTC"]`, "4 Mar 2021, 01:30:00 GMT+5:30")
	p.click("Past")
	p.setInput("dialog input[type=time]", "05:00")
	p.click("Show this moment")
	wantParam("at", "2021-03-03T23:30:00Z")

	p.visit("/run/scope.add_member?id=" + w.sales)
	p.setInput("[data-member=expires_at] input", "2099-01-01T05:30")
	p.wait(`document.querySelector("main").textContent.includes("--expires-at 2099-01-01T00:00:00Z")`)
}
