package blob_test

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
)

type members = map[string]any

// bodies are the bytes of the files of plant. The last one is detected as a PDF.
var bodies = []string{"first bytes", "second bytes", "%PDF-1.7 in three requests"}

// send runs an operation with a body.
func (f folder) send(call op.Call, body string, in members) *op.Reply {
	f.tb.Helper()
	call.Body, call.BodySize = strings.NewReader(body), int64(len(body))
	call.Input, _ = json.Marshal(in) // texts and maps cannot fail
	reply, err := f.owner.Run(f.tb.Context(), &call)
	if err != nil {
		f.tb.Fatalf("%s %s: %v", call.Op, call.Input, err)
	}
	return reply
}

// download returns the media type and the bytes of a version of a file, or an error.
func (f folder) download(key string, version uint64, at string) string {
	input, _ := json.Marshal(blob.GetInput{ID: f.id, Key: key, Version: version})
	reply, err := f.owner.Run(f.tb.Context(), &op.Call{Op: blob.Get.Name, Input: input, At: at})
	if err != nil {
		return err.Error()
	}
	body, err := io.ReadAll(reply.Stream)
	return fmt.Sprint(reply.Download.ContentType, " ", string(body), " ", cmp.Or(err, reply.Stream.Close()))
}

// plant changes the files below a prefix in all ways, and leaves one upload unfinished. between runs between the steps.
func (f folder) plant(s *testkit.Solo, prefix string, between func()) (check func()) {
	f.tb.Helper()
	name, renamed, uploaded, late := prefix+"planted-name", prefix+"planted-rename", prefix+"planted-upload", prefix+"planted-late"
	put := func(body string) {
		sum := sha256.Sum256([]byte(body))
		f.send(op.Call{Op: "file.put"}, body, members{
			"id": f.id, "key": name, "content_type": "text/planted", "metadata": members{"planted": 1}, "digest": "sha-256=:" + base64.StdEncoding.EncodeToString(sum[:]) + ":",
		})
	}
	begin := func(key string, length int) any {
		return s.Call(f.owner, "upload.create", members{"object_id": f.id, "key": key, "length": length, "metadata": members{"a": "planted"}})["id"]
	}
	add := func(id any, from, to int) {
		f.send(op.Call{Op: "upload.append"}, bodies[2][from:to], members{"id": id, "offset": from})
	}
	put(bodies[0])
	first := strconv.FormatUint(s.Engine.Published(), 10)
	put(bodies[1])
	upload, unfinished := begin(uploaded, len(bodies[2])), begin(late, len(bodies[2]))
	add(upload, 0, 9)
	add(unfinished, 0, 9)
	s.Call(f.owner, "file.delete", members{"id": f.id, "key": name, "reason": "planted reason"})
	id := s.Call(f.owner, "file.list", members{"id": f.id, "key": name, "include": "tombstoned"})["items"].([]any)[0].(members)["id"]
	between()
	s.Call(f.owner, "object.restore", members{"id": id, "reason": "planted reason"})
	s.Call(f.owner, "rollback.create", members{"target": id, "at": first})
	testkit.EqualText(f.tb, f.download(name, 0, ""), "text/planted first bytes <nil>")
	file := f.must("file.update", renamed, "path", name, "metadata", members{"b": "planted"}, "retain_until", "2999-01-01T00:00:00Z")
	if !bytes.Contains(file.Data, []byte(`"metadata":{"b":"planted","planted":1}`)) || f.must("file.update", renamed, "path", renamed).Version != file.Version {
		f.tb.Errorf("an update returns %s, or its repetition writes a version", file.Data)
	}
	add(upload, 9, 12)
	add(upload, 12, len(bodies[2]))
	begin(prefix+"planted-empty", 0)
	return func() {
		f.tb.Helper()
		testkit.EqualText(f.tb, f.keys(blob.ListInput{Prefix: prefix}, ""), []string{prefix + "planted-empty", renamed, uploaded})
		testkit.EqualText(f.tb, f.keys(blob.ListInput{Key: name}, first), []string{name})
		testkit.EqualText(f.tb, f.download(name, 0, first), "text/planted first bytes <nil>")
		testkit.EqualText(f.tb, f.download(renamed, 0, ""), "text/planted first bytes <nil>")
		testkit.EqualText(f.tb, f.download(renamed, 3, ""), "text/planted second bytes <nil>")
		testkit.EqualText(f.tb, f.download(uploaded, 0, ""), "application/pdf "+bodies[2]+" <nil>")
		testkit.EqualText(f.tb, f.download(prefix+"planted-empty", 0, ""), "application/octet-stream  <nil>")
		if _, err := f.try(op.Call{Op: "file.delete"}, renamed); !fault.Is(err, fault.LegalHold) {
			f.tb.Errorf("deleting a retained file: %v", err)
		}
		if _, err := f.try(op.Call{Op: "file.update"}, renamed, "path", uploaded); !fault.Is(err, fault.AlreadyExists) {
			f.tb.Errorf("renaming to a key in use: %v", err)
		}
		page, err := compliance.Run.Call(f.tb.Context(), s.Admin(), compliance.RunInput{Checks: "file_integrity,row_integrity,version_integrity,tombstone_integrity"})
		if err != nil {
			f.tb.Fatal(err)
		}
		for _, r := range page.Items {
			if r.Outcome == compliance.Failed {
				f.tb.Errorf("%s: %q", r.Check, r.Violations)
			}
		}
	}
}

