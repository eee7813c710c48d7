//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/weir-store/weir/core/canon"
)

// texts are values for parameters. Each parameter accepts only a few of them.
var texts = []string{
	"", "-1", "1.5", "99999999999999999999", "true", "{}", "a b", "é\u202e", "\U0001f600", "weir::", "obj_", strings.Repeat("x", 3000), "a\x00b", "a\xffb",
}

// things are values for members of a body.
var things = []any{
	nil, true, -1, 1.5, 1e30, "", "x", "\u0000", "é\u202e", strings.Repeat("y", 3000),
	[]any{},
	[]any{nil},
	[]any{object{}},
	object{},
	object{"colour": "red"},
	object{"$result": []any{0, "id"}},
}

// garbled are bodies that all routes reject.
var garbled = []string{
	"{", "null", "[]", "1", `"x"`, `{"":1}`, "\xff", "{\"\xc3\":1}", `{"a":1,"a":2}`, `{"a":{"$result":[0,"id"]}}`, `{"operations":[{}]}`,
	strings.Repeat("[", 100_000), strings.Repeat(`{"a":`, 100) + "1" + strings.Repeat("}", 100), strings.Repeat(" ", 1<<20+1),
}

// some returns a few of the values, different ones for each place. Testing all of them
// everywhere would take minutes.
func some[T any](values []T, place string) []T {
	const few = 4
	if len(values) <= few {
		return values
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(place)) // never fails: see hash.Hash
	from := int(h.Sum32() % uint32(len(values)))
	return slices.Concat(values[from:], values[:from])[:few]
}

// takes reports whether a text matches the schema of a parameter.
func takes(s *openapi3.Schema, text string) bool {
	if !utf8.ValidString(text) {
		return false
	}
	var value any = text
	if !s.Type.Includes("string") && json.Unmarshal([]byte(text), &value) != nil {
		return false
	}
	return s.VisitJSON(value) == nil
}

// spoil visits copies of a value with one violation of its schema each, and its position.
func spoil(s *openapi3.Schema, value any, at string, visit func(at string, spoilt any)) {
	part := func(s *openapi3.Schema, value any, at string, optional bool, visit func(at string, spoilt any)) {
		wrong := slices.DeleteFunc(slices.Clone(things), func(thing any) bool {
			return s.VisitJSON(thing) == nil || thing == nil && (optional || s.Type == nil) // null is as good as nothing, and is a JSON value
		})
		for _, thing := range some(wrong, at) {
			visit(at, thing)
		}
		spoil(s, value, at, visit)
	}
	if value == nil && s.Type.Is("object") && len(s.Properties) > 0 {
		value = object{} // the example does without
	}
	switch value := value.(type) {
	case object:
		with := func(name string, thing any) object {
			spoilt := maps.Clone(value)
			spoilt[name] = thing
			return spoilt
		}
		for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
			optional := !slices.Contains(s.Required, name)
			part(s.Properties[name].Value, value[name], at+"/"+name, optional, func(at string, thing any) { visit(at, with(name, thing)) })
		}
		for _, name := range s.Required {
			spoilt := maps.Clone(value)
			delete(spoilt, name)
			visit(at+"/"+name, spoilt)
		}
		if only := s.AdditionalProperties.Has; only != nil && !*only {
			visit(at+"/colour", with("colour", "red"))
		}
	case []any:
		if len(value) > 0 && s.Items != nil {
			part(s.Items.Value, value[0], at+"/0", false, func(at string, thing any) { visit(at, append([]any{thing}, value[1:]...)) })
		}
	}
}

// refuses checks that a call is rejected and that the problem contains the position of the
// error.
func refuses(t *testing.T, a answer, place string) {
	t.Helper()
	if a.status < 400 || a.status == 401 || a.status == 403 || a.status == 404 || a.status == 409 || a.status > 431 {
		t.Errorf("%v; want it refused as malformed, at %s", a, place)
		return
	}
	if !slices.ContainsFunc(append(a.places(t), ""), func(at string) bool { return strings.HasPrefix(at, place) }) {
		t.Errorf("%v\npoints at %q, and the mistake is at %s", a, a.places(t), place)
	}
}

