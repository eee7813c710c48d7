package fsm_test

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// A repeated command gets the bytes of the first reply, whether they are stored or rebuilt, and
// whatever has become of the object since. Only a patch needs read access for that.
func TestRepeatsReturnTheFirstOutput(t *testing.T) {
	s := testkit.New(t)
	alice, host := s.User("alice"), s.Host("shop")
	s.User("bob")
	run := func(as op.Runner, name, input, key string) *op.Reply {
		t.Helper()
		reply, err := as.Run(context.Background(), &op.Call{Op: name, Input: op.JSON(input), IdempotencyKey: key})
		if err != nil {
			t.Fatalf("%s %s: %v", name, input, err)
		}
		return reply
	}
	made := func(name, input string) string { return string(op.OutputID(run(alice, name, input, "").Output)) }
	note := made("object.create", `{"type":"note","data":{"n":1}}`)
	made("object.create", `{"type":"old","data":{}}`)
	lifecycle := func(to string) {
		t.Helper()
		e, err := registry.GetByURN.Call(context.Background(), s.Admin(), registry.URNInput{URN: registry.TypeURN("old").String()})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := registry.Transition.Call(context.Background(), s.Admin(), registry.TransitionInput{ID: e.ID, Lifecycle: to}); err != nil {
			t.Fatal(err)
		}
	}
	lifecycle(registry.Deprecated) // the reply has a warning
	calls := []struct {
		as          op.Runner
		name, input string
	}{
		{alice, "object.create", `{"type":"note","data":{"b":"ü<&>","a":[1.50,null]},"reason":"r"}`},
		{alice, "object.create", `{"type":"old","data":{}}`},
		{s.For(host, "bob"), "object.create", `{"type":"note","data":{}}`},
		{alice, "object.update", `{"id":"` + note + `","data":{"n":2}}`},
		{alice, "object.update", `{"id":"` + note + `","data":{"n":3},"version":2}`},
		{alice, "object.patch", `{"id":"` + note + `","patch":{"m":4}}`},
		{alice, "object.modify", `{"id":"` + note + `","if":"data.m = 4","add":{"data.m":1}}`},
	}
	tested := map[string]bool{}
	first := make([]*op.Reply, len(calls))
	for i, c := range calls {
		first[i], tested[c.name] = run(c.as, c.name, c.input, fmt.Sprint("key ", i)), true
	}
	for _, o := range s.Catalog.Operations() {
		if o.Rebuild != nil && !tested[o.Name] {
			t.Errorf("%s has a Rebuild that this test does not call", o.Name)
		}
	}
	repeat := func(after string) {
		t.Helper()
		for i, c := range calls {
			again := run(c.as, c.name, c.input, fmt.Sprint("key ", i))
			if !again.Replayed || again.Revision != first[i].Revision || !bytes.Equal(again.Output, first[i].Output) {
				t.Errorf("%s: the repeated %s returns\n%s, first\n%s", after, c.name, again.Output, first[i].Output)
			}
		}
	}
	repeat("at once")
	lifecycle(registry.Active)
	for i, c := range calls {
		id := string(op.OutputID(first[i].Output))
		run(c.as, "object.update", `{"id":"`+id+`","data":{"later":true}}`, "")
	}
	repeat("after an update")
	for i := range calls[:2] {
		id := string(op.OutputID(first[i].Output))
		run(alice, "rollback.create", fmt.Sprintf(`{"target":%q,"at":"%d"}`, id, first[i].Revision), "")
	}
	run(alice, "rollback.create", fmt.Sprintf(`{"target":%q,"at":"%d"}`, note, first[3].Revision), "")
	repeat("after a rollback")
	run(alice, "object.transfer", `{"id":"`+note+`","owner_id":"bob"}`, "")
	first[5].Output = bytes.Replace(first[5].Output, []byte(`,"data":{"m":4,"n":3}`), nil, 1) // the patch
	first[6].Output = bytes.Replace(first[6].Output, []byte(`,"data":{"m":5,"n":3}`), nil, 1) // the modification
	for i, c := range calls[:3] {
		run(c.as, "object.delete", `{"id":"`+string(op.OutputID(first[i].Output))+`"}`, "")
	}
	repeat("after a deletion")
	s.Clock.Advance(23 * time.Hour)
	repeat("on the next day")
}

