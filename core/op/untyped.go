package op

import (
	"reflect"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// typedSpec is a *Spec of any types. Its methods call the hooks that are too frequent for reflection.
type typedSpec interface {
	// check runs Normalize, if normalize is set, and then Validate. in is a pointer to an input.
	check(in any, normalize bool) *fault.Fault
	rebuild(v *View, id urn.ID) any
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

func (s *Spec[In, Out]) rebuild(v *View, id urn.ID) any { return s.Rebuild(v, id) }

// untyped returns a copy of a Spec whose hooks take inputs and outputs as values of type any, and the types of these values.
func untyped(typed typedSpec) (s *Spec[any, any], in, out reflect.Type) {
	s, from := new(Spec[any, any]), reflect.ValueOf(typed).Elem()
	convert(reflect.ValueOf(s).Elem(), from)
	return s, from.FieldByName("Example").Type(), from.FieldByName("Result").Type()
}

// convert copies a Spec, or a part of it, to the same part of a Spec[any, any].
func convert(to, from reflect.Value) {
	switch {
	case from.Type().AssignableTo(to.Type()):
		to.Set(from)
	case from.Kind() == reflect.Struct:
		for i := range from.NumField() {
			convert(to.Field(i), from.Field(i))
		}
	case !from.IsNil():
		to.Set(reflect.MakeFunc(to.Type(), func(args []reflect.Value) []reflect.Value { return callHook(from, args) }))
	}
}

// callHook calls a typed hook. For a parameter *T the argument is a *any that holds a T, and receives the changed value.
func callHook(hook reflect.Value, args []reflect.Value) []reflect.Value {
	for i, arg := range args {
		switch t := hook.Type().In(i); {
		case arg.Type() == t:
		case arg.Kind() == reflect.Interface:
			args[i] = arg.Elem()
		default:
			args[i] = reflect.New(t.Elem())
			args[i].Elem().Set(arg.Elem().Elem())
			defer arg.Elem().Set(args[i].Elem()) //nolint:gocritic // it must run after the hook
		}
	}
	return hook.Call(args)
}
