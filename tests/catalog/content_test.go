package catalog_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/unique"
)

// contentQueries are the operations whose purpose is to return content. A key that names one of them gets it.
var contentQueries = []string{
	"environment.diff", "file.list", "object.count", "object.current_version", "object.diff", "object.export", "object.get", "object.get_version", "object.list",
	"object.versions", "template.render", "temporal.history", "temporal.history_at", "temporal.reconstruct", "temporal.reconstruct_many",
}

// plantedStore plays the world of testdata/hidden.txt and further sections in one store.
func plantedStore(t *testing.T, level uint64, sections ...string) *twin {
	t.Helper()
	seed, _ := scenarios(t)
	w := &twin{scenarioStore: play(t, testkit.At(t, level), seed, scenario{})}
	if level >= feature.Branches.Level() {
		sections = append([]string{"branch"}, sections...)
	}
	for _, name := range append([]string{"world"}, sections...) {
		for _, x := range w.section(name) {
			w.must(x)
		}
	}
	w.names["unbound"] = fmt.Sprint(w.Published())
	if _, err := worker.Step(t.Context(), w.Gateway, &unique.Turns{}); err != nil {
		t.Fatal(err)
	}
	return w
}

// keyWith returns a caller that uses a key of Una with some permission scopes, which are separated by commas.
func (w *twin) keyWith(scopes string) string {
	if w.names[scopes] == "" {
		out := w.must(parse(`root key.create {"id":"$una","name":"k","scopes":` + encoded(w.t, strings.Split(scopes, ",")) + `}`))
		w.names[scopes] = member(w.t, out, "token")
	}
	return scopes
}

// leaks returns the operations that have answered with a planted text that their input does not have, each with such an answer.
func (w *twin) leaks() map[string]string {
	found := map[string]string{}
	for _, a := range w.answers {
		if strings.Contains(a.text, plantedText) && !strings.Contains(a.input, plantedText) {
			found[a.op] = a.input + ": " + a.text
		}
	}
	return found
}

// tryAsReader is try, without the answers to the steps of other callers.
func (w *twin) tryAsReader(section string) {
	for _, x := range w.section(section) {
		if x.as == "reader" {
			w.ask(x, op.Call{})
		} else {
			w.must(x)
		}
	}
}

// No output and no error has stored content for a caller that may write, but not read.
func TestContentNeedsTheRightToRead(t *testing.T) {
	t.Parallel()
	walk := func(t *testing.T, w *twin, allowed []string) {
		w.query()
		w.command()
		w.tryAsReader("blind writes")
		w.try("commands")
		for name, text := range w.leaks() {
			if !slices.Contains(allowed, name) {
				t.Errorf("%s returns stored content for %.600s", name, text)
			}
		}
		if !slices.ContainsFunc(w.answers, func(a answer) bool { return a.op == "object.restore" && !a.refused }) {
			t.Error("the caller has restored nothing")
		}
	}
	t.Run("a key for each operation", func(t *testing.T) {
		t.Parallel()
		w := plantedStore(t, system.Level)
		w.readerFor = w.keyWith
		walk(t, w, contentQueries)
	})
	for _, reader := range size.Sample(2, []string{"denied scope admin", "narrow agent", "denied owner", "outside organization owner"}) {
		t.Run(reader, func(t *testing.T) {
			t.Parallel()
			walk(t, plantedStore(t, system.Level, reader), nil)
		})
	}
	t.Run("level 11", func(t *testing.T) {
		t.Parallel()
		w := plantedStore(t, 11)
		w.readerFor = w.keyWith
		w.tryAsReader("blind writes")
		testkit.EqualText(t, slices.Sorted(maps.Keys(w.leaks())), "[file.update object.import object.patch object.restore]")
	})
}

