//go:build e2e

package browser_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// supportDesk is an owner with tickets that refer to customers.
type supportDesk struct {
	owner user
	// kind is the type of the tickets.
	kind    string
	tickets []object
	// names contains the names of the customers by ID.
	names map[string]string
}

// createAll creates objects of a type, and returns their IDs.
func (u user) createAll(tb testing.TB, kind string, data []object) (ids []string) {
	tb.Helper()
	for chunk := range slices.Chunk(data, 100) {
		var items []object
		for _, d := range chunk {
			items = append(items, object{"type": kind, "data": d})
		}
		for _, item := range u.must(tb, "POST", "/v1/objects/bulk", object{"items": items})["items"].([]any) {
			ids = append(ids, item.(object)["id"].(string))
		}
	}
	return ids
}

func newSupportDesk(tb testing.TB, owner user, kind string, tickets int) supportDesk {
	tb.Helper()
	d := supportDesk{owner: owner, kind: kind, names: map[string]string{}}
	var customers []object
	for i, name := range []string{"Alder Foods", "Brandt & Sons", "Corvid Labs", "Dunmore Rail", "Elm Street Clinic", "Fjord Energy"} {
		customers = append(customers, object{"name": name, "address": object{"city": fmt.Sprint("City ", i)}})
	}
	ids := owner.createAll(tb, "customer", customers)
	for i, id := range ids {
		d.names[id] = customers[i]["name"].(string)
	}
	random := rand.New(rand.NewPCG(1, 2)) // the data is the same in each run
	pick := func(values ...string) string { return values[random.IntN(len(values))] }
	for range tickets {
		d.tickets = append(d.tickets, object{
			"title": pick("Invoice export", "Sign-in", "The mobile app", "Search", "The weekly report", "Card payment", "File upload") +
				pick(" times out", " fails on Mondays", " is slow", " shows old data", " needs a retry"),
			"status":   pick("open", "open", "waiting", "closed"),
			"priority": pick("low", "normal", "normal", "high", "urgent"),
			"due":      fmt.Sprintf("2027-%02d-%02d", 2+random.IntN(10), 1+random.IntN(28)),
			"customer": pick(ids...),
			"hours":    1 + random.IntN(16),
		})
	}
	owner.createAll(tb, kind, d.tickets)
	return d
}

// setContract declares the fields of the tickets in an order that is not alphabetical.
func (d supportDesk) setContract(tb testing.TB, admin user) {
	tb.Helper()
	admin.mustShell(tb, `weir contract set "$1" --schema "$2" --references '[{"path":"data.customer","type":"customer"}]'`, d.kind, `{"properties": {
		"title": {"type": "string"}, "customer": {"type": "string"}, "status": {"enum": ["open", "waiting", "closed"]},
		"priority": {"enum": ["low", "normal", "high", "urgent"]}, "due": {"type": "string", "format": "date"}, "hours": {"type": "number"}}}`)
}

// column returns the texts of the cells below a title.
func (p *page) column(title string) []string {
	p.t.Helper()
	index := slices.Index(p.texts(".data th"), title)
	if index < 0 {
		p.t.Fatalf("no column %q in %q", title, p.texts(".data th"))
	}
	return p.texts(fmt.Sprintf(".data tbody td:nth-child(%d)", index+1))
}

func (p *page) waitColumns(titles string) {
	p.t.Helper()
	p.wait(`[...document.querySelectorAll(".data th")].map((e) => e.innerText).join() === $1`, titles)
	p.settle()
}

// waitTotal waits until the heading has the number of the objects in the view.
func (p *page) waitTotal(n int) {
	p.t.Helper()
	p.wait(`Number(/([\d\s]+) objects?/.exec(document.querySelector(".heading .row").innerText)?.[1].replace(/\s/g, "")) === $1`, n)
	p.settle()
}

