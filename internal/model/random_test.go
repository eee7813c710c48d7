package model_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

type object = map[string]any

var (
	randomTypes  = []string{"note", "order"}
	randomFields = []string{"a", "b", "c"}
)

// generator makes valid models. All have the same scopes, templates and settings, since an apply removes none of these.
type generator struct{ *rand.Rand }

func pick[T any](g generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g generator) path() string { return "data." + pick(g, randomFields...) }

// some returns an object with a value for some of the names.
func (g generator) some(value func(name string) any, names ...string) object {
	o := object{}
	for _, name := range names {
		if g.IntN(3) > 0 {
			o[name] = value(name)
		}
	}

	return o
}

func (g generator) model() string {
	types := g.some(func(string) any { return g.typ() }, randomTypes...)
	types["other"] = object{}

	text, _ := json.Marshal(object{ // it has only texts, numbers and Booleans
		"app": "x", "types": types,
		"scopes": object{
			"staff": object{
				"name": pick(g, "Staff", "Team"), "metadata": g.some(func(string) any { return g.IntN(2) }, "m", "n"),
			},
			"open": object{"public": pick[any](g, nil, "users", "anyone", object{"read": "users", "share": "users"})},
		},
		"rules": g.some(func(string) any {
			types := pick(g, []string{"other"}, []string{"other", "weir.file"}, []string{"weir.file"})

			return object{"action": "purge", "types": types}
		}, "top"),
		"roles": g.some(func(string) any {
			return object{"permissions": pick(g, []string{}, []string{"user.read"}, []string{"org.read", "audit.read"})}
		}, "desk", "support2"),
		"mail_templates": object{"verify": object{"subject": pick(g, "A", "B"), "text": "{{token}}\n"}},
		"cluster":        object{"require_contracts": g.IntN(2) == 0, "max_tuple_depth": pick(g, 4, 8)},
	})

	return string(text)
}

func (g generator) typ() object {
	properties := `{"link":{},"c":{},"a":{},"b":{},"d":{},"e":{}}`
	if g.IntN(2) == 0 {
		properties = `{"a":{"type":"string"},"b":{},"c":{},"d":{},"e":{},"link":{}}`
	}

	references := []object{}
	if g.IntN(2) == 0 {
		references = append(references, object{
			"path": "data.link", "type": "other", "on_delete": pick(g, "keep", "restrict", "cascade"),
		})
	}

	return object{
		"schema": json.RawMessage(`{"properties":` + properties + `}`), "mode": pick(g, "enforce", "warn"),
		"label": pick(g, []string{}, []string{g.path()}), "references": references,
		"renamed": pick(g, object{}, object{}, object{"data.c": "data.d"}, object{"data.d": "data.c"},
			object{"data.c": "data.e"}, object{"data.e": "data.c"}, object{"data.d": "data.e"}),
		"rules": g.some(func(string) any { return g.rule() }, "r1", "r2", "r3"),
		"unique": g.some(func(string) any {
			return object{"paths": []string{g.path()}, "per": pick(g, "creator", "cluster")}
		}, "u1", "u2", "u3"),
	}
}

func (g generator) rule() object {
	rule := pick(g,
		object{"redactions": object{g.path(): object{}}},
		object{"redactions": object{g.path(): object{"strategy": "omit"}, "data.d": object{}}},
		object{"action": "update", "paths": []string{g.path()}, "unless_member_of": pick(g, "staff", "open")},
		object{"quota": object{"max_count": pick(g, 1000, 2000)}},
	)
	rule["description"] = pick(g, "", "", "text")

	return rule
}

// observer finds the guards that are in force, by calls that they affect.
type observer struct {
	*world
	reader  *weirtest.Actor
	objects map[string]urn.ID
}

func newObserver(w *world) *observer {
	o := &observer{world: w, reader: w.Principal("reader"), objects: map[string]urn.ID{}}
	scope := w.Root.Scope("shared", o.reader)
	for _, typ := range randomTypes {
		o.objects[typ] = w.Root.Object(typ, `{"a":"1","b":"2","c":"3"}`)
		w.Root.Share(o.objects[typ], scope, "read")
	}

	return o
}

// guards returns the fields that are hidden from the reader, and the paths that are unique.
func (o *observer) guards() map[string]bool {
	found := map[string]bool{}
	for typ, id := range o.objects {
		data := call(o.t, o.reader, "object.get", `{"id":%q}`, id)["data"].(object)
		for i, field := range randomFields {
			found["hidden "+typ+" "+field] = data[field] != strconv.Itoa(i+1)
		}

		for _, c := range testkit.Call(o.t, o.Root, callOf(o.t, "unique.list"), `{"type":%q}`, typ)["items"].([]any) {
			found[fmt.Sprint("unique ", typ, c.(object)["paths"])] = true
		}
	}

	maps.DeleteFunc(found, func(_ string, inForce bool) bool { return !inForce })

	return found
}

func TestRandomModelsWithInterruptions(t *testing.T) {
	t.Parallel()

	for seed := range size.Of(3, 60) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()

			g := generator{rand.New(rand.NewPCG(uint64(seed), 0))}
			o := newObserver(newWorld(t))

			var last string
			for range 5 {
				last = g.model()
				o.applyWithInterruptions(g, last, model.Options{Prune: g.IntN(2) == 0})
			}

			o.apply(last, prune)
			o.expectChanges(last, prune)

			direct := newWorld(t)
			direct.apply(last, plain)
			got, _ := o.pull("")
			if want, _ := direct.pull(""); got != want {
				t.Errorf("after several models, pull returned\n%s\nwant, as after a direct apply,\n%s", got, want)
			}

			direct.expectChanges(got, prune)
		})
	}
}

// applyWithInterruptions loses the replies of random commands. It repeats the apply, or sometimes gives up. A guard
// that is in force before and after an apply must be so after each of its commands.
func (o *observer) applyWithInterruptions(g generator, text string, options model.Options) {
	before := o.guards()
	var between []map[string]bool
	runner := watched{o.admin, func(*op.Call) error {
		between = append(between, o.guards())
		if g.IntN(8) == 0 {
			return errInterrupted
		}

		return nil
	}}

	widens := func(c *model.Change) bool { return c.WidensAccess && c.IsApplied() }
	announced := slices.ContainsFunc(o.diff(text, options).Changes, widens)

	for {
		err := o.diff(text, options).Apply(o.t.Context(), model.Run{Runner: runner})
		if err == nil {
			break
		}

		if !errors.Is(err, errInterrupted) {
			o.t.Fatalf("apply: %v\n%s", err, text)
		}

		if g.IntN(6) == 0 {
			return
		}
	}

	after := o.guards()
	for guard := range before {
		if !after[guard] && !announced {
			o.t.Errorf("the guard %q has ended, but the diff has marked no change\n%s", guard, text)
		}

		if i := slices.IndexFunc(between, func(at map[string]bool) bool { return !at[guard] }); after[guard] && i >= 0 {
			o.t.Errorf("the guard %q was not in force after the command %d of\n%s", guard, i, text)
		}
	}

	if again := o.diff(text, options); again.Writes() {
		o.t.Errorf("a second apply would make the change %+v\n%s", again.Changes[0], text)
	}
}