func TestRepliesNeedAPermissionScopeThatReads(t *testing.T) {
	t.Parallel()
	w := plantedStore(t, system.Level)
	const patch, update = `object.patch {"id":"$obj","patch":{}}`, `file.update {"id":"$obj","path":"a.txt"}`
	for _, c := range []struct {
		scopes, call string
		hasData      bool
	}{
		{"object.patch,file.read,audit.read", patch, false},
		{"object.patch,object.count", patch, false},
		{"object.patch,object.read", patch, true},
		{"object.patch,object.list", patch, true},
		{"object.patch,*.read", patch, true},
		{"object.*", patch, true},
		{"file.update,file.get,object.list", update, false},
		{"file.update,object.get", update, true},
		{"file.*", update, true},
		{"file.put", `file.put {"id":"$obj","key":"a.txt"}`, true},
		{"object.create", `object.create {"type":"note","data":{}}`, true},
		{"object.update", `object.update {"id":"$obj","data":{"n":1}}`, true},
	} {
		if out := w.must(parse(w.keyWith(c.scopes) + " " + c.call)); strings.Contains(string(out), `"data":`) != c.hasData {
			t.Errorf("a key with %s gets %s", c.scopes, out)
		}
	}
}

func TestWritersCannotConfirmAGuess(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]string{11: "unchanged", 12: "updated", system.Level: "updated"} {
		w := plantedStore(t, level)
		status := func(scopes string, dryRun bool) string {
			const call = ` object.import {"items":[{"type":"customer","data":{"n":2,"ssn":"a"}}],"key":"n","dry_run":%t}`
			return member(t, w.must(parse(w.keyWith(scopes)+fmt.Sprintf(call, dryRun))), "items.0.status")
		}
		testkit.EqualText(t, status("object.import", true), want)
		testkit.EqualText(t, status("object.import", false), want)
		testkit.EqualText(t, status("object.import,object.read", false), "unchanged")
		testkit.EqualText(t, valueAt(t, w.must(parse(`una object.get {"id":"$second"}`)), "version"), "1")

		out := w.must(parse(w.keyWith("file.update") + ` file.update {"id":"$obj","path":"b.txt","metadata":{"pin":"a"}}`))
		testkit.EqualText(t, valueAt(t, out, "version") == "2", want == "updated")
	}
}

func TestContractErrorsNameWhatAWriterHasSent(t *testing.T) {
	t.Parallel()
	w := plantedStore(t, system.Level)
	w.must(parse(`root contract.set {"type":"customer","schema":{"additionalProperties":{"type":"integer"}}}`))
	for scopes, want := range map[string]string{"object.patch": "[/data/m]", "object.*": "[/data/bank /data/m /data/name /data/ssn]"} {
		_, err := w.run(parse(w.keyWith(scopes)+` object.patch {"id":"$second","patch":{"m":"x"}}`), "")
		testkit.ExpectCode(t, scopes, err, fault.ValidationFailed)
		f, _ := fault.Of(err)
		var pointers []string
		for _, item := range f.Items {
			pointers = append(pointers, item.Pointer)
		}
		testkit.EqualText(t, slices.Sorted(slices.Values(pointers)), want)
	}
}

// repeatable returns the output of some operations with a fixed idempotency key. Several are sent as a batch.
func (w *twin) repeatable(as string, calls []string) string {
	w.t.Helper()
	c := &op.Call{IdempotencyKey: "01890a5d-0c1e-4000-a000-000000000001"}
	for _, line := range calls {
		x := parse(as + " " + line)
		c.Items = append(c.Items, op.Item{Op: x.op, Input: op.JSON(w.expand(x.input))})
	}
	if len(calls) == 1 {
		c.Op, c.Input, c.Items = c.Items[0].Op, c.Items[0].Input, nil
	}
	reply, err := w.runner(as).Run(w.t.Context(), c)
	if err != nil {
		w.t.Fatal(err)
	}
	return string(reply.Output)
}

