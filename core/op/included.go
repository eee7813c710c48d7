package op

import (
	"reflect"
	"strings"
)

// memberShape returns the shape of a member of a struct, or nil if answers never have the member.
//
// An item can have a member Included with the option included: a pointer to a map from IDs to related items of its own type. A Page
// has that member only if its items do. An inner struct, which is embedded or included, never has it, so no shape contains itself.
func memberShape(f *reflect.StructField, inner bool) *Shape {
	if first, _, _ := strings.Cut(f.Tag.Get("op"), ","); first != "included" {
		return shapeOf(f.Type)
	}
	item := f.Type.Elem().Elem()
	if inner || item.Kind() != reflect.Struct {
		return nil
	}
	if own, ok := item.FieldByName(f.Name); !ok || own.Type != f.Type {
		return nil
	}
	elem := &Shape{Form: FormObject, Name: f.Name + item.Name(), Fields: fieldsOf(item, []int{}), typ: item}
	return &Shape{Form: FormMap, Nullable: true, Elem: elem, typ: f.Type}
}
