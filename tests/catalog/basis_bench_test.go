package catalog_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
)

// BenchmarkCheckedWrites writes objects of 30 fields: without checks, while only another type has them, under a contract, and
// under a unique constraint.
func BenchmarkCheckedWrites(b *testing.B) {
	var properties, fields []string
	for i := range 29 {
		properties = append(properties, fmt.Sprintf(`"f%d":%s`, i, [...]string{`{"type":"string","maxLength":40}`, `{"type":"integer","minimum":0}`}[i%2]))
		fields = append(fields, fmt.Sprintf(`"f%d":%s`, i, [...]string{`"some text"`, `1234`}[i%2]))
	}
	schema := `{"type":"object","required":["id","f0"],"properties":{"id":{"type":"integer"},` + strings.Join(properties, ",") + `}}`
	rest, n := strings.Join(fields, ","), 0
	item := func() string { n++; return fmt.Sprintf(`{"type":"row","data":{"id":%d,%s}}`, n, rest) }
	many := func() string {
		items := make([]string, 250)
		for i := range items {
			items[i] = item()
		}
		return `{"items":[` + strings.Join(items, ",") + `]}`
	}
	for _, setup := range []struct{ name, op, input string }{
		{"none", "", ""},
		{"other", "contract.set", `{"type":"other","schema":` + schema + `}`},
		{"contract", "contract.set", `{"type":"row","schema":` + schema + `}`},
		{"unique", "unique.create", `{"type":"row","name":"id","paths":["data.id"],"per":"cluster"}`},
	} {
		for _, write := range []struct {
			op    string
			input func() string
		}{{"object.create", item}, {"object.create_many", many}, {"object.import", many}} {
			b.Run(setup.name+"/"+write.op, func(b *testing.B) {
				s := store(b)
				run := func(as op.Runner, name, input string) {
					if _, err := as.Run(b.Context(), &op.Call{Op: name, Input: op.JSON(input)}); err != nil {
						b.Fatal(err)
					}
				}
				if setup.op != "" {
					run(s.Admin(), setup.op, setup.input)
				}
				alice := s.User("alice")
				for b.Loop() {
					run(alice, write.op, write.input())
				}
			})
		}
	}
}
