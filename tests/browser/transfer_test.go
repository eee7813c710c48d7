//go:build e2e

package browser_test

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// chooseFile gives a file to the open dialog, as the file chooser does.
func (p *page) chooseFile(name, content string) {
	p.t.Helper()
	p.waitFor("dialog [type=file]")
	eval[bool](p, `((input, data) => {
		data.items.add(new File([$2], $1));
		input.files = data.files;
		return input.dispatchEvent(new Event("change", { bubbles: true }));
	})(document.querySelector("dialog [type=file]"), new DataTransfer())`, name, content)
}

// selectIn chooses a value in the select element that matches a selector.
func (p *page) selectIn(selector, value string) {
	p.t.Helper()
	p.wait(`[...document.querySelector($1)?.options ?? []].some((option) => option.value === $2)`, selector, value)
	eval[bool](p, `Object.assign(document.querySelector($1), { value: $2 }).dispatchEvent(new Event("change", { bubbles: true }))`, selector, value)
}

func (u user) countOf(t *testing.T, query string) string {
	t.Helper()
	return digits(u.must(t, "GET", "/v1/objects/count?"+query, nil)["count"])
}

func TestImportTicketsInSixClicks(t *testing.T) {
	t.Parallel()
	s := newStore(t, 3)
	owner := s.newUser(t, "Ines Importer")
	var file strings.Builder
	file.WriteString("number,title,status\n")
	for n := range 2000 {
		fmt.Fprintf(&file, "%d,Printer %[1]d is jammed,open\n", n+1)
	}
	p := newPage(t, s)
	p.proxy.mount("/tools/weir")
	p.base = p.proxy.url + "/tools/weir/console"
	p.signInWithKey(owner, "/")
	eval[bool](p, `!addEventListener("pointerdown", () => window.clicks = (window.clicks ?? 0) + 1, true)`)
	p.clickOn("#screens a", "Objects")
	p.click("Import")
	p.chooseFile("Tickets 2027-03.csv", file.String())
	p.waitText("dialog [role=status]", "000 to create")
	p.keepPicture("import-tickets")

	// The store commits the second batch, but its response is lost, and another node gets the repetition.
	var batches atomic.Int32
	p.proxy.intercept(func(response http.ResponseWriter, r *http.Request, next http.Handler) {
		if !strings.HasSuffix(r.URL.Path, "/objects/import") || batches.Add(1) != 2 {
			next.ServeHTTP(response, r)
			return
		}
		capture(r, next)
		p.proxy.route(s.Nodes()[2])
		panic(http.ErrAbortHandler)
	})
	p.clickOn("dialog button", "Import")
	p.waitText(".bands", "000 created")
	p.waitText("tbody", "is jammed")
	const forFile = 2 // the button of the file chooser, and the file in it
	if clicks := eval[int](p, "window.clicks") + forFile; clicks > 6 {
		t.Errorf("the import took %d clicks", clicks)
	}
	if n := owner.countOf(t, "type=ticket"); n != "2000" {
		t.Fatalf("%s tickets were created", n)
	}
	p.clickOn(".bands .undo", "")
	p.clickOn("dialog button", "Undo")
	p.waitText(".bands", "Undone")
	if n := owner.countOf(t, "type=ticket"); n != "0" {
		t.Errorf("%s tickets are left after the undo", n)
	}
}

func TestImportConvertsDatesOnRequest(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.newUser(t, "Dana Dates"), "/objects")
	p.click("Import")
	p.chooseFile("bills.csv", "Name;Fällig\nMüller;31.01.2027\nSüß;01.02.2027\n")
	p.waitText("dialog [aria-label=Notes]", "do not sort; set its kind to date, day first")
	p.selectIn(`[aria-label="Kind of Fällig"]`, "date-dmy")
	p.waitText("dialog tbody", `"2027-02-01"`)
	p.waitText("dialog [role=status]", "2 to create")
	p.keepPicture("import-dates")
	p.clickOn("dialog button", "Import")
	p.waitText(".bands", "2 created")
}