// findPlanted returns a planted text, or an unkeyed digest of one, that the bytes contain.
func findPlanted(b []byte) string {
	texts := []string{"planted", "application/pdf"}
	for _, body := range bodies {
		sum := sha256.Sum256([]byte(body))
		texts = append(texts, string(sum[:]), hex.EncodeToString(sum[:]), base64.StdEncoding.EncodeToString(sum[:]))
	}
	for _, text := range texts {
		if bytes.Contains(b, []byte(text)) {
			return strconv.Quote(text)
		}
	}
	return ""
}

// plantedRows returns the key spaces in which a row, in any version, has a planted text.
func plantedRows(t *testing.T, s *testkit.Solo) (found []string) {
	t.Helper()
	err := s.Engine.Dump(t.Context(), s.Engine.Published(), nil, func(v storage.Version) error {
		if text := findPlanted(v.Key) + findPlanted(v.Value); text != "" {
			found = append(found, fmt.Sprintf("%x: %s", key.SpaceID(v.Key), text))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func checkNothingPlanted(t *testing.T, s *testkit.Solo, firstEntry int) {
	t.Helper()
	for i, e := range s.EntriesFrom(firstEntry) {
		if text := findPlanted(e); text != "" {
			t.Errorf("entry %d contains %s: %q", firstEntry+i, text, e)
		}
	}
	if found := plantedRows(t, s); len(found) > 0 {
		t.Errorf("rows contain %s", found)
	}
}

func TestSealedFilesAreInNoEntryAndNoRow(t *testing.T) {
	t.Parallel()
	s := testkit.NewSealed(t)
	f := newFolder(t, s.User("alice"))
	s.Clock.Advance(40 * 24 * time.Hour) // the keys of a file and of its upload are the first of their month
	f.plant(s, "a/", func() {})()

	call, in := op.Call{Op: "file.put", IdempotencyKey: "easy-to-guess-123", IfMatch: op.MustNotExist}, members{"id": f.id, "key": "planted-once"}
	if first, again := f.send(call, bodies[0], in), f.send(call, bodies[0], in); !again.Replayed || !bytes.Equal(first.Output, again.Output) || findPlanted(again.Output) == "" {
		t.Errorf("the first reply is %s, and the second %s", first.Output, again.Output)
	}
	checkNothingPlanted(t, s, 0)
}

func TestEarlierFilesAreSealed(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	f := newFolder(t, s.User("alice"))
	before := f.plant(s, "a/", func() {})
	before()
	if len(plantedRows(t, s)) == 0 {
		t.Error("the search finds nothing in plain rows")
	}
	// With the folder and 7 versions of files, the first step ends after the first version of the next file.
	s.Call(f.owner, "object.create_many", members{"items": slices.Repeat([]members{{"type": "note", "data": members{}}}, 500-1-7-1)})
	var entries int
	during := f.plant(s, "b/", func() { s.StartSealing(); entries = s.Length() })
	for more := true; more; more = s.SealStep() {
		before()
		during()
	}
	checkNothingPlanted(t, s, entries)
}

func TestPurgeOfSealedFiles(t *testing.T) {
	t.Parallel()
	s := testkit.NewSealed(t)
	f := newFolder(t, s.User("alice"))
	purged, kept := f.must("file.put", "purged"), f.must("file.put", "kept")
	then := strconv.FormatUint(s.Engine.Published(), 10)
	purge := func(id urn.ID, parts int, key string, file blob.File) {
		t.Helper()
		s.Call(f.owner, "object.delete", members{"id": id})
		s.Call(f.owner, "object.purge", members{"id": id})
		if got := f.download(key, 0, then); strings.HasSuffix(got, "<nil>") {
			t.Errorf("a purged file has the bytes %s", got)
		}
		s.System(lifecycle.Sweep.Operation, lifecycle.SweepInput{})
		_ = s.Confirmed(t.Context(), func(v *op.View) error {
			for range blob.PartsAfter(v, 0) {
				parts--
			}
			x, _ := objects.FindVersion(v, file.ID, 1)
			if _, hasKey := objects.WrappedKey(v, string(file.ID)); hasKey || x.Body.File != nil || parts != 0 {
				t.Errorf("%s keeps its key or its facts, or %d parts are missing", file.ID, parts)
			}
			return nil
		})
	}
	purge(purged.ID, 1, "purged", purged)
	testkit.EqualText(t, f.download("kept", 0, ""), "text/plain; charset=utf-8 kept <nil>")
	purge(f.id, 0, "kept", kept)
}

func TestOneBatchSealsEqualFilesApart(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	alice := s.User("alice")
	folders := []folder{newFolder(t, alice), newFolder(t, alice)}
	var batch op.Call
	for _, f := range folders {
		f.must("file.put", "logo")
		batch.Items = append(batch.Items, op.Item{Op: "file.update", Input: op.JSON(`{"id":"` + f.id + `","path":"logo","retain_until":"2999-01-01T00:00:00Z"}`)})
	}
	s.StartSealing()
	if _, err := alice.Run(t.Context(), &batch); err != nil {
		t.Fatal(err)
	}
	for _, f := range folders {
		testkit.EqualText(t, f.download("logo", 0, ""), "text/plain; charset=utf-8 logo <nil>")
	}
}