// TestMalformedInput sends invalid values for each parameter and member of each route, as an
// administrator. All of them are rejected and leave nothing in the log.
func TestMalformedInput(t *testing.T) {
	shareCluster(t)
	chief, eve := newcomer(t, "chief"), newcomer(t, "eve")
	root().must(t, "POST", "/v1/principals/"+chief.id+"/permissions", object{"permission": "cluster.admin"})
	places := 0
	for _, r := range routes(t) {
		t.Run(r.method+" "+r.path, func(t *testing.T) {
			p := prober{r, chief, eve, map[string]bool{}}
			p.parameters(t)
			// Documents, probes, inbound webhooks and the callbacks of identity providers ignore
			// unknown parameters.
			if p.strict() {
				p.strays(t)
				p.bodies(t)
				p.complete(t)
			}
			places += len(p.spoilt)
		})
	}
	t.Logf("%d parameters and members were malformed, each in some ways", places)
	for _, e := range root().ask(t, "GET", "/v1/audit/entries?limit=200&actor_id="+chief.id, nil).items(t) {
		t.Errorf("a malformed call left %v", e)
	}
}

// prober calls a route with invalid input.
type prober struct {
	route
	// chief has all permissions, eve none.
	chief, eve person
	// spoilt contains the positions that were tested.
	spoilt map[string]bool
}

func (p prober) strict() bool {
	name := p.Extensions["x-operation"]
	return name != nil && name != "inbox.receive" && name != "witness.add_checkpoint" || p.path == "/v1/batch"
}

func (p prober) ask(t *testing.T, who person, path string, body any, more ...string) answer {
	t.Helper()
	return who.ask(t, p.method, path, body, append(header{"Content-Type", p.media}, more...)...)
}

func (p prober) refuse(t *testing.T, a answer, at string) {
	t.Helper()
	p.spoilt[at] = true
	if at == ":Last-Event-ID" {
		at = "?cursor" // which the header sets
	}
	refuses(t, a, at)
}

// parameters sends various texts for each parameter. Valid ones are sent by the caller without
// permissions.
func (p prober) parameters(t *testing.T) {
	path, query, input := p.fill(nil), p.query(), p.input()
	for _, o := range p.Parameters {
		name := o.Value.Name
		taken := func(text string) bool { return !p.strict() || takes(o.Value.Schema.Value, text) }
		right, wrong := slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return !taken(text) }), slices.DeleteFunc(slices.Clone(texts), taken)
		place := p.method + p.path + name
		for _, text := range slices.Concat(some(right, place), some(wrong, place)) {
			who := p.chief
			if taken(text) {
				who = p.eve
			}
			var a answer
			place := "?" + name
			switch o.Value.In {
			case "path":
				if text == "" {
					continue // another path
				}
				a = p.ask(t, who, p.fill(map[string]string{name: url.PathEscape(text)})+query, input)
			case "query":
				a = p.ask(t, who, path+p.query(name, text), input)
			case "header":
				if text == "" || strings.Contains(text, "\x00") {
					continue // as if it were not there, and what no client sends
				}
				place = ":" + name
				a = p.ask(t, who, path+query, input, name, text)
			}
			switch {
			case taken(text):
			case name == "link" && a.status == 401: // it is a credential
				p.spoilt[place] = true
			case o.Value.In == "path" && o.Value.Extensions["x-member"] != nil: // the body has a member of this name
				p.spoilt[place] = true
				refuses(t, a, fmt.Sprint("?", o.Value.Extensions["x-member"]))
			default:
				p.refuse(t, a, place)
			}
		}
	}
}

