package blob_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// The stories in tests/catalog/testdata/files.txt cover access, rollbacks and retention.

// folder is an object and the runner of its owner.
type folder struct {
	tb    testing.TB
	owner op.Runner
	id    urn.ID
}

func newFolder(tb testing.TB, owner op.Runner) folder {
	tb.Helper()
	o, err := objects.Create.Call(tb.Context(), owner, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	if err != nil {
		tb.Fatal(err)
	}
	return folder{tb, owner, o.ID}
}

// try runs an operation on the object. A body is the key.
func (f folder) try(call op.Call, key string, members ...any) (file blob.File, err error) {
	in := map[string]any{"id": f.id, "key": key}
	for pair := range slices.Chunk(members, 2) {
		in[fmt.Sprint(pair[0])] = pair[1]
	}
	call.Body, call.BodySize = strings.NewReader(key), int64(len(key))
	call.Input, _ = json.Marshal(in) // texts and maps cannot fail
	reply, err := f.owner.Run(f.tb.Context(), &call)
	if err == nil && len(reply.Output) > 0 {
		err = json.Unmarshal(reply.Output, &file)
	}
	return file, err
}

func (f folder) must(name, key string, members ...any) blob.File {
	f.tb.Helper()
	file, err := f.try(op.Call{Op: name}, key, members...)
	if err != nil {
		f.tb.Errorf("%s %q: %v", name, key, err)
	}
	return file
}

// keys returns the keys on all pages of a list at a revision, or now.
func (f folder) keys(in blob.ListInput, at string) (keys []string) {
	f.tb.Helper()
	in.ID = f.id
	for {
		input, _ := json.Marshal(in)
		var page op.Page[struct{ Data blob.Data }]
		reply, err := f.owner.Run(f.tb.Context(), &op.Call{Op: blob.List.Name, Input: input, At: at})
		if err != nil || json.Unmarshal(reply.Output, &page) != nil {
			f.tb.Fatalf("%+v: %v", in, err)
		}
		for _, item := range page.Items {
			keys = append(keys, item.Data.Key)
		}
		if in.Cursor = string(page.NextCursor); in.Cursor == "" {
			return keys
		}
	}
}

func TestParallelUploadsAreListedByPrefix(t *testing.T) {
	t.Parallel()
	f := newFolder(t, testkit.New(t).User("alice"))
	f.must("file.put", "test")
	testkit.EqualText(t, f.keys(blob.ListInput{Prefix: "test/"}, ""), "[]") // the cache has the object from now on
	var uploads sync.WaitGroup
	for n := range 5 {
		uploads.Go(func() { f.must("file.put", fmt.Sprint("test/", n), "metadata", map[string]any{"size": 1, "n": n}) })
	}
	uploads.Wait()
	testkit.EqualText(t, f.keys(blob.ListInput{Prefix: "test/"}, ""), "[test/0 test/1 test/2 test/3 test/4]")
	testkit.EqualText(t, f.keys(blob.ListInput{Prefix: "unknown/"}, ""), "[]")
	testkit.EqualText(t, f.keys(blob.ListInput{Filter: "data.size = 6 AND data.metadata.n > 2"}, ""), "[test/3 test/4]")
}

// Random histories are listed like a sorted set, with and without the cache. Some keys look like times, which filters normalize, or
// differ only after the bytes by which object.list sorts.
func TestListsEqualASortedSet(t *testing.T) {
	t.Parallel()
	stems := []string{"a", "a/", "A", "ä", "文", "2027-01-01T00:00:0", "2027-01-01T01:00:00+0", strings.Repeat("x", 890)}
	for seed := range uint64(4) {
		r, s := rand.New(rand.NewPCG(seed, 1)), testkit.New(t)
		if seed%2 == 1 {
			s.Configure(func(c *gateway.Config) {
				c.Services = maps.Clone(c.Services)
				delete(c.Services, op.ServiceOf[objects.Cache]())
			})
		}
		f, set := newFolder(t, s.User("alice")), map[string]bool{}
		someKey := func() string {
			return stems[r.IntN(len(stems))] + strconv.Itoa(r.IntN(3)) + []string{"Z", ":00"}[r.IntN(2)]
		}
		for range 100 {
			switch key, other := someKey(), someKey(); {
			case r.IntN(4) == 0:
				f.must("file.delete", key)
				delete(set, key)
			case set[key] && !set[other]:
				f.must("file.update", other, "path", key)
				delete(set, key)
				set[other] = true
			default:
				f.must("file.put", key)
				set[key] = true
			}
			in := blob.ListInput{Prefix: []string{"", stems[r.IntN(len(stems))]}[r.IntN(2)], Paging: op.Paging{Limit: 1 + r.IntN(9)}}
			want := slices.DeleteFunc(slices.Sorted(maps.Keys(set)), func(key string) bool { return !strings.HasPrefix(key, in.Prefix) })
			if got := f.keys(in, ""); !slices.Equal(got, want) {
				t.Fatalf("seed %d, prefix %.20q: got %.30q, want %.30q", seed, in.Prefix, got, want)
			}
		}
	}
}

func TestFilesInThePast(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	f := newFolder(t, s.User("alice"))
	f.must("file.put", "a")
	f.must("file.put", "b")
	then := strconv.FormatUint(s.Engine.Published(), 10)
	f.must("file.update", "z", "path", "a")
	f.must("file.delete", "b")
	f.must("file.put", "b")
	f.must("file.put", "c")
	testkit.EqualText(t, f.keys(blob.ListInput{}, ""), "[b c z]")
	testkit.EqualText(t, f.keys(blob.ListInput{}, then), "[a b]")
	testkit.EqualText(t, f.keys(blob.ListInput{Key: "a"}, then), "[a]")
	testkit.EqualText(t, f.keys(blob.ListInput{Key: "z"}, then), "[]")
}

func TestPreconditionsCompareTheETagOfTheKey(t *testing.T) {
	t.Parallel()
	f := newFolder(t, testkit.New(t).User("alice"))
	stale := f.must("file.put", "a").ETag
	f.must("file.delete", "a")
	current := f.must("file.put", "a").ETag // another file, also at version 1
	for _, c := range []struct {
		op      string
		members []any
	}{{"file.put", nil}, {"file.update", []any{"path", "a", "metadata", map[string]any{"n": 1}}}, {"file.delete", nil}} {
		for _, wrong := range []uint64{stale, op.MustNotExist} {
			if _, err := f.try(op.Call{Op: c.op, IfMatch: wrong}, "a", c.members...); !fault.Is(err, fault.VersionConflict) {
				t.Errorf("%s with If-Match %d: %v", c.op, wrong, err)
			}
		}
		file, err := f.try(op.Call{Op: c.op, IfMatch: current}, "a", c.members...)
		if err != nil {
			t.Fatalf("%s: %v", c.op, err)
		}
		stale, current = current, file.ETag
	}
}

func TestMetadataStayWithinTheirLimit(t *testing.T) {
	t.Parallel()
	f, half := newFolder(t, testkit.New(t).User("alice")), strings.Repeat("x", 4<<10)
	f.must("file.put", "a", "metadata", map[string]any{"first": half})
	if _, err := f.try(op.Call{Op: "file.update"}, "a", "path", "a", "metadata", map[string]any{"second": half}); !fault.Is(err, fault.PayloadTooLarge) {
		t.Error(err)
	}
}

// The ID of a new object differs between the rehearsal and the log, so no answer in the basis may depend on it.
func TestBatchNamesFilesOfItsNewObject(t *testing.T) {
	t.Parallel()
	alice := testkit.New(t).User("alice")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	run := func(name, member string) error {
		_, err := alice.Run(ctx, &op.Call{Items: []op.Item{
			{Op: "object.create", Input: op.JSON(`{"type":"note","data":{}}`)},
			{Op: name, Input: op.JSON(`{"id":{"$result":[0,"id"]},"` + member + `":"a"}`)},
		}})
		return err
	}
	if deleted, updated := run("file.delete", "key"), run("file.update", "path"); deleted != nil || !fault.Is(updated, fault.NotFound) {
		t.Error(deleted, updated)
	}
}

func TestFilesDoNotCrossConnectors(t *testing.T) {
	t.Parallel()
	here, there := testkit.Sides(t)
	here.Connect(connector.TermsInput{Send: []string{"invoice"}})
	sent := folder{t, here.Owner, here.Share("invoice", `{}`)}
	file := sent.must("file.put", "a")
	here.Send(sent.id, file.ID)
	copies := there.Imports()
	received := folder{t, there.Owner, copies[sent.id].ID}
	if _, err := received.try(op.Call{Op: "file.put"}, "a"); len(copies) != 1 || !fault.Is(err, fault.ImportedObject) {
		t.Errorf("%d copies, and an upload to one gives %v", len(copies), err)
	}
	testkit.EqualText(t, received.keys(blob.ListInput{}, ""), "[]")
}

// An application could name a type weir.file before the name was reserved.
func TestObjectsWithoutAParentAreNotFiles(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, feature.ReservedNames.Level()-1)
	alice := s.User("alice")
	s.User("bob")
	id := testkit.Call(t, alice, op.Call{Op: "object.create"}, map[string]any{"type": objects.FileType, "data": map[string]any{"retain_until": "2999-01-01T00:00:00Z"}})["id"]
	testkit.EqualText(t, testkit.Call(t, alice, op.Call{Op: "object.count"}, map[string]any{})["count"], 1)
	testkit.Call(t, alice, op.Call{Op: "object.delete"}, map[string]any{"id": id})
	testkit.Call(t, alice, op.Call{Op: "object.restore"}, map[string]any{"id": id})
	testkit.Call(t, alice, op.Call{Op: "object.update"}, map[string]any{"id": id, "data": map[string]any{}})
	testkit.Call(t, alice, op.Call{Op: "object.transfer"}, map[string]any{"id": id, "owner_id": "bob"})
}

