package bulk_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// parseBody calls object.parse.
func (u *user) parseBody(in portable.ParseInput, body io.Reader, size int64) (out portable.Parsed, err error) {
	call := &op.Call{Op: portable.Parse.Name, Operation: portable.Parse.Operation, Body: body, BodySize: size}
	if call.Input, err = op.Marshal(in); err != nil {
		return out, err
	}
	reply, err := u.Run(context.WithoutCancel(u.w.t.Context()), call) // an upload can end in a cleanup
	if err == nil {
		err = op.Unmarshal(reply.Output, &out)
	}
	return out, err
}

func (u *user) parse(in portable.ParseInput, text string) (portable.Parsed, error) {
	return u.parseBody(in, strings.NewReader(text), int64(len(text)))
}

// parsedData returns the data of the rows of a file, as user.data does for objects.
func (u *user) parsedData(in portable.ParseInput, text string) string {
	u.w.t.Helper()
	parsed, err := u.parse(in, text)
	if err != nil {
		u.w.t.Fatal(err)
	}
	var all []string
	for _, row := range parsed.Rows {
		if row.Error == "" {
			all = append(all, row.Data)
		}
	}
	return strings.Join(all, " ")
}

// render returns the file of object.render, and its number of redacted rows. It calls between after each page.
func (u *user) render(in portable.RenderInput, between func()) (text string, redacted int) {
	u.w.t.Helper()
	var file strings.Builder
	for {
		page := testkit.Do(u.w.t, u, portable.Render.Call, in)
		file.WriteString(page.Items[0].Text)
		redacted += page.Items[0].Redacted
		if !page.HasMore {
			return file.String(), redacted
		}
		in.Cursor = string(page.NextCursor)
		if between != nil {
			between()
		}
	}
}

func gzipped(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed) // the level is valid
	if _, err := io.WriteString(w, text); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestNodeReadsFilesAsImportDoes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i, row := range []struct {
		text, stored, schema string
		in                   portable.ParseInput
		flags                []string
		status               int
	}{
		{text: "\uFEFFn,price,big,zip,ok\r\n1,1.10,9007199254740993,01067,TRUE\r\n2,1e-05,1,10115,false\r\n"},
		{text: "Report;;\n\nname;a.b;`c.d`\nK\xF6ln;1,5;'7\n;;\n\"x\r\ny\";2;=1\n"},
		{text: "\xFF\xFEa\x00\t\x00b\x00\n\x001\x00\t\x00x\x00"},
		{text: gzipped(t, "__proto__,constructor,1\nx,y,3\n"), in: portable.ParseInput{HeaderLine: 1}, flags: []string{"--header-line", "1"}},
		{text: "sku,n\n100,1\n200,2\n", stored: `{"sku":"A7"}`},
		{text: "sku,tags\n100,[1]\n200,no\n", schema: `{"properties":{"sku":{"type":"string"},"tags":{"type":"array"}}}`, status: 1},
		{
			text: "a|Postal code|c\n1.234,5|10115|x\n", in: portable.ParseInput{Separator: "|", Decimal: ",", Columns: "#2=at.zip:text\nc=:skip"},
			flags: []string{"--separator", "|", "--decimal", ",", "--column", "#2=at.zip:text", "--column", "c=:skip"},
		},
		{text: "a,b\n\x8A,x\n", in: portable.ParseInput{Encoding: "macintosh"}, flags: []string{"--encoding", "macintosh"}},
		{text: `[{"b":1.10,"a":{"n":9007199254740993}},{}]`},
		{text: "{\"a\":\"1\"}\n{\"a\":[null]}\n", stored: `{"a":1}`},
	} {
		row.in.Type = fmt.Sprint("type", i)
		if row.stored != "" {
			w.ann.createOfType(row.in.Type, row.stored)
		}
		if row.schema != "" {
			w.Call(w.root, "contract.set", `{"type":%q,"schema":%s}`, row.in.Type, row.schema)
		}
		parsed := w.ann.parsedData(row.in, row.text)
		w.ann.importText(row.status, row.in.Type, row.text, row.flags...)
		equal(t, strings.TrimSpace(row.stored+" "+parsed), w.ann.data(row.in.Type))
	}
	w.ann.weir(0, "export", w.path("all.jsonl"), "--type", "type0")
	equal(t, w.bob.parsedData(portable.ParseInput{}, w.read("all.jsonl")), w.ann.data("type0"))
}

func TestNodeTakesKindsOnlyFromReadableValues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.createOfType("part", `{"sku":"A7"}`)
	in, file := portable.ParseInput{Type: "part"}, "sku\n100\n"
	equal(t, w.ann.parsedData(in, file), `{"sku":"100"}`)
	equal(t, w.bob.parsedData(in, file), `{"sku":100}`)
}

