package weirtest_test

import (
	"flag"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/transport/openapi/contract"
)

var update = flag.Bool("update", false, "add new names to testdata/api.txt")

const (
	module = "github.com/weir-store/weir/"
	api    = "testdata/api.txt"
)

// wholePackages are the packages of which programs may use every exported name.
var wholePackages = []string{"client", "client/files", "client/httpauth", "client/jobs", "client/webhook", "client/weirtest", "core/fault", "core/urn"}

// opaqueTypes are the types of which only the name is public. A program passes their values on, and only a store looks inside.
var opaqueTypes = []string{"core/canon.Value", "core/op.Operation", "core/op.Proof"}

// TestNoNameDisappears compares the names that client programs use with the names of all
// releases: wholePackages, the fields of op.Call, the operations that other packages of core
// declare, and the types that are reached from there. -update adds new names, for a release.
func TestNoNameDisappears(t *testing.T) {
	s := surface{lines: map[string]bool{}, seen: map[types.Type]bool{}}
	for _, p := range load(t) {
		path := strings.TrimPrefix(p.Path(), module)
		whole := slices.Contains(wholePackages, path)
		for _, name := range p.Scope().Names() {
			o := p.Scope().Lookup(name)
			if o.Exported() && (whole || isOperation(o)) {
				s.add(o)
			}
		}
		if path == "core/op" {
			s.fields(p.Scope().Lookup("Call").Type().(*types.Named))
		}
		s.packages = append(s.packages, p)
	}
	s.constants()
	now := slices.Sorted(maps.Keys(s.lines))
	text, err := os.ReadFile(api)
	if err != nil {
		t.Fatal(err)
	}
	split := func(list string) []string { return strings.Split(strings.TrimSpace(s.renamed(list)), "\n") }
	for _, broken := range contract.Breaks(split(string(text)), split(strings.Join(now, "\n"))) {
		t.Error(broken)
	}
	if *update && !t.Failed() {
		for line := range strings.Lines(string(text)) { // former names of types must stay usable
			s.lines[strings.TrimSpace(line)] = true
		}
		now = slices.Sorted(maps.Keys(s.lines))
		if err := os.WriteFile(api, []byte(strings.Join(now, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// load reads the types of all packages that client programs can import, as the compiler
// has written them.
func load(t *testing.T) (all []*types.Package) {
	t.Helper()
	const format = "{{if .GoFiles}}{{.ImportPath}}={{.Export}}{{end}}" // a folder with only tests has no types
	arguments := []string{"list", "-export", "-deps", "-f", format, module + "client/...", module + "core/..."}
	out, err := exec.CommandContext(t.Context(), "go", arguments...).Output()
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		files[path] = file
	}

	reader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if inside, ok := strings.CutPrefix(path, module); ok && (strings.HasPrefix(inside, "core") || strings.HasPrefix(inside, "client")) {
			p, err := reader.Import(path)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, p)
		}
	}
	return all
}

// ofTheStore matches the signatures of methods that only a store can call.
var ofTheStore = regexp.MustCompile(`core/(state|op)\.(View|Tx)\b`)

// isOperation reports whether a package variable is a declared operation.
func isOperation(o types.Object) bool {
	_, variable := o.(*types.Var)
	name := types.TypeString(o.Type(), short)
	return variable && (strings.HasPrefix(name, "core/op.Command[") || strings.HasPrefix(name, "core/op.Query["))
}

func short(p *types.Package) string { return strings.TrimPrefix(p.Path(), module) }

// surface collects a line for each name that programs can use.
type surface struct {
	packages []*types.Package
	lines    map[string]bool
	seen     map[types.Type]bool
}

// renamed replaces the former names of types in a list by the present ones. A former name
// stays usable as an alias.
func (s *surface) renamed(list string) string {
	list = descriptions.ReplaceAllLiteralString(list, "")
	for _, p := range s.packages {
		for _, name := range p.Scope().Names() {
			o, ok := p.Scope().Lookup(name).(*types.TypeName)
			if !ok || !o.IsAlias() {
				continue
			}
			if to, ok := types.Unalias(o.Type()).(*types.Named); ok && to.Obj().Pkg() != nil {
				former := regexp.MustCompile(regexp.QuoteMeta(short(p)+"."+name) + `\b`)
				list = former.ReplaceAllLiteralString(list, types.TypeString(to, short))
			}
		}
	}
	return list
}

// descriptions matches the doc tags in the types of unnamed structs. They may change.
var descriptions = regexp.MustCompile(` doc:\\"[^\\]*\\"`)

func (s *surface) say(format string, args ...any) {
	s.lines[descriptions.ReplaceAllLiteralString(fmt.Sprintf(format, args...), "")] = true
}

func (s *surface) add(o types.Object) {
	switch o := o.(type) {
	case *types.TypeName:
	case *types.Const:
		s.say("%s = %s", types.ObjectString(o, short), o.Val().ExactString())
	default:
		s.say("%s", types.ObjectString(o, short))
	}
	s.follow(o.Type())
}

// follow adds the types that a type is made of.
func (s *surface) follow(t types.Type) {
	if s.seen[t] {
		return
	}
	s.seen[t] = true
	switch t := t.(type) {
	case *types.Named:
		for part := range t.TypeArgs().Types() {
			s.follow(part)
		}
		s.named(t.Origin())
	case *types.Alias:
		s.follow(types.Unalias(t))
	case *types.Signature:
		for _, list := range []*types.Tuple{t.Params(), t.Results()} {
			for v := range list.Variables() {
				s.follow(v.Type())
			}
		}
	case *types.Map:
		s.follow(t.Key())
		s.follow(t.Elem())
	case interface{ Elem() types.Type }: // pointers, slices, arrays, channels
		s.follow(t.Elem())
	}
}

func (s *surface) named(t *types.Named) {
	o := t.Obj()
	if o.Pkg() == nil || !o.Exported() || !strings.HasPrefix(o.Pkg().Path(), module) {
		return
	}
	name := types.TypeString(t, short)
	if slices.Contains(opaqueTypes, name) {
		s.say("type %s", name)
		return
	}
	for m := range t.Methods() {
		signature := strings.TrimPrefix(types.TypeString(m.Type(), short), "func")
		if m.Exported() && !ofTheStore.MatchString(signature) {
			s.say("method %s.%s%s", name, m.Name(), signature)
		}
	}
	if _, ok := t.Underlying().(*types.Struct); ok {
		s.fields(t)
		return
	}
	s.say("type %s %s", name, types.TypeString(t.Underlying(), short))
	s.follow(t.Underlying())
}

// fields adds a struct type with its exported fields, but without its methods.
func (s *surface) fields(t *types.Named) {
	name, fields := types.TypeString(t, short), t.Underlying().(*types.Struct)
	s.say("type %s struct", name)
	for i := range fields.NumFields() {
		f, filledIn := fields.Field(i), strings.Contains(reflect.StructTag(fields.Tag(i)).Get("op"), "prepared") // by the node
		if f.Exported() && !filledIn {
			s.say("field %s.%s %s", name, f.Name(), types.TypeString(f.Type(), short))
			s.follow(f.Type())
		}
	}
}

// constants adds the values that the types in use have.
func (s *surface) constants() {
	for _, p := range s.packages {
		for _, name := range p.Scope().Names() {
			c, ok := p.Scope().Lookup(name).(*types.Const)
			if !ok || !c.Exported() {
				continue
			}
			if t, named := types.Unalias(c.Type()).(*types.Named); named && s.seen[t] {
				s.add(c)
			}
		}
	}
}
