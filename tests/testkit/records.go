package testkit

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
)

// RecordInput returns the example input of an operation of a kind, with other values for some members. Members that the
// operation does not have are left out.
func RecordInput(tb testing.TB, k *record.Info, verb string, values map[string]any) string {
	tb.Helper()
	all := k.Set.Operations()
	i := slices.IndexFunc(all, func(o *op.Operation) bool { return o.Verb == verb })
	if i < 0 {
		tb.Fatalf("the kind %s has no operation %s", k.Entity, verb)
	}
	in := map[string]any{}
	raw, err := op.Marshal(all[i].Example)
	if err == nil {
		err = json.Unmarshal(raw, &in)
	}
	if err != nil {
		tb.Fatal(err)
	}
	maps.Copy(in, values)
	maps.DeleteFunc(in, func(name string, _ any) bool { _, ok := all[i].Input.Field(name); return !ok })
	if raw, err = json.Marshal(in); err != nil {
		tb.Fatal(err)
	}
	return string(raw)
}