// strays sends unknown parameters and members.
func (p prober) strays(t *testing.T) {
	path := p.fill(nil)
	refuses(t, p.ask(t, p.chief, path+"?colour=red", p.input()), "?colour")
	refuses(t, p.ask(t, p.chief, path+"?%ff=%zz", p.input()), "")
	if p.Extensions["x-kind"] != "command" {
		return
	}
	operation := object{"op": p.Extensions["x-operation"], "input": p.whole(object{"colour": "red"})}
	a := p.chief.ask(t, "POST", "/v1/batch", object{"operations": []any{operation}})
	refuses(t, a, "")
	if num(a.decode(t)["index"]) != 0 && !slices.Contains(a.places(t), "/operations/0/input/colour") {
		t.Errorf("%v does not say which operation of the batch it is about", a)
	}
}

// bodies sends bodies that are not JSON or violate the schema.
func (p prober) bodies(t *testing.T) {
	if p.schema == nil || p.schema.Type.Is("string") { // a file can have any bytes
		return
	}
	path := p.fill(nil) + p.query()
	for _, body := range append(p.torn(t), garbled...) {
		if v, f := canon.Parse([]byte(body)); f == nil && v.Kind == canon.Object && p.Extensions["x-operation"] == "object.patch" {
			continue // every object is a merge patch
		}
		refuses(t, p.ask(t, p.chief, path, body), "")
	}
	items, separate := map[any]string{"object.import": "/items", "usage.record": "/events"}[p.Extensions["x-operation"]]
	if items == "/events" { // only an existing organization has results
		org, _ := user(t, "owner").found(t)
		path = p.fill(map[string]string{"id": org})
	}
	spoil(p.schema, p.body, "", func(at string, body any) {
		a := p.ask(t, p.chief, path, body)
		if separate && a.status == 200 && strings.HasPrefix(at, items) {
			if item := a.items(t)[0]; item["status"] != "failed" { // its items fail one by one
				t.Errorf("%v; want the item refused, at %s", a, at)
			}
			return
		}
		p.refuse(t, a, at)
	})
}

// complete checks that all parameters and members were tested.
func (p prober) complete(t *testing.T) {
	all := map[string]bool{}
	for _, o := range p.Parameters {
		all[map[bool]string{true: ":", false: "?"}[o.Value.In == "header"]+o.Value.Name] = true
	}
	if p.schema != nil {
		for name, member := range p.schema.Properties {
			if member.Value.Type != nil { // otherwise any JSON value is valid
				all["/"+name] = true
			}
		}
	}
	for place := range all {
		if !p.spoilt[place] {
			t.Errorf("%s was never malformed", place)
		}
	}
}

// torn returns variants of the example body that are not a single JSON value.
func (r route) torn(t *testing.T) (all []string) {
	t.Helper()
	raw, err := json.Marshal(r.body)
	if err != nil {
		t.Fatal(err)
	}
	whole := string(raw)
	if r.media == "application/json" && len(r.body) > 0 {
		name := slices.Sorted(maps.Keys(r.body))[0]
		again, err := json.Marshal(object{name: r.body[name]})
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, whole[:len(whole)-1], whole+"{}", whole[:len(whole)-1]+","+string(again[1:]))
		if before, rest, ok := strings.Cut(whole, `":"`); ok {
			all = append(all, before+"\":\"\xff"+rest, before+"\":\"\x00"+rest, before+`":"\ud800`+rest)
		}
	}
	return all
}

// places returns the positions of all errors in a problem.
func (a answer) places(t *testing.T) (all []string) {
	t.Helper()
	list, _ := a.decode(t)["errors"].([]any)
	for _, item := range list {
		for name, prefix := range map[string]string{"pointer": "", "parameter": "?", "header": ":"} {
			if s, ok := item.(object)[name]; ok {
				all = append(all, prefix+fmt.Sprint(s))
			}
		}
	}
	return all
}

// whole returns the complete example input of the operation, with additional members.
func (r route) whole(more object) object {
	all := maps.Clone(more)
	maps.Copy(all, r.body)
	for _, p := range r.Parameters {
		if p.Value.In != "header" && p.Value.Example != nil {
			all[p.Value.Name] = p.Value.Example
		}
	}
	return all
}
