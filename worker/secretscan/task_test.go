package secretscan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	value   = "k7Qw-9xZp-2Lm4"
	leaking = `{"dsn":"postgres://app:` + value + `@db"}`
)

// world is a store in which the test runs the steps of the task.
type world struct {
	*testkit.Solo
	t          testing.TB
	alice, bob op.Runner
	searcher   *searcher
}

func newWorld(tb testing.TB, s *testkit.Solo) *world {
	tb.Helper()
	w := &world{Solo: s, t: tb, alice: s.User("alice"), bob: s.User("bob")}
	w.elect()
	return w
}

// inBubble runs a test in virtual time, in which the task rests for free.
func inBubble(t *testing.T, test func(w *world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(newWorld(t, testkit.New(t))) })
}

func (w *world) equal(got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Fatalf("got %v, want %v", got, want)
	}
}

// elect forgets the memory of the task, like a change of the leader.
func (w *world) elect() { w.searcher = &searcher{store: w.Gateway} }

// after advances the clock and does the work that is due.
func (w *world) after(d time.Duration) {
	w.t.Helper()
	w.Clock.Advance(d)
	_, err := w.searcher.step(w.t.Context())
	w.equal(err, nil)
}

func (w *world) secret(as op.Runner, name, value string, scan bool) urn.ID {
	w.t.Helper()
	return testkit.Do(w.t, as, secrets.Create.Call, secrets.CreateInput{Name: name, Value: value, Scan: scan}).ID
}

func (w *world) note(as op.Runner, data string) urn.ID {
	w.t.Helper()
	return testkit.Do(w.t, as, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(data)}).ID
}

// unchecked writes an object like a node that does not know the newest fingerprints yet.
func (w *world) unchecked(data string) urn.ID {
	w.t.Helper()
	id := w.note(w.alice, `{}`)
	last, err := entry.Decode(w.Entries[w.Length()-1])
	w.equal(err, nil)
	c := last.Commands[0]
	c.Time, c.Entropy = 0, nil
	c.Items = []entry.Item{{Op: objects.Update.Name, Schema: objects.Update.Schema, Input: fmt.Appendf(nil, `{"data":%s,"id":%q}`, data, id)}}
	_, refused := w.Judge(&c)
	w.equal(refused, nil)
	return id
}

func (w *world) findings(as op.Runner, secret urn.ID) leak.FindingsPage {
	w.t.Helper()
	return testkit.Do(w.t, as, leak.Findings.Call, leak.FindingsInput{Input: secrets.Input{ID: secret}})
}

func (w *world) found(as op.Runner, secret urn.ID) (ids []urn.ID) {
	w.t.Helper()
	for _, f := range w.findings(as, secret).Items {
		ids = append(ids, f.ObjectID)
	}
	return ids
}

func TestRacingWriteBecomesAFinding(t *testing.T) {
	inBubble(t, func(w *world) {
		w.Lead(Task(w.Gateway))
		note := w.note(w.alice, leaking)
		db := w.secret(w.alice, "db", value, false)
		<-time.After(5 * time.Second)
		w.equal(w.findings(w.alice, db).Items[0].Found, leak.Found{SecretID: db, Version: 1, ObjectID: note, ObjectVersion: 1, Pointer: "/data/dsn"})
		<-time.After(time.Hour)
		length := w.Length()
		<-time.After(time.Hour)
		w.equal(w.Length(), length)
		w.equal(len(testkit.Do(w.t, w.alice, events.List.Call, events.ListInput{Filter: events.Filter{Type: "secret.leak_detected"}}).Items), 1)
		w.Verify()
	})
}

func TestReportCountsForTheOnlyOwnerOfItsSecrets(t *testing.T) {
	inBubble(t, func(w *world) {
		causes := w.WatchCauses(leak.Report.Name)
		w.elect()
		w.note(w.alice, leaking)
		w.secret(w.alice, "db", value, false)
		w.after(time.Hour)
		w.equal(slices.Contains(causes(), "alice"), true)

		earlier := len(causes())
		for name, as := range map[string]op.Runner{"second-Vz81-Kq55": w.alice, "third-Hn27-Wd90": w.bob} {
			w.note(as, `{"a":"`+name+`"}`)
			w.secret(as, "other", name, false)
		}
		w.after(time.Hour)
		w.equal(slices.Compact(causes()[earlier:]), []urn.ID{""})
	})
}

