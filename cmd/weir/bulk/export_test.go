package bulk_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func (u *user) create(data string) urn.ID {
	u.w.t.Helper()
	return u.createOfType("item", data)
}

// createOfType creates an object. Like update, it bypasses intercept, so an intercept function can use it.
func (u *user) createOfType(objectType, data string) urn.ID {
	u.w.t.Helper()
	out := u.w.Call(u.w.As(u.token), "object.create", `{"type":%q,"data":%s}`, objectType, data)
	return urn.ID(out["id"].(string))
}

func (u *user) update(id urn.ID, data string) {
	u.w.t.Helper()
	u.w.Call(u.w.As(u.token), "object.update", `{"id":%q,"data":%s}`, id, data)
}

func TestTableRoundTrip(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, v := range []string{`"=1+1"`, `"-x"`, `"'a"`, `"007"`, `"true"`, `-5`} {
		w.ann.create(`{"at":{"city":"Köln"},"v":` + v + `}`)
	}
	testkit.Contains(t, w.ann.weir(0, "export", w.path("a.csv.gz"), "--type", "item"), "6 objects")
	w.bob.weir(0, "import", w.path("a.csv.gz"), "--type", "item")
	equal(t, w.bob.data("item"), w.ann.data("item"))
}

func TestFields(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.ann.create(`{}`)
	w.Clock.Advance(1e9)
	w.ann.update(id, `{"id":"007","a,b":1,"items":[{"price":1.10},{"price":2}]}`)
	versions := w.ann.export(portable.ExportInput{Versions: true})
	w.ann.weir(0, "export", w.path("a.csv"), "--fields", "id,data.id,data.`a,b`,data.items.price,data.none", "--fields", "version,created_by,created_at,updated_at")
	equal(t, w.read("a.csv"), fmt.Sprintf("\uFEFFid,data.id,\"a,b\",items.price,none,version,created_by,created_at,updated_at\r\n%s,'007,1,\"[1.10,2]\",,2,ann,%s,%s\r\n",
		id, versions[0].CreatedAt, versions[1].CreatedAt))
}

// history returns all versions without their IDs, authors and times.
func (u *user) history() string {
	var text strings.Builder
	for _, v := range u.export(portable.ExportInput{Versions: true, Include: "tombstoned", Paging: op.Paging{Limit: 70}}) {
		fmt.Fprintln(&text, v.Type, v.Lifecycle, v.Version, string(v.Data))
	}
	return text.String()
}

func TestPackageOfOneRevision(t *testing.T) {
	t.Parallel()
	w, empty := newWorld(t), newWorld(t)
	first, long := w.ann.create(`{"n":"first"}`), w.ann.create(`{}`)
	for n := range 520 { // more than a page and a batch
		w.ann.update(long, fmt.Sprintf(`{"n":%d}`, n/2))
	}
	w.Call(w.ann, "object.delete", `{"id":%q}`, long)
	w.ann.createOfType("note", `{}`)
	last := w.ann.create(`{"n":9007199254740993}`)
	want := w.ann.history()
	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		reply, err := run()
		w.ann.update(first, `{"later":true}`)
		w.ann.update(last, `{"later":true}`)
		w.ann.create(`{"later":true}`)
		return reply, err
	}
	testkit.Contains(t, w.ann.weir(0, "export", w.path("a.jsonl"), "--versions", "--include", "tombstoned"), "4 objects, 524 versions")
	testkit.Contains(t, w.read("a.jsonl"), `"exported_by":"ann"`)

	args := []string{"import", w.path("a.jsonl"), "--parallel", "1"}
	testkit.Contains(t, empty.bob.weir(0, append(args, "--dry-run", "--type", "note")...), "1 to create\n")
	testkit.Contains(t, empty.bob.weir(2, append(args, "--type", "notes")...), "is not a type in the package")
	testkit.Contains(t, empty.bob.weir(2, append(args, "--key", "n")...), "cannot merge")
	out := empty.bob.weir(0, append(args, "--report", w.path("report.jsonl"))...)
	testkit.Contains(t, out, "4 created, 520 updated, 1 deleted")
	testkit.Contains(t, empty.bob.weir(0, append(args, "--resume", importID.FindString(out))...), "4 created, 520 updated, 1 deleted")
	testkit.Contains(t, empty.ann.weir(2, append(args, "--resume", importID.FindString(out))...), "the principal")
	equal(t, empty.bob.history(), want)
	imported := empty.bob.export(portable.ExportInput{})[0]
	testkit.Contains(t, imported.Reason, "version 1 by ann at 2026-")
	testkit.Contains(t, w.read("report.jsonl"), fmt.Sprintf(`{"line":2,"former_id":%q,"id":%q,`, first, imported.ID))

	w.write("a.jsonl", strings.Replace(w.read("a.jsonl"), "993}", "992}", 1))
	length := empty.Length()
	testkit.Contains(t, empty.bob.weir(2, args...), "checksum")
	equal(t, empty.Length(), length)
}