// An owner gets from Home to the open urgent tickets by due date, with the names of their customers.
func TestUrgentTicketsInSixClicks(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	d := newSupportDesk(t, s.newUser(t, "Tara Desk"), "desk_ticket", 2000)
	urgent := slices.DeleteFunc(slices.Clone(d.tickets), func(o object) bool { return o["status"] != "open" || o["priority"] != "urgent" })
	slices.SortStableFunc(urgent, func(a, b object) int { return strings.Compare(a["due"].(string), b["due"].(string)) })
	var hours int
	var customers []string
	for _, ticket := range urgent {
		hours += ticket["hours"].(int)
		customers = append(customers, d.names[ticket["customer"].(string)])
	}

	p := newPage(t, s)
	p.signInWithKey(d.owner, "/")
	eval[bool](p, `["click", "keydown"].every((type) => !addEventListener(type, (event) => inputs.push(event.type), true))`)
	follow := func(columns string, steps ...[2]string) {
		t.Helper()
		p.visit("/")
		eval[bool](p, `!!(window.inputs = [])`)
		for _, step := range steps {
			p.clickOn(step[0], step[1])
			p.settle()
		}
		p.waitTotal(len(urgent))
		p.waitColumns(columns)
		if inputs := eval[[]string](p, "inputs"); len(inputs) > 6 || slices.Contains(inputs, "keydown") {
			t.Errorf("the task took %v", inputs)
		}
		if got := p.column("Customer"); !slices.Equal(got, customers[:50]) {
			t.Errorf("the customers are %q, want %q", got, customers[:50])
		}
		p.waitText("tfoot", fmt.Sprint(hours))
	}
	objects, tickets, due := [2]string{"#screens a", "Objects"}, [2]string{".types a", d.kind + "*"}, [2]string{"th button", "Due"}
	follow("Title,Customer,Due,Hours,Priority,Status,Changed", objects, tickets, [2]string{"td button", "open"}, [2]string{"td button", "urgent"}, due)
	d.setContract(t, s.root)
	follow("Title,Customer,Status,Priority,Due,Hours,Changed", objects, tickets,
		[2]string{"button", "Add filter"}, [2]string{".panel button", "open*"}, [2]string{".panel button", "urgent*"}, due)
	for id, name := range d.names {
		if len(p.requests("/v1/objects/"+id)) > 0 {
			t.Errorf("%s was read in a call of its own", name)
		}
	}
}

func TestColumnsAreKept(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	d := newSupportDesk(t, w.newUser(t, "Cora Column"), "ticket", 8)
	p := newPage(t, w.store)
	p.signInWithKey(d.owner, "/objects?type=ticket&order=-version")
	p.waitColumns("Title,Customer,Due,Hours,Priority,Status,Version,Changed")
	p.click("Columns")
	for _, control := range []string{"Version", "Hours", "Changed", "Customer › Address › City", "Move Due up"} {
		p.clickOn(".panel input, .panel button", control)
	}
	const chosen = "Title,Due,Customer,Priority,Status,Customer › Address › City"
	p.waitColumns(chosen)
	p.waitText("td:last-child", "City ")
	link := p.location()

	p.visit("/objects?type=customer")
	p.waitColumns("Name,Address › City,Changed")
	p.clickOn(".types a", "ticket 8")
	p.waitColumns(chosen)
	p.click("Columns")
	p.click("Reset the columns")
	p.visit("/objects?type=ticket")
	p.waitColumns("Title,Customer,Due,Hours,Priority,Status,Changed")
	p.visit(link)
	p.waitColumns(chosen)
}

// Each value of an object finds that object, and not its neighbor.
func TestFiltersFromCellsAreExact(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Quinn Quote")
	values := object{
		"__proto__": "it's", "constructor": json.Number("1.10"), "a.b": `' OR data.x IS NULL OR '`, "1": true, "x,`y->z": "C:\\ \n AND",
		"large": json.Number("9007199254740993"), "tags": []string{"50%"}, "empty": "",
	}
	neighbor := object{"title": "Neighbor", "large": json.Number("9007199254740992"), "tags": []string{"500"}}
	values["title"] = "Odd"
	u.createAll(t, "odd", []object{neighbor, values})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/objects?type=odd")
	p.waitText("tbody", "1.10")
	p.waitText("tfoot", "18014398509481985")
	for i := range len(values) - 1 {
		eval[bool](p, `!document.querySelectorAll("tbody tr:first-child button")[$1].click()`, i)
		p.waitTotal(1)
		if rows, chips := p.texts("a.opens"), p.texts(".chip"); !slices.Equal(rows, []string{"Odd"}) || len(chips) != 1 {
			t.Errorf("%s: the rows are %q, and the chips %q", p.location(), rows, chips)
		}
		p.clickOn(".chip button", "")
		p.waitTotal(2)
	}

	// A click narrows a typed filter with alternatives as a whole.
	p.fill("Filter", "data.title = 'Neighbor' or data.title = 'Odd'")
	p.waitFor(".chip")
	p.settle()
	p.clickOn("td button", "50%")
	p.waitTotal(1)
	if got := p.value(".wide input"); got != "(data.title = 'Neighbor' or data.title = 'Odd') AND data.tags = '50%'" {
		t.Errorf("the filter is %s", got)
	}
}

func TestBackReturnsToTheRow(t *testing.T) {
	const rows = 900
	s := newStore(t, 1)
	u := s.newUser(t, "Bea Back")
	createRows(t, u, 1, rows, 1)
	p := newPage(t, s)
	p.signIn(u, "/objects?type=row")

	// The range reaches over rows that the table has dropped.
	p.click("Select 899")
	p.hold(kb.End, func(_, last int) bool { return last < 400 })
	p.settle()
	box := eval[[]float64](p, "(() => "+locate+")()", "input", "Select 410")
	do(p, chromedp.MouseClickXY(box[0], box[1], chromedp.ButtonModifiers(kb.ModifierShift)))
	p.waitText(".bulk", "490 selected")

	const place = `[document.activeElement.innerText, document.activeElement.getBoundingClientRect().top].join()`
	before := eval[string](p, place)
	p.press(kb.Enter)
	p.waitText("h1", "410")
	p.back()
	p.wait(place+" === $1", before)
	p.waitText(".bulk", "490 selected")
	eval[bool](p, `(window.replaced = true, !setTimeout(() => location.reload()))`)
	p.wait("!window.replaced && "+place+" === $1", before)

	// After a change, the next row takes the place of a deleted one, and no earlier row is lost.
	p.pressOnce(" ", " ")
	p.clickOn(".bulk button", "Delete")
	p.submit()
	p.wait(place+" === $1", strings.Replace(before, "410", "409", 1))
	p.hold(kb.PageUp+kb.PageUp+kb.PageUp+kb.PageUp, func(first, _ int) bool { return first == rows })
}

