package plugin

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
)

// target is a value in the input of a command that selects what it changes.
type target struct{ pointer, value string }

type targetList []target

// selectors are the members that select a target, besides those in the path, IDs, and members with a fixed set of values.
var selectors = []string{"type", "object_type", "queue", "relation", "role", "metric"}

func selects(f *op.Field) bool {
	return f.Path || len(f.Prefixes) > 0 || len(f.Enum) > 0 || strings.HasSuffix(f.Name, "_id") || slices.Contains(selectors, f.Name)
}

// targetsOf returns the targets of a command, whose input may be invalid.
func targetsOf(v *op.View, o *op.Operation, input canon.Value, p *integrations.Row) (all targetList) {
	all.collect(o.Input, input, "")
	if o.Name != portable.Upsert.Name && o.Name != portable.Import.Name {
		return all
	}
	// These select an object by the values of a unique constraint.
	constraint, _ := input.Get("key")
	items := []canon.Value{input}
	if listed, ok := input.Get("items"); ok {
		items = listed.Elems
	}
	for _, item := range items {
		typ, _ := item.Get("type")
		data, _ := item.Get("data")
		if values := unique.Values(v, constraint.Text, typ.Text, p.OrgID, data); len(values) > 0 {
			all = append(all, target{"/data", string(values)})
		}
	}
	return all
}

// collect adds the targets within a value, in the order of their names.
func (l *targetList) collect(shape *op.Shape, value canon.Value, pointer string) {
	if shape.Form == op.FormArray {
		for i, item := range value.Elems {
			l.collect(shape.Elem, item, pointer+"/"+strconv.Itoa(i))
		}
		return
	}
	for _, m := range value.Members {
		switch f, known := shape.Field(m.Name); {
		case !known || m.Value.Kind == canon.Null:
		case selects(f):
			*l = append(*l, target{pointer + "/" + m.Name, string(m.Value.Append(nil))})
		default:
			l.collect(f.Shape, m.Value, pointer+"/"+m.Name)
		}
	}
}

func (l targetList) texts() []string {
	return slicesx.Map(l, func(t target) string { return t.pointer + "=" + t.value })
}

// areIn reports whether an audit entry names all targets.
func (l targetList) areIn(e *chain.Entry) bool {
	named := []string{e.TargetType, string(e.TargetID), string(e.ScopeID)}
	return !slices.ContainsFunc(l, func(t target) bool {
		text, ok := canon.Unquote([]byte(t.value))
		return !ok || !slices.Contains(named, text)
	})
}
