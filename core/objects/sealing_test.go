package objects_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// planted is in all content and all reasons of these tests.
const planted = "planted-7d41"

// writer makes seeded random changes as two users, of whom bob has a mask.
type writer struct {
	*testkit.Solo
	t      *testing.T
	random *rand.Rand
	tokens []string
	users  []op.Runner
	scope  string
	ids    []string
	// revisions are those after each change, and calls the changes with their answers.
	revisions []uint64
	calls     []op.Call
	answers   []string
	digests   [][32]byte
}

func newWriter(t *testing.T, s *testkit.Solo, seed uint64) *writer {
	w := &writer{Solo: s, t: t, random: rand.New(rand.NewPCG(seed, 0)), tokens: []string{s.Token("alice"), s.Token("bob")}}
	w.users = []op.Runner{s.As(w.tokens[0]), s.As(w.tokens[1])}
	w.scope = w.must(w.users[0], "scope.create", `{"name":"team"}`)
	w.must(s.Admin(), "cluster.configure", `{"trust_all_users":true}`)
	w.must(w.users[0], "scope.add_member", `{"id":"`+w.scope+`","principal_id":"bob","role":"editor"}`)
	rule := w.must(s.Admin(), "rule.create", `{"name":"r","rule_type":"redaction","effect":"deny","conditions":{"redactions":{"pin":{"strategy":"mask","visible_chars":2}}}}`)
	w.must(s.Admin(), "rule.bind", `{"id":"`+rule+`","target_type":"scope","target_id":"`+w.scope+`"}`)
	w.must(s.Admin(), "contract.set", `{"type":"note","schema":{"properties":{"n":{"maximum":3}}}}`)
	return w
}

func (w *writer) must(as op.Runner, name, input string) (id string) {
	w.t.Helper()
	reply, err := as.Run(w.t.Context(), &op.Call{Op: name, Input: op.JSON(input)})
	if err != nil {
		w.t.Fatalf("%s: %v", name, err)
	}
	return strings.Trim(string(canon.Peek(reply.Output, "id")), `"`)
}

// answer returns the output of a call, or the code of its fault.
func (w *writer) answer(as op.Runner, call op.Call) string {
	reply, err := as.Run(w.t.Context(), &call)
	if f, ok := fault.Of(err); ok && f.Code != fault.Internal && f.Code != fault.DependencyUnavailable && (f.Code != fault.ValidationFailed || strings.Contains(f.Detail, "contract")) {
		return string(f.Code)
	} else if err != nil {
		w.t.Fatalf("%s %s: %v", call.Op, call.Input, err)
	}
	return string(reply.Output)
}

// change makes one call.
func (w *writer) change() {
	n := w.random.IntN(5)
	data := fmt.Sprintf(`{"n":%d,"pin":"12345%d","text":%q}`, n, n%2, planted)
	w.digests = append(w.digests, sha256.Sum256([]byte(data)))
	reason := []string{"", `,"reason":"` + planted + `"`}[w.random.IntN(2)]
	if len(w.ids) < 4 {
		id := w.must(w.users[0], "object.create", `{"type":"note","data":{"text":"`+planted+`"}`+reason+`}`)
		w.must(w.users[0], "scope.project", `{"id":"`+w.scope+`","object_id":"`+id+`","level":"write"}`)
		w.ids, w.revisions = append(w.ids, id), append(w.revisions, w.Published())
		return
	}
	id := w.ids[w.random.IntN(len(w.ids))]
	of, first := `{"id":"`+id+`"`+reason, `{"id":{"$result":[0,"id"]}`+reason
	one := func(name, input string) op.Call { return op.Call{Op: name, Input: op.JSON(input)} }
	all := []op.Call{
		one("object.update", of+`,"data":`+data+`}`),
		one("object.patch", of+`,"patch":`+data+`}`),
		[]op.Call{
			one("object.patch", of+`,"patch":{"n":`+strconv.Itoa(n)+`}}`),
			one("object.modify", of+`,"if":"data.text != '`+planted+`!'","add":{"data.count":0.5},"insert":{"data.list":["`+planted+`"]}}`),
		}[n%2],
		one("object.delete", of+`}`),
		one("object.restore", of+`}`),
		one("object.restore", of+`}`),
		one("rollback.create", fmt.Sprintf(`{"target":%q,"at":"%d"}`, id, w.revisions[w.random.IntN(len(w.revisions))])),
		one("object.create_many", `{"items":[{"type":"memo","data":`+data+reason+`},{"type":"note","data":`+data+`}]}`),
		one("object.import", `{"items":[{"type":"note","id":"`+id+`","data":`+data+reason+`},{"type":"note","data":`+data+`}]}`),
		{Items: []op.Item{
			{Op: "object.create", Input: op.JSON(`{"type":"note","data":` + data + `}`)},
			{Op: "object.delete", Input: op.JSON(first + `}`)},
			{Op: "object.restore", Input: op.JSON(first + `}`)},
			{Op: "object.patch", Input: op.JSON(first + `,"patch":{"pin":null}}`)},
		}},
	}
	call := all[w.random.IntN(len(all))]
	call.IdempotencyKey = strconv.Itoa(len(w.calls))
	as := w.users[len(w.calls)%3/2]
	w.Clock.Advance(time.Second)
	w.calls, w.answers = append(w.calls, call), append(w.answers, w.answer(as, call))
	w.revisions = append(w.revisions, w.Published())
}