func TestImportWithChoicesAndExport(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner := w.newUser(t, "Paul Parts")
	const objectType = "spare_part"
	w.root.must(t, "PUT", "/v1/contracts/"+objectType,
		object{"schema": object{"properties": object{"sku": object{"type": "string"}, "price": object{"type": "number", "minimum": 0}}}})
	w.root.must(t, "POST", "/v1/object-types/"+objectType+"/unique/sku", object{"paths": []string{"data.sku"}, "per": "creator"})
	until(t, "the constraint", func() bool {
		return w.root.must(t, "GET", "/v1/object-types/"+objectType+"/unique", nil)["items"].([]any)[0].(object)["status"] == "active"
	})
	owner.create(t, "/v1/objects", object{"type": objectType, "data": object{"sku": "100", "name": "Old"}})
	scope := owner.create(t, "/v1/scopes", object{"name": "Workshop"})
	p := newPage(t, w.store)
	p.signInWithKey(owner, "/objects?type="+objectType+"&scope_id="+scope)
	p.click("Import")
	p.keepPicture("import-empty")
	p.chooseFile("parts.csv", ";sku;Name;price;serial\n0;100;Bolt;1,10;1\n1;200;=Nut();2,5;9007199254740993\n2;300;Gear;-1;3\n3;400;Pin;free;4\n")
	p.waitText("dialog [role=alert]", "column 1 has values but no name; give it a path or skip it")
	p.selectIn(`[aria-label="Kind of Column 1"]`, "skip")
	p.waitText("dialog [aria-label=Notes]", "is read with a decimal comma")
	p.selectIn(`select:has([value="."])`, ",")
	p.selectIn(`[aria-label="Kind of serial"]`, "number")
	p.selectIn(`select:has([value="sku"])`, "sku")
	p.fill("Path of Name", "name")
	p.press(kb.Enter)
	p.wait(`[...document.querySelectorAll("dialog th")].some((th) => th.textContent === "name")`)
	p.waitText("dialog [role=status]", "1 to create, 1 to update, 2 would fail")
	p.waitText("dialog .of-errors", `Line 4: column "price"`)
	p.inspect("import-preview")
	p.resize(1300)
	p.clickOn("dialog button", "Import")
	p.waitText("dialog [role=status]", "1 created, 1 updated, 2 failed")
	p.inspect("import-result")
	p.resize(1300)
	p.click("Done")
	p.waitText("tbody", "200")
	if n := owner.countOf(t, "scope_id="+scope); n != "1" {
		t.Errorf("%s objects are shared into the scope", n)
	}

	p.visit("/objects?" + url.Values{"type": {objectType}, "order": {"-data.sku"}, "columns": {"data.sku,data.name,data.price,data.serial"}}.Encode())
	p.waitText("tbody", "Bolt")
	p.click("Export")
	p.waitFor("dialog select")
	p.inspect("export")
	p.resize(1300)
	name := objectType + "-" + eval[string](p, `new Date().toLocaleDateString("sv")`) + ".csv"
	saved, err := os.ReadFile(p.download("Save the file", name))
	p.waitText("dialog", "Saved 2 objects")
	want := "\uFEFFsku,name,price,serial\r\n'200,'=Nut(),2.5,9007199254740993\r\n'100,Bolt,1.10,1\r\n"
	if err != nil || string(saved) != want {
		t.Errorf("the file has %q, want %q: %v", saved, want, err)
	}
}

func TestImportWarnsOfAKeptRenamedField(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	const objectType = "renamed_caller"
	renamed := object{"data.phone": "data.mobile"}
	w.root.must(t, "PUT", "/v1/contracts/"+objectType, object{"schema": object{}, "renamed": renamed})
	constraints := "/v1/object-types/" + objectType + "/unique"
	w.root.must(t, "POST", constraints+"/name", object{"paths": []string{"data.name"}, "per": "creator"})
	until(t, "the constraint", func() bool {
		return w.root.must(t, "GET", constraints, nil)["items"].([]any)[0].(object)["status"] == "active"
	})

	owner := w.newUser(t, "Rita Renames")
	owner.create(t, "/v1/objects", object{"type": objectType, "data": object{"name": "Ann", "mobile": "1"}})
	p := newPage(t, w.store)
	p.signInWithKey(owner, "/objects?type="+objectType)

	p.click("Import")
	p.chooseFile("callers.json", `[{"name":"Ann","phone":null}]`)
	p.waitText("dialog [role=status]", "1 would fail")
	p.selectIn(`select:has([value="name"])`, "name")
	p.waitText("dialog .warning", "also set data.mobile to null")

	p.clickOn("dialog button", "Import")
	p.waitText("dialog button.primary", "Done")
	p.waitText("dialog .warning", "also set data.mobile to null")
}

func TestImportTwoSpreadsheets(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner := w.newUser(t, "Sara Sheets")
	p := newPage(t, w.store)
	p.signInWithKey(owner, "/objects")
	p.click("Import")
	p.chooseFile("clients.csv", "Client ID,Name\nC1,Alder Foods\nC2,Twin\nC2,Other twin\n")
	p.waitText("dialog [role=status]", "3 to create")
	p.clickOn("dialog button", "Import")
	p.waitText("tbody", "Alder Foods")

	p.click("Import")
	p.chooseFile("calls.csv", "Title,Client\nPrinter,C1\nToner,C2\nFax,C'3\n")
	p.waitText("dialog [aria-label=Notes]", "so the type comes from its name")
	p.waitText("dialog [role=status]", "3 to create")
	p.fill("Type", "visit")
	p.clickOn("dialog button", "Import") // it also ends the input of the type
	p.waitText(".data tbody", "Alder Foods C1")
	if got := strings.Join(p.column("Client"), ","); got != "C'3,C2,Alder Foods C1" {
		t.Errorf("the clients are %s", got)
	}
	p.keepPicture("table-keys")
	if n := owner.countOf(t, "type=visit&filter="+url.QueryEscape("data.Client = 'C1'")); n != "1" {
		t.Errorf("%s visits have the key", n)
	}

	eval[bool](p, `!document.querySelector("tbody td:first-child > .funnel").click()`)
	p.waitText(".chip", "Fax")
}

func TestExportHasTheNamesOfReferences(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner := w.newUser(t, "Nora Names")
	vendor := owner.create(t, "/v1/objects", object{"type": "vendor", "data": object{"name": "Alder Foods"}})
	owner.create(t, "/v1/objects", object{"type": "delivery", "data": object{"title": "Flour", "from": vendor}})
	p := newPage(t, w.store)
	p.signInWithKey(owner, "/objects?type=delivery&columns=data.title,data.from")
	p.waitText("tbody", "Alder Foods")
	p.click("Export")
	saved, err := os.ReadFile(p.download("Save the file", "delivery-"+eval[string](p, `new Date().toLocaleDateString("sv")`)+".csv"))
	if want := "\uFEFFtitle,from,from->name\r\nFlour," + vendor + ",Alder Foods\r\n"; err != nil || string(saved) != want {
		t.Errorf("the file has %q, want %q: %v", saved, want, err)
	}
}