func TestNodeRefusesFilesBeyondItsLimits(t *testing.T) {
	size.Long(t)
	t.Parallel()
	w := newWorld(t)
	in := portable.ParseInput{Type: "note"}
	for _, row := range []struct{ text, want string }{
		{gzipped(t, strings.Repeat("\n", portable.MaxFileBytes+1)), "32 MiB after decompression"},
		{gzipped(t, gzipped(t, "a\n1")), "compressed twice"},
		{gzipped(t, "a\n1")[:15], "the file is damaged"},
		{"a\n" + strings.Repeat("x\n", 100_001), "more than 100000 rows"},
		{"a\n1" + strings.Repeat("\n", 1_200_000), "more than a million rows are blank"},
		{strings.Repeat("a,", 1000) + "b\n", "more than 1000 columns"},
		{strings.Repeat("a,", 20_000) + "b\n", "columns or"},
		{`{"a":"` + strings.Repeat("x", 1<<20) + `"}`, "1 MiB"},
		{"a," + strings.Repeat("b", 20_000) + "\n" + strings.Repeat("x,\n", 60_000), "too many rows for the length of its header"},
		{strings.Repeat("a", 20_000) + "\n" + strings.Repeat("x\n", 4000), "more than 64 MiB as JSON"},
	} {
		_, err := w.ann.parse(in, row.text)
		testkit.Contains(t, fmt.Sprint(err), row.want)
	}

	unread := iotest.ErrReader(fault.New(fault.Internal, "the body was read"))
	_, err := w.ann.parseBody(in, unread, portable.MaxFileBytes+1)
	testkit.ExpectCode(t, "a large body", err, fault.PayloadTooLarge)
	_, err = (&user{w: w}).parseBody(in, unread, 1)
	testkit.ExpectCode(t, "no credential", err, fault.APIKeyInvalid)
}

// beginParse starts a parse whose upload stays open until the test ends.
func (u *user) beginParse() {
	t := u.w.t
	t.Helper()
	body, upload := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		_, err := u.parseBody(portable.ParseInput{Type: "note"}, body, -1)
		body.CloseWithError(err)
		ended <- err
	}()
	if _, err := io.WriteString(upload, "a\n1\n"); err != nil { // it returns when the call is admitted
		t.Fatal(err)
	}
	t.Cleanup(func() {
		equal(t, upload.Close(), nil)
		equal(t, <-ended, nil)
	})
}

func TestSlowUploadsLeaveRoomForOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	in := portable.ParseInput{Type: "note"}
	for _, id := range []urn.ID{"cy", "dee", "eve", "flo"} {
		slow := &user{w: w, token: w.Token(id)}
		slow.beginParse()
		slow.beginParse()
		_, err := slow.parse(in, "a\n1")
		testkit.ExpectCode(t, "a third file", err, fault.RateLimited)
	}
	for range 3 {
		equal(t, w.bob.parsedData(in, "a\n1"), `{"a":1}`)
	}
}

func TestServiceAccountsShareTheParsesOfTheirOwner(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	owner := w.newOrgOwner()
	newService := func(name string) *user {
		id := w.Call(owner, "principal.create", `{"kind":"service","org_id":%q}`, owner.createOrg(name))["id"]
		return &user{w: w, token: fmt.Sprint(w.Call(w.root, "key.create", `{"id":%q,"name":"k"}`, id)["token"])}
	}
	for _, u := range []*user{owner, newService("one")} {
		u.beginParse()
		u.beginParse()
	}
	_, err := newService("two").parse(portable.ParseInput{Type: "note"}, "a\n1")
	testkit.ExpectCode(t, "a fifth file", err, fault.RateLimited)
}

// newOrgOwner returns a user that can create organizations.
func (w *world) newOrgOwner() *user {
	return &user{w: w, token: w.Token("usr_01890a5d0c1e7000a0000000000000c1")}
}

func (u *user) createOrg(name string) urn.ID {
	u.w.t.Helper()
	org := u.w.Call(u, "org.create", `{"name":%q}`, name)["org"].(map[string]any)
	return urn.ID(fmt.Sprint(org["id"]))
}

func TestNodeTakesKindsFromTheSelectedOrganization(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	owner := w.newOrgOwner()
	owner.createOrg("other")
	org := owner.createOrg("acme")
	inOrg := func(call *op.Call, _ func() (*op.Reply, error)) (*op.Reply, error) {
		call.Trace.OrgID = org
		return w.As(owner.token).Run(t.Context(), call)
	}
	selected := &user{w: w, intercept: inOrg}
	w.Call(selected, "contract.set", `{"type":"part","schema":{"properties":{"sku":{"type":"string"}}}}`)
	in, file := portable.ParseInput{Type: "part"}, "sku\n100\n"
	equal(t, owner.parsedData(in, file), `{"sku":100}`)
	parsed, err := selected.parse(in, file)
	if err != nil || parsed.OrgID != org || parsed.Rows[0].Data != `{"sku":"100"}` {
		t.Errorf("got %+v, %v; want a text for %s", parsed, err, org)
	}
}

