package rewrite

import (
	"encoding/json"
	"math"
	"math/big"
	"reflect"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"

	"github.com/weir-store/weir/core/canon"
)

// gojq keeps the digits of the numbers in its input, but literals, tonumber and arithmetic turn decimals into floats:
// 19.99 * 100 would be stored as 1998.9999999999998. So these are replaced by the functions below.

// exactFunctions use the operators of gojq where the result is not an exact number.
const exactFunctions = `
	def _inexact_number: tonumber;
	def tonumber: _exact_number // _inexact_number;
	def _plus(l; r): r as $r | l as $l | _exact("+"; $l; $r) // $l + $r;
	def _minus(l; r): r as $r | l as $l | _exact("-"; $l; $r) // $l - $r;
	def _times(l; r): r as $r | l as $l | _exact("*"; $l; $r) // $l * $r;
	def _over(l; r): r as $r | l as $l | _exact("/"; $l; $r) // $l / $r;
	def _plus_assign(l; r): r as $r | l |= _plus(.; $r);
	def _minus_assign(l; r): r as $r | l |= _minus(.; $r);
	def _times_assign(l; r): r as $r | l |= _times(.; $r);
	def _over_assign(l; r): r as $r | l |= _over(.; $r);
	def _inexact_add: add;
	def _float_floor: floor; def _float_ceil: ceil; def _float_round: round; def _float_trunc: trunc;
	def add: [.[]] | if all(type == "number") then reduce .[] as $n (null; _plus(.; $n)) else _inexact_add end;
	def add(f): [f] | add;
	def floor: _exact_integer("floor") // _float_floor;
	def ceil: _exact_integer("ceil") // _float_ceil;
	def round: _exact_integer("round") // _float_round;
	def trunc: _exact_integer("trunc") // _float_trunc;
	.`

var exactOperators = map[gojq.Operator]string{
	gojq.OpAdd: "_plus", gojq.OpUpdateAdd: "_plus_assign", gojq.OpSub: "_minus", gojq.OpUpdateSub: "_minus_assign",
	gojq.OpMul: "_times", gojq.OpUpdateMul: "_times_assign", gojq.OpDiv: "_over", gojq.OpUpdateDiv: "_over_assign",
}

// keepDigits changes a query so that it computes with exact decimals, and returns the options that it then needs.
func keepDigits(query *gojq.Query) []gojq.CompilerOption {
	call := func(name string, args ...*gojq.Query) *gojq.Term {
		return &gojq.Term{Type: gojq.TermTypeFunc, Func: &gojq.Func{Name: name, Args: args}}
	}

	walk(reflect.ValueOf(query), func(node any) {
		switch n := node.(type) {
		case *gojq.Query:
			if name := exactOperators[n.Op]; name != "" {
				*n = gojq.Query{FuncDefs: n.FuncDefs, Term: call(name, n.Left, n.Right)}
			}
		case *gojq.Term:
			if n.Type == gojq.TermTypeNumber && strings.ContainsAny(n.Number, ".eE") {
				text := &gojq.Term{Type: gojq.TermTypeString, Str: &gojq.String{Str: n.Number}}
				literal := call("_literal", &gojq.Query{Term: text})
				literal.SuffixList = n.SuffixList
				*n = *literal
			}
		}
	})

	prelude, _ := gojq.Parse(exactFunctions) // a test covers it
	query.FuncDefs = append(prelude.FuncDefs, query.FuncDefs...)

	return []gojq.CompilerOption{
		gojq.WithFunction("_exact_number", 0, 0, func(v any, _ []any) any { return exactNumber(v) }),
		gojq.WithFunction("_exact_integer", 1, 1, func(v any, args []any) any { return rounded(args[0], v) }),
		gojq.WithFunction("_literal", 1, 1, func(_ any, args []any) any { return exactNumber(args[0]) }),
		gojq.WithFunction("_exact", 3, 3, func(_ any, args []any) any { return exact(args[0].(string), args[1], args[2]) }),
	}
}

// exactNumber returns the number in a text with its digits, or nil. It also accepts forms such as .5 and +007.10.
func exactNumber(v any) any {
	text, _ := v.(string)
	if _, err := strconv.ParseFloat(text, 64); err != nil && !json.Valid([]byte(text)) {
		return nil
	}
	if text == "" || strings.Trim(text, "0123456789+-.eE") != "" {
		return nil
	}

	sign := ""
	if text[0] == '-' {
		sign = "-"
	}

	digits := strings.TrimLeft(text, "+-0")
	if digits == "" || strings.ContainsAny(digits[:1], ".eE") {
		digits = "0" + digits
	}
	digits = strings.NewReplacer(".e", "e", ".E", "E").Replace(strings.TrimSuffix(digits, "."))

	if !json.Valid([]byte(digits)) {
		return nil
	}

	return json.Number(sign + digits)
}

// exact returns the result of an operator as a decimal; nil unless both operands and the result are exact numbers.
func exact(operator string, left, right any) any {
	l := rational(left)
	r := rational(right)
	if operator == "+" && left == nil && r != nil { // null, such as an absent field, is the neutral element
		return right
	}

	if operator == "+" && right == nil && l != nil {
		return left
	}

	if l == nil || r == nil {
		return nil
	}

	switch operator {
	case "+":
		l.Add(l, r)
	case "-":
		l.Sub(l, r)
	case "*":
		l.Mul(l, r)
	case "/":
		if r.Sign() == 0 {
			return nil
		}
		l.Quo(l, r)
	}

	decimals, ends := l.FloatPrec()
	if !ends {
		return nil
	}

	return json.Number(l.FloatString(decimals))
}

// rounded returns the result of floor, ceil, round or trunc; nil unless the value is an exact number.
func rounded(function, v any) any {
	n := rational(v)
	if n == nil {
		return nil
	}

	if function == "round" {
		n.Add(n, big.NewRat(int64(n.Sign()), 2))
	}

	whole, rest := new(big.Int).QuoRem(n.Num(), n.Denom(), new(big.Int))
	if (function == "floor" && rest.Sign() < 0) || (function == "ceil" && rest.Sign() > 0) {
		whole.Add(whole, big.NewInt(int64(rest.Sign())))
	}

	return json.Number(whole.String())
}

// rational returns a new copy of a number, or nil for a float and for all other values.
func rational(v any) *big.Rat {
	switch v := v.(type) {
	case int:
		return new(big.Rat).SetInt64(int64(v))
	case *big.Int:
		return new(big.Rat).SetInt(v)
	case json.Number:
		// A number such as 1e999999 would take long, for a result that cannot be stored.
		_, exponent, scientific := strings.Cut(strings.ToLower(string(v)), "e")
		if n, err := strconv.Atoi(exponent); scientific && (err != nil || n > canon.MaxNumber || n < -canon.MaxNumber) {
			return nil
		}
		n, _ := new(big.Rat).SetString(string(v))
		return n
	}

	return nil
}

// isFinite reports whether JSON can express all numbers in a value. gojq would write others in their place.
func isFinite(v any) bool {
	switch v := v.(type) {
	case float64:
		return !math.IsNaN(v) && !math.IsInf(v, 0)
	case []any:
		for _, item := range v {
			if !isFinite(item) {
				return false
			}
		}
	case map[string]any:
		for _, member := range v {
			if !isFinite(member) {
				return false
			}
		}
	}

	return true
}