// Leaving a scope ends the effect of its rules, but does not reveal the content to a repeat.
func TestRepeatedPatchOmitsDeniedContent(t *testing.T) {
	s := testkit.New(t)
	alice, bob := s.User("alice"), s.User("bob")
	run := func(as op.Runner, key, name, input string, args ...any) []byte {
		t.Helper()
		reply, err := as.Run(context.Background(), &op.Call{Op: name, Input: fmt.Appendf(nil, input, args...), IdempotencyKey: key})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return reply.Output
	}
	note := op.OutputID(run(alice, "", "object.create", `{"type":"note","data":{"hidden":1}}`))
	box := op.OutputID(run(alice, "", "scope.create", `{"name":"drop box"}`))
	rule := op.OutputID(run(s.Admin(), "", "rule.create", `{"name":"write only","rule_type":"access","effect":"deny","conditions":{"action":"read"}}`))
	run(alice, "", "scope.add_member", `{"id":%q,"principal_id":"bob","role":"editor"}`, box)
	run(alice, "", "scope.project", `{"id":%q,"object_id":%q,"level":"write"}`, box, note)
	run(s.Admin(), "", "rule.bind", `{"id":%q,"target_type":"scope","target_id":%q}`, rule, box)
	first := run(bob, "key", "object.patch", `{"id":%q,"patch":{}}`, note)
	run(bob, "", "scope.leave", `{"id":%q}`, box)
	if again := run(bob, "key", "object.patch", `{"id":%q,"patch":{}}`, note); bytes.Contains(first, []byte("hidden")) || !bytes.Equal(again, first) {
		t.Errorf("the repeat returns\n%s, first\n%s", again, first)
	}
}

// A result from before feature level 6 is returned after the upgrade, and expires like newer
// ones.
func TestRepeatsAcrossAnUpgrade(t *testing.T) {
	l := foundAt(t, memdb.New(), 5)
	var commands []entry.Command
	var first []entry.Outcome
	for n := range 3 {
		if n == 1 {
			if _, refused := l.apply(byRoot(raise, `{"level":6}`)); refused[0] != nil {
				t.Fatal(refused[0])
			}
		}
		commands = append(commands, once(n, state.Day+state.Time(n)))
		out, _ := l.apply(commands[n], commands[n]) // the repeated one is in the same entry
		first = append(first, out[0])
		if !out[1].Replayed || !bytes.Equal(out[1].Outputs[0], out[0].Outputs[0]) {
			t.Errorf("repeated at once, command %d returns %+v, first %+v", n, out[1], out[0])
		}
	}
	for n, c := range commands {
		out, _ := l.apply(c)
		if !out[0].Replayed || !bytes.Equal(out[0].Outputs[0], first[n].Outputs[0]) {
			t.Errorf("the repeated command %d returns %+v, first %+v", n, out[0], first[n])
		}
	}
	for n := range commands {
		late := commands[n]
		late.Time += state.Day
		if out, _ := l.apply(late); out[0].Replayed || bytes.Equal(out[0].Outputs[0], first[n].Outputs[0]) {
			t.Errorf("command %d got its old result after a day", n)
		}
	}
}

// Expired results are removed from the state, the same ones by a machine that has just started.
func TestExpiredResultsAreRemoved(t *testing.T) {
	for _, level := range []uint64{5, 6} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			engine, other := memdb.New(), memdb.New()
			l, restarted := foundAt(t, engine, level), foundAt(t, other, level)
			for n := range 60 {
				c := once(n, state.Day+state.Time(n)*state.Day/10)
				l.apply(c)
				if restarted.Reload() != nil {
					t.Fatal("the state cannot be read")
				}
				restarted.apply(c)
				if l.Head().Digest != restarted.Head().Digest {
					t.Fatalf("after command %d the states differ", n)
				}
			}
			stored := 0
			err := engine.Dump(t.Context(), engine.Published(), nil, func(v storage.Version) error {
				if id := key.SpaceID(v.Key); (id == key.Idempotency.ID || id == key.IdempotencyDay.ID) && !v.Delete {
					stored++
				}
				return nil
			})
			if err != nil || stored < 10 || stored > 20 {
				t.Errorf("%d results are stored of 10 a day (%v)", stored, err)
			}
		})
	}
}
