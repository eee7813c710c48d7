package redaction

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
)

func document(t *testing.T, text string) canon.Value {
	t.Helper()
	v, f := canon.Parse([]byte(text))
	if f != nil {
		t.Fatal(f)
	}
	return v
}

func TestChanged(t *testing.T) {
	for _, c := range []struct {
		path, before, after string
		want                bool
	}{
		{"a", `{"a":1,"b":1}`, `{"a":1,"b":2}`, false},
		{"a", `{}`, `{"a":null}`, true},
		{"a", `{"a":"1"}`, `{"a":1}`, true},
		{"a", `{"a":true}`, `{"a":false}`, true},
		{"a", `{"a":{"b":[1.0]}}`, `{"a":{"b":[1]}}`, false},
		{"a", `{"a":9007199254740993}`, `{"a":9007199254740992}`, true},
		{"a", `{"a":1e99999999999}`, `{"a":1e99999999998}`, true},
		{"a", `{}`, `{"a":[]}`, true},
		{"a[*]", `{}`, `{"a":[]}`, false},
		{"a[*]", `{"a":[1]}`, `{"a":[]}`, true},
		{"a.b", `{"a":{"b":1}}`, `{"a":2}`, true},
		{"a.b", `{"a":{"c":1}}`, `{"a":2}`, false},
		{"a.b", `{}`, `{"a":[[{"b":1}]]}`, true},
		{"a.b", `{}`, `{"a.b":1}`, false},
		{"a[*].b", `{}`, `{"a":{"b":1}}`, true},
		{"a[*].b", `{"a":[{"b":1}]}`, `{"a":[{"b":1,"c":1},{}]}`, false},
		{"a[*].b", `{"a":[{"b":1},{}]}`, `{"a":[{},{"b":1}]}`, true},
	} {
		before := document(t, c.before)
		after := document(t, c.after)
		paths := []datapath.Path{datapath.Of("other"), datapath.Readings(c.path)[0]}

		for _, got := range [][]bool{Changed(paths, before, after), Changed(paths, after, before)} {
			if got[0] || got[1] != c.want {
				t.Errorf("%s between %s and %s: %v", c.path, c.before, c.after, got)
			}
		}
	}
}

func TestNamed(t *testing.T) {
	for _, c := range []struct {
		path, patch string
		want        bool
	}{
		{"a.b", `{"a":{"c":1}}`, false},
		{"a.b", `{"a":{"b":null}}`, true},
		{"a.b", `{"a":{"b":{"c":1}}}`, true},
		{"a.b", `{"a":null}`, true},
		{"a[*].b", `{"a":{}}`, true},
		{"a[*].b", `{"b":1}`, false},
	} {
		if got := Named(datapath.Readings(c.path)[0], document(t, c.patch)); got != c.want {
			t.Errorf("%s in %s: %t", c.path, c.patch, got)
		}
	}
}

func TestNumbersAreEqualLikeFractions(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(of ...string) string { return of[random.IntN(len(of))] }
	number := func() (string, *big.Rat) {
		text := fmt.Sprint(pick("", "-"), pick("0", "1", "10", "100", "101"), pick("", ".0", ".1", ".01", ".10"), pick("", "e0", "E1", "e+2", "e-1", "e-02"))
		value, _ := new(big.Rat).SetString(text)
		return text, value
	}
	for range 20000 {
		a, first := number()
		b, second := number()
		number := canon.Value{Kind: canon.Number, Text: a}
		if got := number.Equivalent(canon.Value{Kind: canon.Number, Text: b}); got != (first.Cmp(second) == 0) {
			t.Fatalf("%s and %s are equal: %t", a, b, got)
		}
	}
}