func TestWindowOfTheSearch(t *testing.T) {
	inBubble(t, func(w *world) {
		w.note(w.alice, leaking)
		w.after(2 * time.Second)
		early := w.note(w.alice, leaking)
		w.after(299 * time.Second)
		db := w.secret(w.alice, "db", value, false)
		w.after(30 * time.Second)
		w.equal(w.found(w.alice, db), []urn.ID{early})
		w.elect()
		w.after(29 * time.Second)
		late := w.unchecked(leaking)
		w.Clock.Advance(2 * time.Second)
		w.unchecked(leaking)
		w.after(time.Hour)
		w.equal(w.found(w.alice, db), []urn.ID{early, late})

		rotated := w.note(w.alice, `{"a":"second-Vz81-Kq55"}`)
		testkit.Do(w.t, w.alice, secrets.Rotate.Call, secrets.RotateInput{Input: secrets.Input{ID: db}, Value: "second-Vz81-Kq55"})
		w.elect()
		w.after(time.Hour)
		w.equal(w.found(w.alice, db), []urn.ID{early, late, rotated})
	})
}

// Below the feature level of offers, a secret applies to all principals that an operator created.
func TestFindingsAndTheirDismissal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, testkit.At(t, 10))
		own, other := w.note(w.alice, leaking), w.note(w.bob, leaking)
		db, stranger := w.secret(w.alice, "db", value, false), w.User("zoe")
		w.after(time.Minute)
		w.equal(w.found(w.alice, db), []urn.ID{own, ""})
		w.equal(w.findings(w.alice, db).Items[1].Found, leak.Found{SecretID: db, Version: 1})
		w.equal(w.found(w.bob, db), []urn.ID{other})
		in := secrets.Input{ID: db}
		_ = testkit.Fails(w.t, fault.NotFound, stranger, leak.Findings.Call, leak.FindingsInput{Input: in})
		_ = testkit.Fails(w.t, fault.NotFound, w.alice, leak.Dismiss.Call, leak.DismissInput{Input: in, ObjectID: other})
		_ = testkit.Fails(w.t, fault.NotFound, w.bob, leak.Dismiss.Call, leak.DismissInput{Input: in, ObjectID: own})

		update := objects.UpdateInput{ID: other, Data: op.JSON(leaking)}
		f, _ := fault.Of(testkit.Fails(w.t, fault.SecretLeakDetected, w.bob, objects.Update.Call, update))
		w.equal(f.Members, []fault.Member{{Name: "secret_id", Value: string(db)}})
		for range 2 {
			w.equal(testkit.Do(w.t, w.bob, leak.Dismiss.Call, leak.DismissInput{Input: in, ObjectID: other}).DismissedBy, "bob")
		}
		testkit.Do(w.t, w.bob, objects.Update.Call, update)
		update.Reason = value
		_ = testkit.Fails(w.t, fault.SecretLeakDetected, w.bob, objects.Update.Call, update)
		_ = testkit.Fails(w.t, fault.SecretLeakDetected, w.bob, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(leaking)})
		w.after(time.Minute)
		w.equal(w.found(w.alice, db), []urn.ID{own})
		w.equal(len(testkit.Do(w.t, w.alice, leak.Findings.Call, leak.FindingsInput{Input: in, Status: "dismissed"}).Items), 1)
		w.Verify()
	})
}

func TestScanOfAllObjects(t *testing.T) {
	inBubble(t, func(w *world) {
		first := w.note(w.alice, leaking)
		for range batchWork/250 + 1 {
			w.note(w.alice, `{"a":"`+strings.Repeat("x", 250<<10)+`"}`)
		}
		w.note(w.bob, leaking)
		last := w.note(w.alice, `{"a":"`+value+`","b":"second-Vz81-Kq55"}`)
		w.after(time.Hour)
		db, second := w.secret(w.alice, "db", value, true), w.secret(w.alice, "second", "second-Vz81-Kq55", true)
		unscanned := w.secret(w.alice, "copy", value, false)
		_, err := w.searcher.run(w.t.Context(), w.searcher.searchAll)
		w.equal(err, nil)
		w.equal([]any{w.found(w.alice, db), w.findings(w.alice, db).Scanning}, []any{[]urn.ID{first}, true})
		w.elect()
		length := w.Length()
		w.after(0)
		w.equal(w.Length()-length, 1)
		w.equal([]any{w.found(w.alice, db), w.findings(w.alice, db).Scanning}, []any{[]urn.ID{first, last}, false})
		w.equal(w.found(w.alice, second), []urn.ID{last})
		w.equal(len(w.found(w.alice, unscanned)), 0)
	})
}

func TestScanCoversTheMetadataOfFiles(t *testing.T) {
	inBubble(t, func(w *world) {
		in := map[string]any{"id": w.note(w.alice, `{}`), "key": "a", "metadata": op.JSON(leaking)}
		file := testkit.Call(w.t, w.alice, op.Call{Op: "file.put", Body: strings.NewReader("x"), BodySize: 1}, in)["id"]
		w.after(time.Hour)
		db := w.secret(w.alice, "db", value, true)
		w.after(0)
		testkit.EqualText(w.t, w.found(w.alice, db), []any{file})
	})
}

