package catalog_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// filling generates inputs of maximum size. A character can need up to six bytes in JSON, and
// as many in the audit trail.
type filling struct{ name, character string }

var fillings = []filling{{"letters", "a"}, {"controls", "\x01"}, {"emoji", "\U0001F600"}}

// text returns a text with a number of characters that needs at most budget bytes in JSON.
func (f filling) text(characters int64, budget int) string {
	quoted, err := json.Marshal(f.character)
	if err != nil {
		panic(err)
	}
	most := max(budget, 0) / (len(quoted) - 2)
	if characters > 0 {
		most = min(most, int(characters))
	}
	return strings.Repeat(f.character, most)
}

// value enlarges a member. It keeps references to existing objects.
func (f filling) value(field *op.Field, s *op.Shape, was any, budget int) any {
	switch s.Form {
	case op.FormString:
		if len(field.Enum) > 0 || s.Format == "time" || s.Format == "id" && len(field.Prefixes) > 0 {
			return was
		}
		return f.text(field.Max, budget)
	case op.FormJSON:
		if field.Max > 0 {
			budget = min(budget, int(field.Max))
		}
		members := map[string]any{}
		for i := range budget / 1000 { // a call may have 10,000 names
			members[fmt.Sprint(i)], budget = i, budget-16
		}
		members["text"] = f.text(0, budget-300)
		return members
	case op.FormArray:
		list, _ := was.([]any)
		if len(list) == 0 {
			if s.Elem.Form != op.FormString {
				return was
			}
			list = []any{""}
		}
		count := 500
		if field.Max > 0 {
			count = int(field.Max)
		}
		all := make([]any, count)
		for i := range all {
			all[i] = f.value(&op.Field{Shape: s.Elem, Enum: field.Enum, Prefixes: field.Prefixes}, s.Elem, list[i%len(list)], budget/count-10)
		}
		return all
	case op.FormObject:
		object, _ := was.(map[string]any)
		return f.object(s, object, budget, nil)
	}
	return was
}

// object enlarges the chosen members of an object, or all of them.
func (f filling) object(s *op.Shape, was map[string]any, budget int, chosen *op.Field) map[string]any {
	in := maps.Clone(was)
	if in == nil {
		in = map[string]any{}
	}
	for _, field := range s.Fields {
		if field.Prepared || chosen != nil && field != chosen {
			continue
		}
		share := budget
		if chosen == nil {
			share /= len(s.Fields)
		}
		if v := f.value(field, field.Shape, in[field.Name], share); v != nil {
			in[field.Name] = v
		}
	}
	return in
}

// budget is the maximum size of an input.
const budget = 1<<20 - 4<<10

// The largest inputs of all commands, alone and in batches, with and without an idempotency
// key, stop no replica, and all replicas reach the same state. The small size has a sample of the commands.
func TestLargestInputsStopNoReplica(t *testing.T) {
	size.Long(t)
	t.Parallel()
	seed, all := scenarios(t)
	r := rand.New(rand.NewPCG(5, 8))
	accepted, commands := 0, 0
	for n, name := range slices.Sorted(maps.Keys(all)) {
		o, ok := catalog.Lookup(name)
		if !ok || o.Kind != op.KindCommand || n%size.Of(8, 1) != 0 {
			continue
		}
		sc := all[name]
		p := play(t, testkit.New(t), seed, sc)
		commands++
		if awkward(t, p, o, sc.call, r) {
			accepted++
		}
		p.Close() // the waiting denials and failures are replayed too
		second, third := machine(t, memdb.New()), machine(t, memdb.New())
		for i, data := range p.Entries {
			if i%3 == 0 {
				third = machine(t, third.engine)
			}
			apply(t, second, i, data)
			apply(t, third, i, data)
		}
		one := p.Replica.Position().Digest
		if second.Head().Digest != one || third.Head().Digest != one {
			t.Errorf("%s: the replicas come to different states", name)
		}
	}
	if accepted < commands/2 {
		t.Errorf("only %d of %d commands took a large input: the inputs are no test", accepted, commands)
	}
}

// awkward calls an operation with large inputs and reports whether one was accepted.
func awkward(t *testing.T, p *scenarioStore, o *op.Operation, call step, r *rand.Rand) (accepted bool) {
	t.Helper()
	var base map[string]any
	d := json.NewDecoder(strings.NewReader(p.expand(call.input)))
	d.UseNumber()
	if err := d.Decode(&base); err != nil {
		t.Fatalf("%s: %v", o.Name, err)
	}
	runner := p.runner(call.as)
	for i, field := range append([]*op.Field{nil}, o.Input.Fields...) { // nil stands for all at once
		f := fillings[(i+r.IntN(len(fillings)))%len(fillings)]
		counts := []int{1}
		if field == nil && !o.Alone {
			counts = []int{1, 2, 100}
		}
		for _, copies := range counts {
			key := strings.Repeat("k", 32*r.IntN(2))
			if copies != 2 {
				key = fmt.Sprintf("%032d", i)
			}
			raw, err := json.Marshal(f.object(o.Input, base, budget/copies-100, field))
			if err != nil {
				t.Fatal(err)
			}
			x := &op.Call{Op: o.Name, Input: raw, IdempotencyKey: key}
			if copies > 1 {
				x = &op.Call{IdempotencyKey: key, Items: slices.Repeat([]op.Item{{Op: o.Name, Input: raw}}, copies)}
			}
			reply, err := runner.Run(t.Context(), x)
			if t.Failed() || fault.Is(err, fault.Internal) {
				t.Fatalf("%s, %d times %d bytes of %s, key %q: %v", o.Name, copies, len(raw), f.name, key, err)
			}
			if err != nil {
				continue
			}
			accepted = true
			if again, err := runner.Run(t.Context(), x); err == nil && again.Replayed && !bytes.Equal(reply.Output, again.Output) {
				t.Errorf("%s: the repeat gave %d bytes, the first call %d", o.Name, len(again.Output), len(reply.Output))
			}
		}
	}
	return accepted
}
