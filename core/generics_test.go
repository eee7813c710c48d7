package core_test

import (
	"debug/elf"
	"debug/gosym"
	"go/token"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
)

// maxGenericsPerOperation limits the copies of generic functions of core/op, which cost compile time and binary size.
const maxGenericsPerOperation = 8

// TestGenericsStayThin counts the functions in this test program, which contains all operations.
func TestGenericsStayThin(t *testing.T) {
	t.Parallel()
	if n := reflect.TypeFor[op.Command[op.Nothing, op.Nothing]]().NumMethod(); n != 1 {
		t.Errorf("a Command has %d methods, want only Call; declare functions that take an *op.Operation", n)
	}
	generics, operations := 0, len(core.NewCatalog().Operations())
	for _, f := range ownFunctions(t) {
		if name, _, generic := strings.Cut(f.Name, "["); generic && strings.Contains(name, "/core/op.") {
			generics++
		}
	}
	t.Logf("%d generic functions for %d operations", generics, operations)
	if generics < operations || generics > maxGenericsPerOperation*operations {
		t.Errorf("want 1 to %d for each operation; a generic function should only convert types and call ordinary code", maxGenericsPerOperation)
	}
}

// The compiler copies each method of these types for every type of row, also in the packages that only use a table.
func TestTablesHaveNoGenericHelpers(t *testing.T) {
	t.Parallel()
	methods := 0
	for _, f := range ownFunctions(t) {
		m := genericMethod.FindStringSubmatch(f.Name)
		if m == nil {
			continue
		}
		methods++
		if !token.IsExported(m[2]) {
			t.Fatalf("state.%s has the method %s; move its code to the untyped table", m[1], m[2])
		}
	}
	if methods == 0 {
		t.Error("the program contains no method of a table")
	}
}

var genericMethod = regexp.MustCompile(`/core/state\.\(\*(Table|Index)\[.*\]\)\.(\w+)`)

func ownFunctions(t *testing.T) []gosym.Func {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	program, err := elf.Open(path)
	if err != nil {
		t.Skipf("the test reads only ELF programs: %v", err)
	}
	t.Cleanup(func() { _ = program.Close() }) // it is only read
	section := program.Section(".gopclntab")
	if section == nil {
		t.Skip("the program has no section .gopclntab")
	}
	lines, err := section.Data()
	if err != nil {
		t.Fatal(err)
	}
	table, err := gosym.NewTable(nil, gosym.NewLineTable(lines, 0))
	if err != nil {
		t.Fatal(err)
	}
	return table.Funcs
}
