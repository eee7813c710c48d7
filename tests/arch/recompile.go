package arch

import (
	"slices"
	"strings"
)

// Recompiled finds tests for which Go compiles higher layers again. That happens if a package has a test file inside the
// package, and another test file imports a package that depends on it. Only deterministic packages are checked, since most
// others depend on them.
func (t *Tree) Recompiled(p *Policy) []Finding {
	importers := map[string][]string{}
	inside := map[string]string{} // a test file inside the package, by folder
	for _, f := range t.files {
		if !f.test {
			for _, spec := range f.syntax.Imports {
				name := t.folder(spec.Path.Value)
				importers[name] = append(importers[name], f.dir)
			}
		} else if within(f.dir, p.pure) && !strings.HasSuffix(f.syntax.Name.Name, "_test") {
			inside[f.dir] = f.path
		}
	}
	var found []Finding
	for _, f := range t.files {
		if !f.test || inside[f.dir] == "" {
			continue
		}
		above := dependents(importers, f.dir)
		for _, spec := range f.syntax.Imports {
			if name := t.folder(spec.Path.Value); slices.Contains(above, name) {
				found = append(found, Finding{
					Rule: "recompile", Path: f.path, Line: t.line(spec),
					Text: name + " would be compiled again because of " + inside[f.dir] + "; move this test to a higher layer",
				})
			}
		}
	}
	return found
}

// folder returns the folder of a quoted import path of this module, or "".
func (t *Tree) folder(quoted string) string {
	if dir, ok := strings.CutPrefix(strings.Trim(quoted, `"`), t.module+"/"); ok {
		return dir
	}
	return ""
}

// dependents returns the packages that import dir, directly or through others.
func dependents(importers map[string][]string, dir string) []string {
	all := []string{dir}
	for i := 0; i < len(all); i++ {
		for _, next := range importers[all[i]] {
			if !slices.Contains(all, next) {
				all = append(all, next)
			}
		}
	}
	return all[1:]
}