func TestLostScopeDuringAnExport(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	scope := w.Call(w.bob, "scope.create", `{"name":"sales"}`)["id"].(string)
	w.Call(w.bob, "scope.add_member", `{"id":%q,"principal_id":"ann","role":"viewer"}`, scope)
	for range 2 {
		id := w.bob.create(`{"of":"bob"}`)
		w.bob.update(id, `{"of":"bob"}`)
		w.Call(w.bob, "scope.project", `{"id":%q,"object_id":%q}`, scope, id)
	}
	w.bob.create(`{"of":"bob alone"}`)
	w.ann.create(`{"of":"ann"}`)
	in := portable.ExportInput{Versions: true, Paging: op.Paging{Limit: 1}}
	equal(t, len(w.ann.export(in)), 5)
	equal(t, len(w.root.export(in)), 0)
	page, err := portable.Export.Call(t.Context(), w.ann, in)
	in.Cursor = string(page.NextCursor)
	if err != nil || dataOf(page.Items) != `{"of":"bob"}` {
		t.Fatal(page, err)
	}
	_ = testkit.Fails(t, fault.InvalidCursor, w.bob, portable.Export.Call, in)
	w.Call(w.bob, "scope.remove_member", `{"id":%q,"principal_id":"ann"}`, scope)
	equal(t, dataOf(w.ann.export(in)), `{"of":"ann"}`)
}

func TestOrganizationOfTheCall(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.token = w.Token(testkit.OrgOwner)
	w.ann.create(`{"of":"ann"}`)
	acme, err := org.Create.Call(t.Context(), w.ann, org.CreateInput{Name: new("Acme")})
	if err != nil {
		t.Fatal(err)
	}
	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		call.Trace.OrgID = acme.Org.ID
		return run()
	}
	w.ann.weir(0, "import", w.write("a.csv", "of\nacme"), "--type", "item")
	for _, selection := range []string{"--type=item", "--filter=data.of != ''"} {
		w.ann.weir(0, "export", w.path("b.csv"), selection)
		equal(t, w.read("b.csv"), "\uFEFFof\r\nacme\r\n")
	}
}

func TestSelections(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	scope := w.Call(w.bob, "scope.create", `{"name":"sales"}`)["id"].(string)
	w.Call(w.bob, "scope.add_member", `{"id":%q,"principal_id":"ann","role":"viewer"}`, scope)
	a, b, shared, hidden := w.ann.create(`{"t":"a"}`), w.ann.create(`{"t":"b"}`), w.bob.create(`{"t":"a c"}`), w.bob.create(`{"t":"a"}`)
	w.Call(w.bob, "scope.project", `{"id":%q,"object_id":%q}`, scope, shared)
	ids := fmt.Sprint(hidden, ",", shared, ", ", b, ",", b)
	for in, want := range map[portable.ExportInput]string{
		{OwnedOnly: true}:           `{"t":"a"} {"t":"b"}`,
		{Type: "note"}:              ``,
		{IDs: ids}:                  `{"t":"b"} {"t":"a c"}`,
		{IDs: ids, OwnedOnly: true}: `{"t":"b"}`,
		{IDs: ids, Where: objects.Where{Filter: `data.t < 'b'`}}: `{"t":"a c"}`,
		{Where: objects.Where{Filter: `data.t != 'b'`}}:          `{"t":"a"} {"t":"a c"}`,
		{Where: objects.Where{Search: "a"}}:                      `{"t":"a"} {"t":"a c"}`,
		{Where: objects.Where{ScopeID: urn.ID(scope)}}:           `{"t":"a c"}`,
	} {
		for in.Limit = 1; in.Limit < 4; in.Limit++ {
			if got := dataOf(w.ann.export(in)); got != want {
				t.Errorf("%+v: got %s, want %s", in, got, want)
			}
		}
	}
	testkit.Contains(t, w.ann.weir(2, "export", "-", "--ids", string(a)+",x"), "--ids: ")
	testkit.Contains(t, w.ann.weir(2, "export", "-", "--filter", "t = 1"), "--filter: ")

	// Later pages filter the data of the first page's revision.
	in := portable.ExportInput{Where: objects.Where{Filter: `data.t < 'c'`}, OwnedOnly: true, Paging: op.Paging{Limit: 1}}
	page, _ := portable.Export.Call(t.Context(), w.ann, in) // as above
	in.Cursor = string(page.NextCursor)
	w.ann.update(b, `{"t":"z"}`)
	equal(t, dataOf(w.ann.export(in)), `{"t":"b"}`)
}