// reads returns the answers of both users about each object, at some revisions.
func (w *writer) reads(revisions []uint64) (all []string) {
	for _, id := range w.ids { // reads of the past use the current rights
		w.answer(w.users[0], op.Call{Op: "object.restore", Input: op.JSON(`{"id":"` + id + `"}`)})
	}
	for _, revision := range revisions {
		for i, id := range w.ids {
			of := `{"id":"` + id + `"`
			for _, read := range [][2]string{
				{"object.get", of + `,"include":"tombstoned"}`},
				{"object.get", of + `,"version":3}`},
				{"object.versions", of + `}`},
				{"object.versions", of + `,"order":"-version","limit":2}`},
				{"object.get_tombstone", of + `}`},
				{"object.diff", of + `,"from":1,"to":2}`},
				{"temporal.reconstruct", `{"entity":"object","id":"` + id + `"}`},
				{"temporal.history", `{"entity":"object","id":"` + id + `","limit":3}`},
				{"object.list", `{"search":"planted","filter":"data.n = ` + strconv.Itoa(i) + `"}`},
			} {
				call := op.Call{Op: read[0], Input: op.JSON(read[1]), At: strconv.FormatUint(revision, 10)}
				all = append(all, fmt.Sprint(read, " at ", revision, ": ", w.answer(w.users[(i+int(revision))%2], call)))
			}
		}
	}
	return all
}

// compacted returns the store without the rows that an engine may discard, and all of its bytes.
func (w *writer) compacted() (*testkit.Solo, []byte) {
	engine, rows := memdb.New(), []byte{}
	err := engine.Replace(w.Published(), func(add func(storage.Version) error) error {
		return w.Engine.Dump(context.Background(), w.Published(), nil, func(v storage.Version) error {
			rows = append(append(rows, v.Key...), v.Value...)
			return add(v)
		})
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return testkit.Open(w.t, engine), rows
}

func (w *writer) requireHidden(where string, b []byte) {
	w.t.Helper()
	forms := [][]byte{[]byte(planted)}
	for _, d := range w.digests {
		forms = append(forms, d[:], hex.AppendEncode(nil, d[:]))
	}
	for skip := range 3 {
		forms = append(forms, base64.StdEncoding.AppendEncode(nil, []byte(planted[skip:skip+9])))
	}
	for _, form := range forms {
		if i := bytes.Index(b, form); i >= 0 {
			w.t.Fatalf("%s has %q in %q", where, form, b[max(0, i-200):i+len(form)])
		}
	}
}

// varying matches what differs between two stores that got the same calls.
var varying = regexp.MustCompile(`[0-9a-f]{32,64}|"[0-9T:.-]{20,}Z"|_sequence":\d+`)

func TestSealedStoreAnswersLikeAPlainOne(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		plain, sealed := newWriter(t, testkit.New(t), seed), newWriter(t, testkit.NewSealed(t), seed)
		for range 80 {
			plain.change()
			sealed.change()
		}
		for i, call := range sealed.calls {
			want, got := varying.ReplaceAllString(plain.answers[i], ""), sealed.answers[i]
			if varying.ReplaceAllString(got, "") != want {
				t.Fatalf("seed %d: %s %s\nanswers %s\nwant    %s", seed, call.Op, call.Input, got, want)
			}
			if again := sealed.answer(sealed.users[i%3/2], call); strings.HasPrefix(got, "{") && again != got {
				t.Fatalf("seed %d: the repeated %s\nanswers %s\nwant    %s", seed, call.Op, again, got)
			}
		}
		_, rows := sealed.compacted()
		sealed.requireHidden("the state", rows)
		sealed.requireHidden("the log", bytes.Join(sealed.Entries, nil))
		sealed.Verify()
	}
}

func TestSealingKeepsEveryAnswer(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2) {
		w := newWriter(t, testkit.New(t), seed)
		for range 50 {
			w.change()
		}
		for range 2 { // more than one step
			w.must(w.users[0], "object.create_many", `{"items":[`+strings.Repeat(`{"type":"memo","data":{"a":"`+planted+`"}},`, 299)+`{"type":"memo","data":{}}]}`)
		}
		revisions := slices.Compact(slices.Clone(w.revisions))
		before := w.reads(revisions)
		w.StartSealing()
		for more := true; more; more = w.SealStep() {
			for range 10 {
				w.change()
			}
		}
		compacted, rows := w.compacted()
		w.requireHidden("the state", rows)
		w.users = []op.Runner{compacted.As(w.tokens[0]), compacted.As(w.tokens[1])}
		for i, got := range w.reads(revisions) {
			if got != before[i] {
				t.Fatalf("seed %d:\n%s\nwas\n%s", seed, got, before[i])
			}
		}
		compacted.Root = w.Root
		compacted.Verify()
	}
}