func TestNodeReadsAndWritesFilesAtLevel11(t *testing.T) {
	t.Parallel()
	w := worldOf(t, testkit.At(t, 11))
	w.ann.createOfType("part", `{"sku":"A7"}`)
	equal(t, w.ann.parsedData(portable.ParseInput{Type: "part"}, "sku\n100\n"), `{"sku":"100"}`)
	file, _ := w.ann.render(portable.RenderInput{Format: "csv", Type: "part", Columns: "data.sku"}, nil)
	equal(t, file, "\uFEFFsku\r\nA7\r\n")
}

func TestNodeWritesFilesAsExportDoes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, data := range []string{`{"a.b":"=1+1","at":{"zip":"01067"},"n":1.10}`, `{"id":"x;y","n":9007199254740993}`, `{"a.b":"\"\n","n":-1}`} {
		w.ann.createOfType("note", data)
	}
	fields := "id,version,created_at,updated_at,created_by,owner_id,type,data.id,data.n,data.`a.b`,data.at.zip"
	in := portable.RenderInput{Format: "csv", Type: "note", Columns: fields, Paging: op.Paging{Limit: 2}}
	w.ann.weir(0, "export", w.path("notes.csv"), "--type", "note", "--fields", fields)
	file, _ := w.ann.render(in, nil)
	equal(t, file, w.read("notes.csv"))

	for _, in.Format = range []string{"csv", "json"} {
		in.Columns = "data.id,data.n,data.`a.b`,data.at.zip,data.n"
		file, _ = w.ann.render(in, nil)
		equal(t, w.ann.parsedData(portable.ParseInput{Type: "note"}, file), w.ann.data("note"))
	}
	in.Columns = ""
	file, _ = w.ann.render(in, nil)
	equal(t, w.bob.parsedData(portable.ParseInput{Type: "note"}, file), w.ann.data("note"))
	file, _ = w.bob.render(in, nil)
	equal(t, file, "[\n]\n")
}

func TestRenderedFileHasOneRevisionAndTheOrderOfItsList(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.importText(0, "note", numbered(5))
	last := w.ann.export(portable.ExportInput{Type: "note"})[1].ID
	in := portable.RenderInput{
		Format: "csv", Type: "note", Columns: "data.n", Order: "-data.n", Where: objects.Where{Filter: "data.n > 0"}, Paging: op.Paging{Limit: 2},
	}
	file, _ := w.ann.render(in, func() {
		w.ann.createOfType("note", `{"n":1.5}`)
		w.Call(w.ann, "object.delete", `{"id":%q}`, last)
	})
	equal(t, file, "\uFEFFn\r\n4\r\n3\r\n2\r\n1\r\n")
}

func TestRenderedFileKeepsHiddenFieldsHidden(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	scope := w.Call(w.ann, "scope.create", `{"name":"desk"}`)["id"]
	w.Call(w.ann, "scope.add_member", `{"id":%q,"principal_id":"bob","role":"viewer"}`, scope)
	create := func(objectType, data string) any {
		return w.Call(w.ann, "object.create", `{"type":%q,"data":%s,"scope_id":%q}`, objectType, data, scope)["id"]
	}
	customer := create("customer", `{"name":"Acme","pin":"secret"}`)
	private := w.Call(w.ann, "object.create", `{"type":"customer","data":{"name":"secret"}}`)["id"]
	create("ticket", fmt.Sprintf(`{"customer":%q,"pin":"secret"}`, customer))
	create("ticket", fmt.Sprintf(`{"customer":%q}`, private))
	w.hide("bob", `{"pin":{"strategy":"omit"}}`)
	in := portable.RenderInput{Format: "csv", Type: "ticket", Columns: "data.pin,data.customer->data.name,data.customer->data.pin"}
	file, redacted := w.bob.render(in, nil)
	equal(t, file, "\uFEFFpin,customer->name,customer->pin\r\n,Acme,\r\n,,\r\n")
	equal(t, redacted, 2)
}

func TestRenderedPartsAreBounded(t *testing.T) {
	size.Long(t)
	t.Parallel()
	w := newWorld(t)
	target := w.Call(w.ann, "object.create", `{"type":"page","data":{"text":%q}}`, strings.Repeat("x", 200<<10))["id"]
	w.ann.importText(0, "link", "to\n"+strings.Repeat(fmt.Sprintln(target), 45))
	parts := 1
	file, _ := w.ann.render(portable.RenderInput{Format: "csv", Type: "link", Columns: "data.to->data.text"}, func() { parts++ })
	equal(t, parts, 2)
	equal(t, strings.Count(file, "\n"), 46)
}