func TestMasksNeverBecomeData(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.ann.create(`{"pin":"secret"}`)
	rule := w.Call(w.root, "rule.create", `{"name":"pin","rule_type":"redaction","effect":"deny","conditions":{"redactions":{"pin":{"replacement":"***"}}}}`)["id"].(string)
	binding := fmt.Sprintf(`{"id":%q,"target_type":"principal","target_id":"ann"}`, rule)
	w.Call(w.root, "rule.bind", "%s", binding)
	redacted := w.ann.weir(0, "export", "-", "--versions")
	w.Call(w.root, "rule.unbind", "%s", binding)
	w.ann.update(id, `{"pin":"none"}`)

	w.bob.stdin = redacted
	testkit.Contains(t, w.bob.weir(1, "import", "-"), "line 2: the version is redacted", "1 failed")

	// The file has the first version as the rule showed it, and the second one in full.
	lines := strings.SplitAfter(w.ann.weir(0, "export", "-", "--versions"), "\n")
	lines[1] = strings.SplitAfter(redacted, "\n")[1]
	w.bob.stdin = strings.Join(lines, "")
	testkit.Contains(t, w.bob.stdin, `{"pin":"***"}`, `"redacted":["pin"]`)
	testkit.Contains(t, w.bob.weir(1, "import", "-", "--no-verify"), "line 2: the version is redacted", "1 created, 1 failed")
	equal(t, w.bob.history(), "item active 1 {\"pin\":\"none\"}\n")
}

func TestErasedContent(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	w := worldOf(t, s)
	w.ann.token = s.Token(testkit.OrgOwner)
	created, err := org.Create.Call(t.Context(), w.ann, org.CreateInput{Name: new("Acme")})
	if err != nil {
		t.Fatal(err)
	}
	partner := script.NewImporter(created.Org.ID, testkit.OrgOwner)
	partner.Lease(1e12)
	partner.Receive("", "item", 1, "{\"n\":\n1}")
	equal(t, w.ann.data("item"), `{"n":1}`)
	script.Change(func(tx *op.Tx) { objects.DestroyContentKey(tx, string(partner.ID)) })
	if all := w.ann.export(portable.ExportInput{}); len(all) != 1 || !all[0].Erased || all[0].Data != nil {
		t.Errorf("%+v", all)
	}
}

func TestExportIsRecordedAsARead(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Call(w.root, "read.set_policy", `{"mode":"strict"}`)
	id := w.ann.create(`{}`)
	length := w.Length()
	w.ann.data("item")
	if w.Length() != length+1 || !bytes.Contains(w.Entries[length], []byte(id)) {
		t.Errorf("the log has %d new entries, want one with the read of %s", w.Length()-length, id)
	}
}

func TestFailedExportKeepsTheOldFile(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.weir(0, "import", w.write("a.csv", numbered(201)), "--type", "item")
	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		if bytes.Contains(call.Input, []byte("cursor")) {
			return nil, fault.New(fault.NoQuorum, "lost")
		}
		return run()
	}
	w.ann.weir(6, "export", w.path("a.csv"))
	equal(t, w.read("a.csv"), numbered(201))
	if files, _ := os.ReadDir(w.dir); len(files) != 2 { // with the token
		t.Errorf("the folder has %v", files)
	}
	if err := os.Mkdir(w.path("b.csv"), 0o700); err != nil {
		t.Fatal(err)
	}
	testkit.Contains(t, w.ann.weir(2, "export", w.path("b.csv")), "is not a regular file")
}
