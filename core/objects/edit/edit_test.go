package edit_test

import (
	"bytes"
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/edit"
)

// parse parses a call with the members set, add, insert and remove.
func parse(call string) (*edit.Edit, *fault.Fault) {
	v, f := canon.Parse([]byte(call))
	if f != nil {
		return nil, f
	}
	part := func(name string) []byte {
		if member, ok := v.Get(name); ok && member.Kind == canon.Object {
			return member.Append(nil)
		}
		return nil
	}
	return edit.Parse(edit.Parts{Set: part("set"), Add: part("add"), Insert: part("insert"), Remove: part("remove")})
}

// outcome returns the data after a call, or the pointer of its fault.
func outcome(data, call string) string {
	e, f := parse(call)
	var changed []byte
	if f == nil {
		changed, f = e.Apply([]byte(data))
	}
	if f != nil {
		return f.Items[0].Pointer
	}
	return string(changed)
}

func TestApply(t *testing.T) {
	nines := strings.Repeat("9", 64)
	for _, row := range []struct{ data, call, want string }{
		{`{"n":5}`, `{"add":{"data.n":-2}}`, `{"n":3}`},
		{`{"n":0.1}`, `{"add":{"data.n":0.2}}`, `{"n":0.3}`},
		{`{"n":19.99}`, `{"add":{"data.n":0.01}}`, `{"n":20.00}`},
		{`{"n":0.5}`, `{"add":{"data.n":-0.55}}`, `{"n":-0.05}`},
		{`{"n":-1}`, `{"add":{"data.n":1}}`, `{"n":0}`},
		{`{"n":1152921504606846977}`, `{"add":{"data.n":1E+2}}`, `{"n":1152921504606847077}`},
		{`{"n":1e-3}`, `{"add":{"data.n":-0}}`, `{"n":0.001}`},
		{`{"n":1.000}`, `{"add":{"data.n":1e63}}`, `{"n":1` + strings.Repeat("0", 62) + `1}`},
		{`{}`, `{"add":{"data.a.b":1,"data.a.c":2.5,"data.ü":1}}`, `{"a":{"b":1,"c":2.5},"ü":1}`},
		{`{}`, "{\"add\":{\"data.`a.b`.```c`\":1}}", "{\"a.b\":{\"`c\":1}}"},
		{`{"n":` + nines + `}`, `{"add":{"data.n":1}}`, "/add/data.n"},
		{`{"n":1e40}`, `{"add":{"data.n":1e-40}}`, "/add/data.n"},
		{`{"n":1e999999999}`, `{"add":{"data.n":1}}`, "/add/data.n"},
		{`{}`, `{"add":{"data.n":1e999999999}}`, "/add/data.n"},
		{`{}`, `{"add":{"data.n":1e-99999999999999999999}}`, "/add/data.n"},
		{`{}`, `{"add":{"data.n":"1"}}`, "/add/data.n"},
		{`{"n":"1"}`, `{"add":{"data.n":1}}`, "/add/data.n"},
		{`{"n":null}`, `{"add":{"data.n":1}}`, "/add/data.n"},
		{`{"a":[{"n":1}]}`, `{"add":{"data.a.n":1}}`, "/add/data.a.n"},

		{`{"l":["a","a"]}`, `{"insert":{"data.l":["b","a","b",null]}}`, `{"l":["a","a","b",null]}`},
		{`{"l":[1,{"n":[20]}]}`, `{"insert":{"data.l":[1.0,"1",{"n":[2e1]},{"n":20}]}}`, `{"l":[1,{"n":[20]},"1",{"n":20}]}`},
		{`{}`, `{"insert":{"data.l":[]}}`, `{"l":[]}`},
		{`{"l":[0,"a",-0.0,10,1e999999999999]}`, `{"remove":{"data.l":[0,1,1e999999999999]}}`, `{"l":["a",10]}`},
		{`{"l":["a"]}`, `{"remove":{"data.l":["a"],"data.x.y":["a"]}}`, `{"l":[]}`},
		{`{"l":{}}`, `{"insert":{"data.l":[1]}}`, "/insert/data.l"},
		{`{"l":1}`, `{"remove":{"data.l":[1]}}`, "/remove/data.l"},
		{`{}`, `{"insert":{"data.l":"a"}}`, "/insert/data.l"},

		{`{"a":{"n":1,"x":1},"z":null}`, `{"set":{"a":{"x":null,"y":2}},"add":{"data.a.n":1}}`, `{"a":{"n":2,"y":2},"z":null}`},
		{`{}`, `{"set":{"n":1},"add":{"data.n":1}}`, "/add/data.n"},
		{`{}`, `{"set":{"a":null},"add":{"data.a.n":1}}`, "/add/data.a.n"},
		{`{}`, `{"set":{"a":{"b":1}},"insert":{"data.a":[1]}}`, "/insert/data.a"},
		{`{}`, `{"insert":{"data.l":[1]},"remove":{"data.l":[2]}}`, "/remove/data.l"},
		{`{}`, `{"add":{"data.a":1,"data.a.b":1,"data.a0":1}}`, "/add/data.a.b"},
		{`{}`, "{\"add\":{\"data.`a`\":1,\"data.a\":1}}", "/add/data.a"},

		{`{}`, `{"add":{"stock":1}}`, "/add/stock"},
		{`{}`, `{"add":{"data":1}}`, "/add/data"},
		{`{}`, `{"add":{"data.a.":1}}`, "/add/data.a."},
		{`{}`, `{"add":{"data.a[0]":1}}`, "/add/data.a[0]"},
		{`{}`, "{\"add\":{\"data.`a\":1}}", "/add/data.`a"},
		{`{}`, `{"add":{"data.a.b.c.d.e.f.g.h":1}}`, "/add/data.a.b.c.d.e.f.g.h"},
	} {
		if got := outcome(row.data, row.call); got != row.want {
			t.Errorf("%s on %s: got %s, want %s", row.call, row.data, got, row.want)
		}
	}
}

