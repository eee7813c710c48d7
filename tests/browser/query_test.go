//go:build e2e

package browser_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"
)

// newSales returns a tab in Berlin, whose user has sales with customers in cities, and times in several spellings.
func newSales(t *testing.T) *page {
	t.Helper()

	s := newStore(t, 1)
	s.root.mustShell(t, `weir contract set sale --schema "$1" --references "$2"`,
		`{"properties":{"title":{},"customer":{"type":"string"},"at":{"type":"string"},"total":{"type":"number"}}}`,
		`[{"path":"data.customer","type":"customer"}]`)

	u := s.newUser(t, "Sal Seller")
	cities := u.createAll(t, "city", []object{{"name": "Oslo"}, {"name": "Lima"}})
	ids := u.createAll(t, "customer", []object{{"name": "adam", "city": cities[0]}, {"name": "Zoe", "city": cities[1]}})
	u.createAll(t, "sale", []object{
		{"title": "First", "customer": ids[0], "at": "2027-02-28T23:30:00Z", "total": 1},
		{"title": "Second", "customer": ids[1], "at": "2027-03-01 00:30:00", "total": 2},
		{"title": "Third", "customer": ids[1], "at": "2027-02-28 12:00:00+00", "total": 4},
	})

	p := newPage(t, s)
	p.liveIn("Europe/Berlin")
	p.signInWithKey(u, "/objects?type=sale")

	return p
}

func TestBrowserQueries(t *testing.T) {
	t.Parallel()

	p := newSales(t)
	p.useSteps()
	p.useTimes()
	p.showFindings()
}

// visitSales opens the sales with a filter and further parameters.
func (p *page) visitSales(filter, further string) {
	p.t.Helper()
	p.visit("/objects?type=sale&filter=" + url.QueryEscape(filter) + further)
}

func (p *page) useSteps() {
	p.waitColumns("Title,Customer,At,Total,Changed")
	p.clickOn("th button", "Customer")
	p.expect("a.opens", "First", "Second", "Third")
	p.waitColumns("Title,Customer,At,Total,Changed")

	p.visitSales("data.total BETWEEN 1 AND 2 AND data.customer -> data.city->data.name <> 'Rome'", "")
	p.waitColumns("Title,Customer,At,Total,Customer › City › Name,Changed")
	p.expect(".chip > span", "Total between 1 and 2", "Customer › City › Name is not Rome")
	p.clickOn("th button", "Customer › City › Name")
	p.waitFor("th[aria-sort=ascending]")
	p.settle()
	p.clickOn("th button", "Customer › City › Name")
	p.expect("a.opens", "First", "Second")
	p.settle()

	eval[bool](p, `!document.querySelector("tbody tr:first-child td:nth-child(5) button").click()`)
	p.waitTotal(1)
	if got := p.value(".wide input"); !strings.HasSuffix(got, " AND data.customer->data.city->data.name = 'Oslo'") {
		p.t.Errorf("a click on a city has set the filter %s, want a condition with steps", got)
	}

	p.expect(".mistake span")
}

func (p *page) useTimes() {
	p.visitSales("", "&group=month(data.at)")
	p.clickOn(".bars button", "2027-03*")
	p.waitTotal(2)
	p.expect(".mistake span")

	p.visitSales("", "")
	p.waitTotal(3)
	eval[bool](p, `!document.querySelector("tbody tr:nth-child(2) td:nth-child(3) button").click()`)
	p.expect("a.opens", "Second", "First")
	p.expect(".chip > span", "At is 2027-03-01 00:30:00")
	p.expect(".mistake span")
}

func (p *page) showFindings() {
	p.visitSales("data.first IS NULL AND data.second IS NULL", "&group=data.third")
	p.waitText("tfoot", "7")
	p.waitText(".chart", "data.third")
	p.settle()

	texts := slices.Concat(p.texts(".mistake"), p.texts(".chart"), p.texts("tfoot"))
	p.click("Export")
	p.download("Save the file", "sale-"+eval[string](p, `new Date().toLocaleDateString("sv")`)+".csv")
	p.waitText("dialog", "Saved 3 objects")

	for _, text := range []string{strings.Join(texts, " "), p.text("dialog")} {
		if strings.Count(text, "data.first") != 1 || strings.Count(text, "data.second") != 1 {
			p.t.Errorf("the console shows %q, want each of two findings once", text)
		}
	}
}
