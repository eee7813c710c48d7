package rewrite

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/itchyny/gojq"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

const (
	objectVariable = "$object"
	inputHint      = "the expression gets the data of an object, so write .name for data.name, and $object.id for its ID"
)

// expression is the transform of --jq.
type expression struct {
	code *gojq.Code
	// usesObject reports whether the expression has the variable, and usesData whether a path begins with .data.
	usesObject, usesData bool
}

func compile(text string) (*expression, error) {
	query, err := gojq.Parse(text)
	if syntax, ok := errors.AsType[*gojq.ParseError](err); ok {
		err = fmt.Errorf("%w at byte %d", err, syntax.Offset)
	}
	if err != nil {
		return nil, &failure.UsageError{Key: "--jq", Problem: err.Error(), Fix: "put the expression in single quotes"}
	}

	e := &expression{usesObject: strings.Contains(text, objectVariable)}
	walk(reflect.ValueOf(query), func(node any) {
		if t, ok := node.(*gojq.Term); ok && t.Index != nil && t.Index.Name == "data" {
			e.usesData = true
		}
	})

	options := append(keepDigits(query), gojq.WithVariables([]string{objectVariable}), gojq.WithEnvironLoader(os.Environ))
	if e.code, err = gojq.Compile(query, options...); err != nil {
		return nil, &failure.UsageError{Key: "--jq", Problem: err.Error(), Fix: inputHint}
	}

	return e, nil
}

// walk calls visit with the pointer to each node of a syntax tree, children first.
func walk(v reflect.Value, visit func(node any)) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			walk(v.Elem(), visit)
			visit(v.Interface())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			walk(v.Field(i), visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			walk(v.Index(i), visit)
		}
	}
}

// check refuses an expression for the whole object, which would add a field named data to each one.
func (e *expression) check(first []objects.Object) error {
	hasData := func(o objects.Object) bool { return bytes.Contains(o.Data, []byte(`"data":`)) }
	if !e.usesData || slices.ContainsFunc(first, hasData) {
		return nil
	}

	return &failure.UsageError{
		Key: "--jq", Problem: "uses .data, but the first objects have no field of this name",
		Fix: inputHint + `; for a field that is named data, write .["data"]`,
	}
}

func (e *expression) apply(ctx context.Context, page []objects.Object) ([]result, error) {
	results := make([]result, len(page))
	for i, o := range page {
		results[i] = e.evaluate(ctx, o)
	}

	return results, ctx.Err()
}

func (e *expression) evaluate(ctx context.Context, o objects.Object) result {
	data, err := decode(o.Data)

	var rest any
	if err == nil && e.usesObject {
		o.Data = nil
		raw, _ := op.Marshal(o) // it was decoded from JSON
		rest, err = decode(raw)
	}
	if err != nil {
		return result{skip: &reason{causeNoContent, "the content cannot be read: " + err.Error()}}
	}

	var values []any
	for outputs := e.code.RunWithContext(ctx, data, rest); len(values) < 2; {
		v, ok := outputs.Next()
		if !ok {
			break
		}
		if err, failed := v.(error); failed {
			return result{skip: &reason{causeFailed, err.Error()}}
		}
		values = append(values, v)
	}

	switch {
	case len(values) == 0:
		return result{skip: &reason{causeNotOneObject, "there is no result; to leave objects as they are, use --filter, " +
			"or write if CONDITION then CHANGE end"}}
	case len(values) > 1:
		return result{skip: &reason{causeNotOneObject, "there are several results; join changes with | instead of a comma"}}
	case !isFinite(values[0]):
		return result{skip: &reason{causeInvalidResult, "the result has a number that is infinite or undefined"}}
	}

	raw, _ := gojq.Marshal(values[0]) // never fails

	return result{data: raw}
}

// decode returns JSON as a value of gojq, in which numbers keep their text.
func decode(raw []byte) (v any, _ error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	err := d.Decode(&v)

	return v, err
}
