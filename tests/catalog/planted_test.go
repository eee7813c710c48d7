package catalog_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// plantings returns a value of the shape for each place in it that takes a text, with the text in that place.
func plantings(s *op.Shape, value any, text string, depth int) (all []any) {
	switch {
	case depth == 0:
	case s.Form == op.FormString && s.Format == "":
		return []any{text}
	case s.Form == op.FormJSON || s.Form == op.FormAny || s.Form == op.FormMap:
		return []any{map[string]any{"note": text}}
	case s.Form == op.FormArray:
		var first any
		if list, _ := value.([]any); len(list) > 0 {
			first = list[0]
		}
		for _, v := range plantings(s.Elem, first, text, depth-1) {
			all = append(all, []any{v})
		}
	case s.Form == op.FormObject:
		members, _ := value.(map[string]any)
		for _, f := range s.Fields {
			if f.Prepared || f.Enum != nil {
				continue
			}
			for _, v := range plantings(f.Shape, members[f.Name], text, depth-1) {
				changed := map[string]any{}
				maps.Copy(changed, members)
				changed[f.Name] = v
				all = append(all, changed)
			}
		}
	}
	return all
}

// Each operation is called with a private key, a token and unusual names in each of its texts. It may reject them.
func TestWrittenTextIsNeverAViolation(t *testing.T) {
	size.Long(t)
	t.Parallel()
	eachOf(t, size.Sample(5, catalog.Operations()), func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		places := len(plantings(o.Input, nil, "", 4))
		if o.Internal || places == 0 {
			return
		}
		t.Parallel()
		p := play(t, testkit.New(t), seed, sc)
		for _, text := range []string{"-----BEGIN PRIVATE KEY-----", "weir_01890a5d0c1e7000a000000000000002_" + strings.Repeat("x", 43), "Größe", "a|b@c+d:e"} {
			for i := range places {
				if p.plant(o, sc.call, text, i) && o.Kind == op.KindCommand { // most commands succeed only once
					p.comply()
					p.Verify()
					p = play(t, testkit.New(t), seed, sc)
				}
			}
		}
		if err := p.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		p.comply()
		p.Verify()
	})
}

// plant makes a call with the text in one place of its input, and reports whether it succeeded.
func (p *scenarioStore) plant(o *op.Operation, call step, text string, place int) bool {
	var input any
	if err := json.Unmarshal([]byte(p.expand(call.input)), &input); err != nil {
		p.t.Fatal(err)
	}
	raw, err := json.Marshal(plantings(o.Input, input, text, 4)[place])
	if err != nil {
		p.t.Fatal(err)
	}
	planted := &op.Call{Op: o.Name, Input: raw}
	if o.Kind == op.KindCommand {
		planted.IdempotencyKey = fmt.Sprintf("01890a5d-0c1e-4000-a000-%012d", 1000*len(text)+place) // the result is stored, too
	}
	_, err = p.runner(call.as).Run(p.t.Context(), planted)
	p.t.Logf("%s: %v", raw, err)
	return err == nil
}
