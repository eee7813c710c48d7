package erasure_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/erasure"
	"github.com/weir-store/weir/worker/retention"
)

// planted is a part of each text that must be erased.
const planted = "zqplant"

type doc = map[string]any

type world struct {
	*testkit.Solo
	t     *testing.T
	calls int
}

func newWorld(t *testing.T) *world {
	t.Helper()
	return sealed(t, testkit.New(t))
}

func sealed(t *testing.T, s *testkit.Solo) *world {
	t.Helper()
	w := &world{Solo: s, t: t}
	w.do(w.Admin(), "cluster.configure", `{"seal_content":true,"keyring_copied":true}`)
	return w
}

func (w *world) input(format string, args ...any) (in doc) {
	w.t.Helper()
	w.check(json.Unmarshal(fmt.Appendf(nil, strings.ReplaceAll(format, "$", planted), args...), &in))
	return in
}

// do runs an operation with an idempotency key, like the command line. A $ in the input stands for the planted text.
func (w *world) do(as op.Runner, name, format string, args ...any) doc {
	w.t.Helper()
	w.calls++
	return testkit.Call(w.t, as, op.Call{Op: name, IdempotencyKey: fmt.Sprintf("call-%032d", w.calls)}, w.input(format, args...))
}

func (w *world) id(as op.Runner, name, format string, args ...any) string {
	w.t.Helper()
	out := w.do(as, name, format, args...)
	if inner, ok := out[strings.Split(name, ".")[0]].(doc); ok {
		out = inner
	}
	return fmt.Sprint(out["id"])
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// user returns a new user without personal data.
func (w *world) user() (string, op.Runner) {
	w.t.Helper()
	id := w.id(w.Admin(), "principal.create", `{"kind":"user"}`)
	return id, w.As(w.do(w.Admin(), "key.create", `{"id":%q,"name":"k"}`, id)["token"].(string))
}

// lead runs the erasures as far as they get. Each erasure has a new leader after every few batches.
func (w *world) lead() {
	w.t.Helper()
	for range 3 {
		var e worker.Eraser
		for more, n := true, 0; more; n++ {
			var err error
			more, _, err = e.Round(w.t.Context(), w.Gateway)
			w.check(err)
			if n > 2000 {
				w.t.Fatal("the erasure does not end")
			}
		}
		w.check(retention.Sweep(w.t.Context(), w.Gateway))
	}
}

// erase has an administrator erase a subject, and returns the erasure.
func (w *world) erase(subject string) doc {
	w.t.Helper()
	id := w.id(w.Admin(), "erasure.create", `{"subject_id":%q,"reason":"ticket 17"}`, subject)
	w.lead()
	return w.expect(id, erasure.Erased)
}

func (w *world) expect(id, status string) doc {
	w.t.Helper()
	e := w.do(w.Admin(), "erasure.get", `{"id":%q}`, id)
	if e["status"] != status {
		w.t.Fatalf("the erasure is not %s: %v", status, e)
	}
	return e
}

func (w *world) dump() (all []storage.Version) {
	w.t.Helper()
	w.check(w.Engine.Dump(w.t.Context(), w.Engine.Published(), nil, func(v storage.Version) error {
		v.Key, v.Value = bytes.Clone(v.Key), bytes.Clone(v.Value)
		all = append(all, v)
		return nil
	}))
	return all
}

// holders returns the key spaces in which a version of a row has the planted text, also if it is sealed, or one of the digests.
func (w *world) holders(digests ...op.Digest) map[string]bool {
	w.t.Helper()
	found := map[string]bool{}
	w.check(w.Confirmed(w.t.Context(), func(view *op.View) error {
		var has func(x any) bool
		has = func(x any) (some bool) {
			switch x := x.(type) {
			case []byte:
				for text := range strings.SplitSeq(string(x), `"`) {
					some = some || has(text)
				}
			case string:
				plain, _ := view.Sealer.Unseal(op.Sealed(x))
				return strings.Contains(plain, planted)
			case []any:
				for _, item := range x {
					some = some || has(item)
				}
			case map[any]any:
				for _, member := range x {
					some = some || has(member)
				}
			}
			return some
		}
		for _, v := range w.dump() {
			var row any
			_ = state.Unmarshal(v.Value, &row) // the value of an index is a key
			both := bytes.Join([][]byte{v.Key, v.Value}, nil)
			hit := bytes.Contains(both, []byte(planted)) || has(row)
			for _, d := range digests {
				hit = hit || bytes.Contains(both, d[:]) || bytes.Contains(both, bytes.ReplaceAll(d[:], []byte{0}, []byte{0, 0xFF}))
			}
			space, _ := key.SpaceOf(v.Key)
			if hit {
				found[space.Name] = true
			}
		}
		return nil
	}))
	return found
}

// verify checks that nothing has the planted text, and that the trail, the compliance checks and the past are intact.
func (w *world) verify(digests ...op.Digest) {
	w.t.Helper()
	if found := w.holders(digests...); len(found) > 0 {
		w.t.Errorf("personal data is left in %v", found)
	}
	w.Verify()
	w.verifyCompliance()
	// The engine of the test keeps discarded versions, and one that was filled by a transfer has none.
	transferred := memdb.New()
	w.check(transferred.Replace(w.Engine.Published(), func(add func(storage.Version) error) (err error) {
		for _, v := range w.dump() {
			err = errors.Join(err, add(v))
		}
		return err
	}))
	for revision := uint64(1); revision < w.Engine.Published(); revision += 1 + w.Engine.Published()/40 {
		if a, b := w.past(w.Engine, revision), w.past(transferred, revision); !reflect.DeepEqual(a, b) {
			for k := range a {
				if a[k] != b[k] {
					w.t.Fatalf("revision %d: %q differs after a transfer: %q and %q", revision, k, a[k], b[k])
				}
			}
			w.t.Fatalf("revision %d has more rows after a transfer", revision)
		}
	}
}

// verifyCompliance runs the compliance checks on the current state and on two earlier ones.
func (w *world) verifyCompliance() {
	w.t.Helper()
	for _, at := range []string{"", fmt.Sprint(w.Engine.Published() / 3), fmt.Sprint(w.Engine.Published() * 2 / 3)} {
		report := testkit.Call(w.t, w.Admin(), op.Call{Op: "compliance.report", At: at}, doc{})
		for _, c := range report["checks"].([]any) {
			if c.(doc)["outcome"] == "failed" {
				w.t.Errorf("at %q: %v: %v", at, c.(doc)["check"], c.(doc)["violations"])
			}
		}
	}
}

// past returns the historic rows and index keys of a revision, and checks that they agree.
func (w *world) past(e storage.Engine, revision uint64) map[string]string {
	w.t.Helper()
	then, err := e.Snapshot(revision)
	w.check(err)
	defer then.Close()
	now, err := e.Snapshot(e.Published())
	w.check(err)
	defer now.Close()
	v, rows := state.NewPastView(then, state.NewView(now, nil)), map[string]string{}
	flaw := func(f state.Inconsistency) { w.t.Errorf("revision %d: %v", revision, f) }
	for _, table := range state.Tables() {
		if s := table.Space(); s.Volatile || s.Forgets || s.Rewrites || s.Layer == "audit" || s.Name == "file_name" {
			continue
		}
		(&state.ScanPosition{Budget: math.MaxInt}).Check(v, table, flaw)
		for _, s := range append(table.Indexes(), table.Space()) {
			(&state.ScanPosition{Budget: math.MaxInt}).Walk(v, s, func(k key.Key, raw []byte, _ any) { rows[s.Name+string(k)] = string(raw) }, flaw)
		}
	}
	return rows
}

// backup returns the stream of the changes since a revision.
func (w *world) backup(since uint64) *backup.Reader {
	w.t.Helper()
	var stream bytes.Buffer
	w.check(backup.Write(w.t.Context(), &stream, w.Engine, &backup.Header{Revision: w.Engine.Published(), Since: since}))
	r, err := backup.NewReader(&stream)
	w.check(err)
	return r
}

// verifyIncrement checks that an older full backup and the changes since then give the current state.
func (w *world) verifyIncrement(full *backup.Reader) {
	w.t.Helper()
	merged := backup.Merge(full, w.backup(full.Header.Revision))
	for _, want := range w.dump() {
		got, err := merged.Next()
		w.check(err)
		if !bytes.Equal(got.Key, want.Key) || got.Revision != want.Revision {
			w.t.Fatalf("the backups give %q at %d instead of %q at %d", got.Key, got.Revision, want.Key, want.Revision)
		}
	}
	if _, err := merged.Next(); !errors.Is(err, io.EOF) {
		w.t.Errorf("the backups give more rows: %v", err)
	}
}

// inOrg makes the calls of a runner name an organization.
type inOrg struct {
	op.Runner
	org urn.ID
}

func (r inOrg) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Trace.OrgID = r.org
	return r.Runner.Run(ctx, call)
}

// verifyAnswers runs all queries about the erased entities, now and in the past. None may fail or return the planted text.
func (w *world) verifyAnswers(user op.Runner) {
	w.t.Helper()
	inputs := []doc{{}, {"all": true}}
	for _, v := range w.dump() {
		if space, parts := key.Decode(v.Key); space == key.ErasedID.ID {
			inputs = append(inputs, doc{"id": parts.String()})
		}
	}
	for _, o := range w.Catalog.Operations() {
		for _, in := range inputs {
			if o.Kind != op.KindQuery || o.IsRaw || o.Download || o.Feed != nil || o.Noun == "compliance" {
				continue
			}
			for _, at := range []string{"", fmt.Sprint(w.Engine.Published() * 2 / 3)} {
				for _, as := range []op.Runner{w.Admin(), user} {
					out, err := testkit.Try(w.t, as, op.Call{Op: o.Name, At: at}, in)
					if f, ok := fault.Of(err); err != nil && (!ok || f.Code == fault.Internal) || strings.Contains(fmt.Sprint(out), planted) {
						w.t.Errorf("%s %v at %q: %v %v", o.Name, in, at, out, err)
					}
				}
			}
		}
	}
}