func TestNamedHasThePathsOfAllParts(t *testing.T) {
	e, f := parse(`{"set":{"a":{"x":null}},"add":{"data.a.n":0},"insert":{"data.l":[]},"remove":{"data.m":[1]}}`)
	if f != nil {
		t.Fatal(f)
	}
	if named, f := e.Named(); f != nil || string(named) != `{"a":{"n":0,"x":null},"l":[],"m":[1]}` {
		t.Errorf("got %s, %v", named, f)
	}
}

func TestSumsAreExact(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	number := func() string {
		return fmt.Sprintf("%d.%de%d", r.Int64N(2e9)-1e9, r.IntN(1000), r.IntN(41)-20)
	}
	exact := func(text string) *big.Rat {
		n, ok := new(big.Rat).SetString(text)
		if !ok {
			t.Fatalf("%s is not a number", text)
		}
		return n
	}
	for range 2000 {
		a, b := number(), number()
		got := string(canon.Peek([]byte(outcome(`{"n":`+a+`}`, `{"add":{"data.n":`+b+`}}`)), "n"))
		if want := new(big.Rat).Add(exact(a), exact(b)); exact(got).Cmp(want) != 0 {
			t.Fatalf("%s + %s is %s", a, b, got)
		}
	}
}

// Every input gives canonical data or a fault.
func FuzzApply(f *testing.F) {
	f.Add(`{"a":{"n":1.5},"l":[1,"x"]}`, `{"set":{"s":1},"add":{"data.a.n":1e2},"remove":{"data.l":[1.0]}}`)
	f.Add(`{}`, "{\"insert\":{\"data.`a``b`.c\":[{\"x\":[]}]}}")
	f.Fuzz(func(t *testing.T, data, call string) {
		stored, bad := canon.Parse([]byte(data))
		e, invalid := parse(call)
		if bad != nil || invalid != nil || stored.Kind != canon.Object {
			return
		}
		changed, refused := e.Apply(stored.Append(nil))
		if refused != nil {
			return
		}
		again, bad := canon.Parse(changed)
		if bad != nil && bad.Code != fault.LimitExceeded || bad == nil && !bytes.Equal(again.Append(nil), changed) {
			t.Errorf("%s is not canonical: %v", changed, bad)
		}
	})
}
