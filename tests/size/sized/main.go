// Sized lists the tests that the build tag e2e makes larger, so that .ci/run full repeats no other test. For each
// package in its arguments that has such tests, it prints the import path and a pattern for go test -run.
package main

import (
	"fmt"
	"go/ast"
	"go/types"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	if err := list(os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "sized:", err)
		os.Exit(1)
	}
}

func list(out io.Writer, patterns []string) error {
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedForTest | packages.NeedSyntax | packages.NeedTypes |
			packages.NeedTypesInfo,
		Tests:      true,
		BuildFlags: []string{"-tags=e2e"}, // as in the run that follows, which then finds the packages compiled
	}, patterns...)
	if err != nil {
		return err
	}

	var paths []string
	graphs := map[string]*graph{}
	for _, pkg := range loaded {
		if len(pkg.Errors) > 0 {
			return pkg.Errors[0]
		}

		if pkg.ForTest == "" {
			continue
		}

		if graphs[pkg.ForTest] == nil {
			graphs[pkg.ForTest] = &graph{users: map[string][]string{}}
			paths = append(paths, pkg.ForTest)
		}
		graphs[pkg.ForTest].addPackage(pkg)
	}

	for _, path := range paths {
		if names := graphs[path].sizedTests(); len(names) > 0 {
			if _, err := fmt.Fprintf(out, "%s ^(%s)$\n", path, strings.Join(names, "|")); err != nil {
				return err
			}
		}
	}

	return nil
}

// A graph contains the references between the declarations of a test program. Their names have the form PACKAGE.NAME.
type graph struct {
	// users has, for each declaration, those that refer to it.
	users map[string][]string
	// tests excludes the files with the tag e2e, whose tests always run in full size.
	tests []types.Object
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

func (g *graph) addPackage(pkg *packages.Package) {
	for _, file := range pkg.Syntax {
		tagged := len(file.Comments) > 0 && strings.HasPrefix(file.Comments[0].List[0].Text, "//go:build e2e")

		for _, declaration := range file.Decls {
			switch declaration := declaration.(type) {
			case *ast.FuncDecl:
				function := pkg.TypesInfo.Defs[declaration.Name]
				g.addReferences(function, declaration, pkg.TypesInfo)

				if !tagged && declaration.Recv == nil && testName.MatchString(function.Name()) {
					g.tests = append(g.tests, function)
				}

			case *ast.GenDecl:
				g.addVariables(declaration, pkg.TypesInfo)
			}
		}
	}
}

func (g *graph) addVariables(declaration *ast.GenDecl, info *types.Info) {
	for _, spec := range declaration.Specs {
		if value, ok := spec.(*ast.ValueSpec); ok {
			for _, name := range value.Names {
				g.addReferences(info.Defs[name], value, info)
			}
		}
	}
}

func (g *graph) addReferences(user types.Object, declaration ast.Node, info *types.Info) {
	for node := range ast.Preorder(declaration) {
		if identifier, ok := node.(*ast.Ident); ok {
			used := nameOf(info.Uses[identifier])
			g.users[used] = append(g.users[used], nameOf(user))
		}
	}
}

// nameOf returns the name of a function, a method or a package variable, and "" for other objects.
func nameOf(object types.Object) string {
	if object == nil || object.Pkg() == nil {
		return ""
	}

	if function, ok := object.(*types.Func); ok && function.Signature().Recv() != nil {
		return function.Origin().FullName()
	}

	if object.Parent() != object.Pkg().Scope() {
		return ""
	}

	return object.Pkg().Name() + "." + object.Name()
}

// sizedTests returns the sorted names of the tests that depend on package size.
func (g *graph) sizedTests() []string {
	sized := g.reach("size.Of", "size.Sample", "size.Checks")

	// A TestMain uses it to set the number of cases for all property tests.
	if slices.ContainsFunc(sized, func(name string) bool { return strings.HasSuffix(name, ".TestMain") }) {
		sized = g.reach(append(sized, "rapid.Check", "storagetest.Run", "storagetest.RunLasting")...)
	}

	var names []string
	for _, test := range g.tests {
		if test.Name() != "TestMain" && slices.Contains(sized, nameOf(test)) {
			names = append(names, test.Name())
		}
	}
	slices.Sort(names)

	return names
}

// reach returns the names, and all declarations that depend on one of them.
func (g *graph) reach(names ...string) []string {
	for i := 0; i < len(names); i++ {
		for _, user := range g.users[names[i]] {
			if user != "" && !slices.Contains(names, user) {
				names = append(names, user)
			}
		}
	}

	return names
}
