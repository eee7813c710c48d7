package op

import (
	"reflect"

	"github.com/weir-store/weir/core/fault"
)

// typedSpec is a *Spec of any types. Its method calls the functions that are too frequent for reflection.
type typedSpec interface {
	// check runs Normalize, if normalize is set, and then Validate. in is a pointer to an input.
	check(in any, normalize bool) *fault.Fault
}

func (s *Spec[In, Out]) check(in any, normalize bool) (f *fault.Fault) {
	if normalize && s.Normalize != nil {
		f = s.Normalize(in.(*In))
	}
	if f == nil && s.Validate != nil {
		f = s.Validate(in.(*In))
	}
	return f
}

// untyped returns a copy of a Spec whose functions take inputs and outputs as values of type any, and the types of these values.
func untyped(typed typedSpec) (s *Spec[any, any], in, out reflect.Type) {
	s, from := new(Spec[any, any]), reflect.ValueOf(typed).Elem()
	for field, to := range reflect.ValueOf(s).Elem().Fields() {
		switch value := from.Field(field.Index[0]); {
		case value.Type().AssignableTo(to.Type()):
			to.Set(value)
		case !value.IsNil():
			to.Set(reflect.MakeFunc(to.Type(), func(args []reflect.Value) []reflect.Value { return callTyped(value, args) }))
		}
	}
	return s, from.FieldByName("Example").Type(), from.FieldByName("Result").Type()
}

// callTyped calls a typed function. For a parameter *T the argument is a *any that holds a T, and receives the changed value.
func callTyped(fn reflect.Value, args []reflect.Value) []reflect.Value {
	for i, arg := range args {
		switch t := fn.Type().In(i); {
		case arg.Type() == t:
		case arg.Kind() == reflect.Interface:
			args[i] = arg.Elem()
		default:
			args[i] = reflect.New(t.Elem())
			args[i].Elem().Set(arg.Elem().Elem())
			defer arg.Elem().Set(args[i].Elem()) //nolint:gocritic // it must run after the call
		}
	}
	return fn.Call(args)
}