// A step that a former leader has planned can arrive after an object has got a key, or after other steps.
func TestOutdatedStepsOfSealingDoNoHarm(t *testing.T) {
	t.Parallel()
	w := newWriter(t, testkit.New(t), 1)
	for range 20 {
		w.change()
	}
	w.StartSealing()
	var stale objects.RewriteInput
	if err := w.Confirmed(t.Context(), func(v *op.View) (err error) { stale, err = objects.PlanRewrite(v); return err }); err != nil {
		t.Fatal(err)
	}
	for range 20 {
		w.change()
	}
	last := w.revisions[len(w.revisions)-1:]
	before := w.reads(last)
	for more := true; more; more = w.SealStep() {
		w.System(objects.Rewrite.Operation, stale)
		w.System(objects.Rewrite.Operation, objects.RewriteInput{Rows: stale.Rows[1:]})
	}
	testkit.EqualText(t, w.reads(last), before)
	w.Verify()
}

func TestPlainContentIsRefusedAfterSealing(t *testing.T) {
	t.Parallel()
	s := testkit.NewSealed(t)
	_, refused := s.Judge(&entry.Command{Actor: op.System, Items: []entry.Item{{Op: "object.create", Schema: 1, Input: []byte(`{"data":{},"type":"note"}`)}}})
	if refused == nil || refused.Code != fault.DependencyUnavailable {
		t.Errorf("the command of a node that has not learned of the sealing ends with %v", refused)
	}
}

func TestPatchOfHiddenContentIsAuditedWhenSealed(t *testing.T) {
	t.Parallel()
	w := newWriter(t, testkit.NewSealed(t), 1)
	w.change()
	testkit.Refused(t, fault.PermissionDenied, w.users[1], "object.patch", map[string]any{"id": urn.ID(w.ids[0]), "patch": map[string]any{"pin": "0"}})
	if got := w.answer(w.Admin(), op.Call{Op: "audit.entries", Input: op.JSON(`{"actor_id":"bob","action":"access_check"}`)}); !strings.Contains(got, w.ids[0]) {
		t.Errorf("the trail has no denial: %s", got)
	}
}

func TestLongReasonsFitIntoTheStepsOfSealing(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	w := &writer{Solo: s, t: t}
	alice, reason := s.User("alice"), strings.Repeat("\U0001F5D1", 1024)
	for range 400 {
		w.must(alice, "object.delete", `{"id":"`+w.must(alice, "object.create", `{"type":"note","data":{}}`)+`","reason":"`+reason+`"}`)
	}
	s.StartSealing()
	s.SealStep() // the versions
	err := s.Confirmed(t.Context(), func(v *op.View) error {
		in, err := objects.PlanRewrite(v)
		if err == nil {
			_, err = objects.Rewrite.Call(t.Context(), s.Gateway.System(), in) // unlike SealStep, with the limits of a command
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
