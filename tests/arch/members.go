package arch

import (
	"fmt"
	"go/ast"
	"path"
	"strconv"
	"strings"
)

// Members finds uses of package members, such as net/http.Transport, outside the folders to
// which the policy restricts them, and test code that creates its own connections.
func (t *Tree) Members(p *Policy) ([]Finding, error) {
	var found []Finding
	for _, f := range t.files {
		imported := map[string]string{} // import paths by name in the file
		for _, spec := range f.syntax.Imports {
			name, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", f.path, err)
			}
			imported[path.Base(name)] = name
			if spec.Name != nil {
				imported[spec.Name.Name] = name
			}
		}
		testCode := f.test || within(f.dir, []string{"tests"})
		var pointedTo ast.Node // a pointer type creates nothing
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if star, ok := n.(*ast.StarExpr); ok {
				pointedTo = star.X
			}
			s, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			pkg, ok := s.X.(*ast.Ident)
			if !ok || imported[pkg.Name] == "" {
				return true
			}
			member := imported[pkg.Name] + "." + s.Sel.Name
			text := ""
			if folders, ok := p.via[member]; ok && testCode {
				if n != pointedTo && !within(f.dir, folders) {
					text = fmt.Sprintf("test code uses %s instead of %s", strings.Join(folders, ", "), member)
				}
			} else if folders, ok := p.pins[member]; ok {
				text = f.outside(folders, member)
			}
			if text != "" {
				found = append(found, Finding{Rule: "member", Path: f.path, Line: t.line(s), Name: member, Text: text})
			}
			return true
		})
	}
	return found, nil
}