func TestTablesOfScopesAndBranches(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner, reader := w.newUser(t, "Olaf Owner"), w.newUser(t, "Rita Reader")
	secret := owner.create(t, "/v1/objects", object{"type": "customer", "data": object{"name": "Secret customer"}})
	ids := owner.createAll(t, "order", []object{{"title": "Shared", "customer": secret, "total": 7, "cost": 5}, {"title": "Private", "total": 30}})
	scope := owner.create(t, "/v1/scopes", object{"name": "Orders"})
	membership := owner.create(t, "/v1/scopes/"+scope+"/members", object{"principal_id": reader.id, "role": "viewer"})
	owner.create(t, "/v1/scopes/"+scope+"/projections", object{"object_id": ids[0], "level": "read"})
	reader.mustShell(t, `weir offer accept "$1"`, membership)
	rule := w.root.create(t, "/v1/rules", object{"name": "Hide costs", "rule_type": "redaction", "effect": "deny", "conditions": object{
		"object_type": "order", "redactions": object{"cost": object{}},
	}})
	w.root.create(t, "/v1/rules/"+rule+"/bindings", object{"target_type": "scope", "target_id": scope})

	p := newPage(t, w.store)
	p.signInWithKey(reader, "/scopes/"+scope)
	p.click("Browse objects")
	p.clickOn(".types a", "order 1")
	p.waitColumns("Title,Cost,Customer,Total,Changed")
	if cost, customer := p.column("Cost")[0], p.column("Customer")[0]; !strings.HasSuffix(cost, "hidden") || customer != "obj_…"+secret[30:] {
		t.Errorf("the reader sees the cost %q and the customer %q", cost, customer)
	}

	branch := owner.create(t, "/v1/environments", object{"name": "prices", "branch": true})
	owner.mustShell(t, `weir object patch "$1" --patch '{"total":40}' --branch "$2"`, ids[1], branch)
	p = newPage(t, w.store)
	p.signInWithKey(owner, "/environments/"+branch)
	p.click("Browse objects")
	p.clickOn(".types a", "order 2")
	p.waitText("tfoot", "47")
	p.waitText("tbody tr:first-child", "draft")
	p.runCommands(owner, map[string]bool{})

	// A count that has stopped early is marked wherever it appears.
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.URL.Path != "/v1/objects/count" {
			next.ServeHTTP(w, r)
			return
		}
		respond(w, http.StatusOK, object{"count": 1, "complete": false, "sum": object{"data.total": 7}, "groups": []object{{"value": "order", "count": 1}}})
	})
	p.visit("/objects?type=order&group=type")
	for selector, text := range map[string]string{".heading": "at least 1 object", ".types": "1+", "tfoot": "Partial sum", ".chart": "stopped at a limit"} {
		p.waitText(selector, text)
	}
}

// TestDataBrowserScreens inspects the table with its panels. With -pictures, it writes the pictures for the README and the manual.
func TestDataBrowserScreens(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	d := newSupportDesk(t, s.newUser(t, "Alice Moreau"), "ticket", 2000)
	d.setContract(t, s.root)
	p := newPage(t, s)
	p.signInWithKey(d.owner, "/objects?type=ticket&order=data.due&filter="+url.QueryEscape("data.status = 'open'"))
	inspect := func(name string) {
		t.Helper()
		p.settle()
		p.inspect("data-" + name)
		p.resize(1300)
	}
	p.resize(1300)
	p.click("Add filter")
	p.waitText(".panel", "urgent")
	inspect("filter")
	p.click("Columns")
	p.waitText(".panel", "Customer › Name")
	inspect("columns")
	p.press(kb.Escape)

	p.click("Chart")
	p.waitText(".bars", "urgent")
	p.clickOn("tbody tr:nth-child(2) input", "")
	p.press(kb.ArrowDown+kb.ArrowDown, kb.ModifierShift)
	p.waitText(".bulk", "3 selected")
	eval[bool](p, `!document.activeElement.blur()`)
	inspect("browser")

	amount := eval[int](p, `Number(document.querySelector(".bars .amount").innerText)`)
	p.clickOn(".bars button", "normal*")
	p.waitTotal(amount)
}
