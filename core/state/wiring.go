package state

import (
	"errors"
	"fmt"
	"reflect"
)

// Wiring contains the callbacks by which lower layers call higher ones. A package that has callbacks declares them as the members
// of a struct with the name Wiring, and core.Wiring has one of each. Views and transactions carry the wiring of their catalog.
type Wiring struct {
	// layers has a pointer to the struct of each package.
	layers []any
}

// NewWiring returns the wiring for a struct whose members are the structs of the packages. The error names each callback that is
// nil and each list that is empty, unless its member has the tag wiring:"optional".
func NewWiring(layers any) (*Wiring, error) {
	if err := errors.Join(findMissing("Wiring", reflect.ValueOf(layers))...); err != nil {
		return nil, err
	}
	w := &Wiring{}
	for field, value := range reflect.ValueOf(layers).Fields() {
		layer := reflect.New(field.Type)
		layer.Elem().Set(value)
		w.layers = append(w.layers, layer.Interface())
	}
	return w, nil
}

// findMissing returns an error for each callback that a value lacks. name is the place of the value in the wiring.
func findMissing(name string, value reflect.Value) (missing []error) {
	absent := false
	switch value.Kind() {
	case reflect.Func, reflect.Interface:
		absent = value.IsNil()
	case reflect.Slice:
		absent = value.Len() == 0
		for i := range value.Len() {
			missing = append(missing, findMissing(fmt.Sprintf("%s[%d]", name, i), value.Index(i))...)
		}
	case reflect.Struct:
		for field, member := range value.Fields() {
			if field.Tag.Get("wiring") != "optional" {
				missing = append(missing, findMissing(name+"."+field.Name, member)...)
			}
		}
	default:
	}
	if absent {
		return []error{fmt.Errorf("%s is missing; set it in core/wiring.go", name)}
	}
	return missing
}

// LayerOf returns the callbacks of the package that declares W. They must not be changed. It panics if the wiring is nil or has no
// W, so that a missing callback never allows anything.
func LayerOf[W any](w *Wiring) *W {
	if w != nil {
		for _, layer := range w.layers {
			if found, ok := layer.(*W); ok {
				return found
			}
		}
	}
	panic("state: the wiring has no " + reflect.TypeFor[W]().String())
}

// Wired is LayerOf for the wiring of a view.
func Wired[W any](v View) *W { return LayerOf[W](v.wiring()) }
