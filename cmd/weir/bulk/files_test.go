package bulk_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/client/files"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func (u *user) put(parent urn.ID, key, text string) urn.ID {
	u.w.t.Helper()
	in := blob.PutInput{ID: parent, Key: key, ContentType: "text/x-note", Metadata: op.JSON(`{"n":1.10,"sha256":"ä"}`)}
	file, err := files.Upload(u.w.t.Context(), u, in, files.Source{Bytes: strings.NewReader(text), Size: int64(len(text))})
	if err != nil {
		u.w.t.Fatal(err)
	}
	return file.ID
}

// files returns the data of the user's own objects and of their files.
func (u *user) files() (all string) {
	u.w.t.Helper()
	for _, o := range u.export(portable.ExportInput{OwnedOnly: true}) {
		page, err := blob.List.Call(u.w.t.Context(), u, blob.ListInput{ID: o.ID})
		if err != nil {
			u.w.t.Fatal(err)
		}
		all += "\n" + string(o.Data)
		for _, f := range page.Items {
			all += string(f.Data)
		}
	}
	return all
}

var importIDs = regexp.MustCompile(`import-[0-9a-f]{32}`)

func TestFilesRoundTrip(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := w.ann.createOfType("invoice", `{"n":1}`)
	w.Call(w.ann, "object.update", `{"id":%q,"data":{"n":2}}`, first)
	w.ann.put(first, "scans/Größe 1.txt", "old")
	changed, missing := w.ann.put(first, "scans/Größe 1.txt", "new"), w.ann.put(first, "empty", "")
	w.ann.put(w.ann.createOfType("note", `{}`), "发票?.txt", "note")
	want, pack, dir := w.ann.files(), w.path("all.jsonl"), w.path("files")

	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		if call.Op == blob.List.Name { // the export has the files of its revision
			w.ann.intercept = nil
			w.ann.put(first, "scans/Größe 1.txt", "later")
		}
		return run()
	}
	testkit.Contains(t, w.ann.weir(0, "export", pack, "--versions", "--files", dir), "2 objects, 3 versions, 3 files")
	equal(t, w.read(filepath.Join("files", string(changed))), "new")
	testkit.Contains(t, w.bob.weir(0, "import", pack, "--dry-run"), "2 to create", "files are left out: 3")
	testkit.Contains(t, w.bob.weir(0, "import", pack, "--dry-run", "--files", dir, "--type", "note"), "2 to create")

	w.write(filepath.Join("files", string(changed)), "wrong")
	if err := os.Remove(filepath.Join(dir, string(missing))); err != nil {
		t.Fatal(err)
	}
	out := w.bob.weir(1, "import", pack, "--files", dir)
	testkit.Contains(t, out, string(changed)+`, the file "scans/Größe 1.txt": has changed`, string(missing)+`, the file "empty", is missing`, "3 created, 1 updated, 2 failed")

	w.write(filepath.Join("files", string(changed)), "new")
	w.write(filepath.Join("files", string(missing)), "")
	id := importIDs.FindString(out)
	testkit.Contains(t, w.bob.weir(0, "import", pack, "--files", dir, "--resume", id), "4 created, 1 updated, 1 unchanged")
	testkit.Contains(t, w.bob.weir(0, "import", pack, "--files", dir, "--resume", id), "2 created, 1 updated, 3 unchanged")
	equal(t, w.bob.files(), want)
	w.bob.weir(0, "rollback", "--request-id", id, "--all")
	equal(t, w.bob.files(), "")

	w.write("all.jsonl", strings.ReplaceAll(w.read("all.jsonl"), string(changed), "../token"))
	testkit.Contains(t, w.bob.weir(1, "import", pack, "--files", dir, "--no-verify"), `"../token" is not the ID of a file`)
	testkit.Contains(t, w.ann.weir(2, "export", w.path("all.csv"), "--files", dir), "--files")
}

func TestFilesFollowObjectsInEarlierBatches(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.weir(0, "import", w.write("in.csv", numbered(499)), "--type", "row")
	w.ann.put(w.ann.createOfType("note", `{}`), "k", "text")
	w.ann.weir(0, "export", w.path("all.jsonl"), "--files", w.path("files"))
	testkit.Contains(t, w.bob.weir(0, "import", w.path("all.jsonl"), "--files", w.path("files")), "501 created")
}
