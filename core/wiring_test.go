package core_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// eachMember calls visit with every part of a wiring that a test can set: layers, lists, their items, and functions.
func eachMember(name string, value reflect.Value, visit func(name string, member reflect.Value)) {
	switch value.Kind() {
	case reflect.Struct:
		for field, member := range value.Fields() {
			if field.IsExported() && field.Tag.Get("wiring") != "optional" {
				eachMember(name+"."+field.Name, member, visit)
			}
		}
	case reflect.Slice:
		for i := range value.Len() {
			eachMember(fmt.Sprintf("%s[%d]", name, i), value.Index(i), visit)
		}
	case reflect.Func, reflect.Interface:
	default:
		return
	}
	visit(name, value)
}

func TestACatalogWithAMissingCallbackDoesNotStart(t *testing.T) {
	t.Parallel()
	wiring, tried := core.NewWiring(), 0
	eachMember("Wiring", reflect.ValueOf(&wiring).Elem(), func(name string, member reflect.Value) {
		complete := reflect.ValueOf(member.Interface())
		member.SetZero()
		if _, err := op.NewWiredCatalog(wiring); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("without %s: got %v, want an error that names it", name, err)
		}
		member.Set(complete)
		tried++
	})
	if _, err := op.NewWiredCatalog(wiring); err != nil || tried < 100 {
		t.Errorf("the complete wiring, after removing %d members in turn: %v", tried, err)
	}
}

func TestAViewWithoutAWiringAllowsNothing(t *testing.T) {
	t.Parallel()
	defer func() {
		if p := fmt.Sprint(recover()); !strings.Contains(p, "consent.Wiring") {
			t.Errorf("got the panic %q, want one that names the wiring", p)
		}
	}()
	consent.Sees(&op.View{View: state.NewView(nil, nil)}, op.Principal("alice"))
}

func TestTheWiringHasEveryPackageWithCallbacks(t *testing.T) {
	t.Parallel()
	wired := []string{".", "state"} // the wiring itself, and its form in views
	for field := range reflect.TypeFor[core.Wiring]().Fields() {
		_, dir, _ := strings.Cut(field.Type.PkgPath(), "/core/")
		wired = append(wired, dir)
	}
	var declaring []string
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(f) {
			if spec, ok := n.(*ast.TypeSpec); ok && spec.Name.Name == "Wiring" {
				declaring = append(declaring, filepath.ToSlash(filepath.Dir(path)))
			}
		}
		return nil
	})
	slices.Sort(wired)
	slices.Sort(declaring)
	if err != nil || !slices.Equal(wired, declaring) {
		t.Errorf("core.Wiring has %v, but %v declare a Wiring (%v)", wired, declaring, err)
	}
}

func TestChangesThatCannotBeRefusedHaveNoChecks(t *testing.T) {
	t.Parallel()
	const everyEffect = ^change.Effect(0)
	exempt, w := change.Cleanup.With(everyEffect)|change.Connector.With(everyEffect)|change.Cascade.With(change.Delete), core.NewWiring().Objects
	for _, check := range slices.Concat(w.BeforeSeal, w.BeforeStore, w.AfterStore) {
		if cases := check.Objects | check.Files; cases == 0 || cases&exempt != 0 {
			t.Errorf("the check %q applies to no change, or to one whose caller cannot handle a refusal", check.Name)
		}
	}
}
