//go:build e2e

package browser_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestImportAWorkbookWhoseRowsReferToEachOther(t *testing.T) {
	t.Parallel()

	w := sharedWorld(t)
	owner := w.newUser(t, "Wanda Workbook")
	w.root.must(t, "PUT", "/v1/contracts/colleague", object{
		"schema":     object{"properties": object{"reports_to": object{"type": "string"}}},
		"references": []object{{"path": "data.reports_to", "type": "colleague"}},
	})

	const constraints = "/v1/object-types/colleague/unique"

	w.root.must(t, "POST", constraints+"/number", object{"paths": []string{"data.number"}, "per": "creator"})
	until(t, "the constraint", func() bool {
		return w.root.must(t, "GET", constraints, nil)["items"].([]any)[0].(object)["status"] == "active"
	})

	book := excelize.NewFile()
	_, err := book.NewSheet("Staff")
	err = errors.Join(err, book.SetSheetRow("Sheet1", "A1", &[]any{"cover"}))
	for i, row := range [][]any{{"number", "name", "Reports to"}, {1, "Ada", 2}, {2, "Bo", 2}, {3, "Cy", 1}} {
		err = errors.Join(err, book.SetSheetRow("Staff", fmt.Sprint("A", i+1), &row))
	}

	content, unwritten := book.WriteToBuffer()
	if err := errors.Join(err, unwritten); err != nil {
		t.Fatal(err)
	}

	p := newPage(t, w.store)
	p.signInWithKey(owner, "/objects")
	p.click("Import")
	p.waitFor("dialog [type=file]")
	eval[bool](p, `((input, data) => {
		data.items.add(new File([Uint8Array.from(atob($1), (c) => c.charCodeAt(0))], "colleagues.xlsx"));
		input.files = data.files;
		return input.dispatchEvent(new Event("change", { bubbles: true }));
	})(document.querySelector("dialog [type=file]"), new DataTransfer())`, base64.StdEncoding.EncodeToString(content.Bytes()))

	p.selectIn(`dialog select:has([value="Staff"])`, "Staff")
	p.waitText("dialog .warning", `is not the declared field "reports_to"`)
	p.selectIn(`dialog select:has([value="true"])`, "true")
	p.selectIn(`[aria-label="Targets of Reports to"]`, "number")
	p.waitText("dialog tbody", "the object of line 3")
	p.waitText("dialog [role=status]", "3 to create")
	p.keepPicture("import-workbook")
	p.clickOn("dialog button", "Import")
	p.waitText(".bands", "3 created")

	filter := url.QueryEscape("data.reports_to IN (SELECT id FROM colleague WHERE data.name = 'Bo')")
	if n := owner.countOf(t, "type=colleague&filter="+filter); n != "2" {
		t.Errorf("%s objects refer to Bo, want 2", n)
	}
}