func TestReadersTakeTurns(t *testing.T) {
	inBubble(t, func(w *world) {
		for range 3 * (batchWork/250 + 1) {
			w.note(w.alice, `{"a":"`+strings.Repeat("x", 250<<10)+`"}`)
		}
		note := w.note(w.bob, leaking)
		w.after(time.Hour)
		long, short := w.secret(w.alice, "db", value, true), w.secret(w.bob, "db", value, true)
		for range 2 {
			_, err := w.searcher.run(w.t.Context(), w.searcher.searchAll)
			w.equal(err, nil)
		}
		w.equal([]any{w.findings(w.alice, long).Scanning, w.found(w.bob, short)}, []any{true, []urn.ID{note}})
	})
}

func TestFindingsBeyondTheBudgetOfWrites(t *testing.T) {
	inBubble(t, func(w *world) {
		_, token := w.Register("ann@example.com")
		ann := w.As(token)
		first := w.note(ann, leaking)
		w.note(ann, leaking)
		w.after(time.Hour)
		db := w.secret(ann, "db", value, true)
		testkit.Do(w.t, w.Admin(), system.Configure.Call, system.ConfigureInput{TenantLimits: system.TenantLimits{WriteBytes: 1000}})
		w.after(0)
		w.equal(w.found(ann, db), []urn.ID{first})
	})
}

func TestScanDoesNotReachTheObjectsOfAnotherOwner(t *testing.T) {
	inBubble(t, func(w *world) {
		note := w.note(w.bob, leaking)
		w.after(time.Hour)
		transferred := w.secret(w.alice, "transferred", value, true)
		testkit.Do(w.t, w.alice, secrets.Transfer.Call, secrets.TransferInput{Input: secrets.Input{ID: transferred}, OwnerID: "bob"})
		given := testkit.Do(w.t, w.alice, secrets.Create.Call, secrets.CreateInput{Name: "given", Value: value, OwnerID: "bob", Scan: true}).ID
		administered := testkit.Do(w.t, w.Admin(), secrets.Create.Call, secrets.CreateInput{Name: "db", Value: value, OwnerID: "bob", Scan: true}).ID
		w.after(time.Minute)
		w.equal([][]urn.ID{w.found(w.bob, transferred), w.found(w.bob, given), w.found(w.bob, administered)}, [][]urn.ID{nil, nil, {note}})
	})
}

func TestManySecretsShareOneSearch(t *testing.T) {
	inBubble(t, func(w *world) {
		for i := range 100 {
			w.secret(w.alice, fmt.Sprint("s", i), fmt.Sprint(value, i), false)
			length := w.Length()
			w.after(100 * time.Millisecond)
			w.equal(w.Length(), length)
		}
	})
}

func TestImportsBecomeFindings(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		here, there := testkit.Sides(t)
		here.Connect(connector.TermsInput{Receive: []string{"order"}})
		here.Compare()
		w := newWorld(t, here.Store)
		db := w.secret(here.Owner, "db", value, false)
		for _, d := range []time.Duration{time.Minute, 2 * time.Minute} {
			there.Store.Clock.Advance(d)
			w.after(d)
			w.note(w.alice, `{}`)
		}
		w.after(0)
		w.equal(w.searcher.recent.Until == 0, true)
		order := there.Share("order", leaking)
		there.Send(order)
		w.after(0)
		w.equal(w.found(here.Owner, db), []urn.ID{here.Imports()[order].ID})
	})
}

// BenchmarkCreate creates objects of 300 bytes while the node looks for a number of secrets. Both stores have 10,000 secrets, so
// that their engines flush equally often; values that are too short have no fingerprint.
func BenchmarkCreate(b *testing.B) {
	for _, n := range []int{0, 10_000} {
		b.Run(fmt.Sprint("secrets=", n), func(b *testing.B) {
			engine, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
			if err != nil {
				b.Fatal(err)
			}
			b.Cleanup(func() {
				if err := engine.Close(); err != nil {
					b.Error(err)
				}
			})
			w := newWorld(b, testkit.Bare(b, rowcache.New(engine, 32<<20, key.Hot)))
			for i := range 10_000 {
				text := "short"
				if i < n {
					text = fmt.Sprintf("postgres://app:%s%d@db.internal/app", value, i)
				}
				w.secret(w.alice, fmt.Sprint("s", i), text, false)
			}
			data := `{"title":"Minutes of the meeting","url":"https://example.com/a%20b","body":"` + strings.Repeat("Lorem ipsum dolor sit amet. ", 8) + `"}`
			w.note(w.alice, data)
			b.ReportAllocs()
			for b.Loop() {
				w.note(w.alice, data)
			}
		})
	}
}