func TestComplianceFindsFilesWithoutRows(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	f := newFolder(t, s.User("alice"))
	f.must("file.put", "a")
	script.Change(func(tx *op.Tx) {
		parent, _ := objects.Find(tx, f.id)
		_, _ = parent.CreateFile(tx, op.PlainText([]byte(`{"key":"b"}`)))
	})
	page, err := compliance.Run.Call(t.Context(), s.Admin(), compliance.RunInput{Checks: "file_integrity"})
	if err != nil || page.Items[0].Found != 2 {
		t.Errorf("got %+v and %v, want a violation for the key and one for the bytes", page.Items, err)
	}
}

// BenchmarkListByPrefix lists 200 keys among 100,000 files of one object.
func BenchmarkListByPrefix(b *testing.B) {
	set := &op.Set{Noun: "bench", Doc: "Creates files without bytes."}
	var f folder
	created := 0
	fill := op.NewCommand(set, op.Spec[op.Nothing, op.Nothing]{Name: "fill", Summary: "Create files.", Access: op.Internal("update"), Undo: op.Final("it is part of a test")},
		func(tx *op.Tx, none op.Nothing) (op.Nothing, error) {
			parent, _ := objects.Find(tx, f.id)
			for end := created + 500; created < end; created++ {
				_, _ = parent.CreateFile(tx, op.PlainText(fmt.Appendf(nil, `{"key":"photos/%03d/%06d.jpg","metadata":{},"size":0}`, created%500, created)))
			}
			return none, nil
		})
	s := testkit.Over(b, memdb.New(), set)
	f = newFolder(b, s.User("alice"))
	for created < 100_000 {
		s.System(fill.Operation, op.Nothing{})
	}
	list := func(n int) {
		if keys := f.keys(blob.ListInput{Prefix: fmt.Sprintf("photos/%03d/", n%500), Paging: op.Paging{Limit: 200}}, ""); len(keys) != 200 {
			b.Fatalf("%d keys", len(keys))
		}
	}
	list(0) // loads the cache
	for n := 0; b.Loop(); n++ {
		list(n)
	}
}