// A repeat has the content that its caller may see at that moment, and the data that it sends again.
func TestRepeatsFollowTheCurrentRights(t *testing.T) {
	t.Parallel()
	const (
		patch  = `object.patch {"id":"$obj","patch":{"m":1}}`
		rename = `file.update {"id":"$obj","path":"a.txt","metadata":{"lang":"de"}}`
		create = `object.create_many {"items":[{"type":"customer","data":{"sent":true}}]}`
	)
	// The larger output is not stored, but found in the state.
	large := `object.patch {"id":"$obj","patch":{"text":"` + strings.Repeat("x", 600) + `"}}`
	calls := [][]string{{patch}, {rename}, {patch, create, rename, large}}
	hide := `root rule.create {"name":"all","rule_type":"redaction","effect":"deny","conditions":{"redactions":{"ssn":{},"card":{},"salary":{},"bank":{},"contacts":{},"metadata":{}}}} new=id`
	deny := `root rule.create {"name":"all","rule_type":"access","effect":"deny","conditions":{"action":"read"}} new=id`
	bind := `root rule.bind {"id":"$new","target_type":"principal","target_id":"$ed"}`
	losses := map[string][]string{
		"redaction": {hide, bind},
		"rule":      {deny, bind},
		"unshared":  {`una scope.unproject {"id":"$scp","object_id":"$obj"}`},
		"narrow":    {`root key.create {"id":"$ed","name":"k","scopes":["object.patch"]} again=token`},
	}
	for _, store := range []string{"level 11", "plain", "sealed"} {
		for name, steps := range losses {
			t.Run(store+"/"+name, func(t *testing.T) {
				t.Parallel()
				level := uint64(system.Level)
				if store == "level 11" {
					level = 11
				}
				w := plantedStore(t, level, "editor")
				if store == "sealed" {
					w.Seal()
				}
				for _, c := range calls {
					if first := w.repeatable("reader", c); !strings.Contains(first, plantedText) || w.repeatable("reader", c) != first {
						t.Errorf("the reply lacks the content, or its repeat differs: %s", first)
					}
				}
				w.names["again"] = w.names["reader"]
				for _, line := range steps {
					w.must(parse(line))
				}
				var repeats string
				for _, c := range calls {
					repeats += w.repeatable("again", c)
				}
				if strings.Contains(repeats, plantedText) != (level == 11) || !strings.Contains(repeats, `"sent":true`) {
					t.Errorf("the repeats are %s", repeats)
				}
			})
		}
	}
}

func TestRedactionOfAnObjectCoversItsFiles(t *testing.T) {
	t.Parallel()
	const ofType = `root rule.update {"id":"$rul","conditions":{"object_type":"customer","redactions":{"metadata.pin":{}}}}`
	for name, steps := range map[string][]string{
		"object":    {`root rule.bind {"id":"$rul","target_type":"object","target_id":"$obj"}`},
		"type":      {`root rule.bind {"id":"$rul","target_type":"object_type","target_id":"customer"}`},
		"condition": {ofType, `root rule.bind {"id":"$rul","target_type":"scope","target_id":"$scp"}`},
	} {
		for _, level := range []uint64{11, 12, system.Level} {
			t.Run(fmt.Sprint(name, level), func(t *testing.T) {
				t.Parallel()
				w := plantedStore(t, level, "editor")
				for _, line := range steps {
					w.must(parse(line))
				}
				for _, line := range []string{
					`object.get {"id":"$file"}`, `object.versions {"id":"$file"}`, `file.list {"id":"$obj"}`, `file.update {"id":"$obj","path":"a.txt"}`,
				} {
					if out := string(w.must(parse("reader " + line))); strings.Contains(out, plantedText) != (level == 11) || !strings.Contains(out, `"a.txt"`) {
						t.Errorf("%s returns %s", line, out)
					}
				}
				found := w.must(parse(`reader file.list {"id":"$obj","filter":"data.metadata.pin = 'planted'"}`))
				testkit.EqualText(t, strings.Contains(string(found), "a.txt"), level == 11)
				_, err := w.run(parse(`reader file.put {"id":"$obj","key":"a.txt"}`), "")
				testkit.EqualText(t, fault.Is(err, fault.PermissionDenied), level != 11)
				testkit.EqualText(t, strings.Contains(string(w.must(parse(`una object.get {"id":"$file","version":2}`))), plantedText), true)
			})
		}
	}
}
