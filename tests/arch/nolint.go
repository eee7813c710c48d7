package arch

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Nolint finds nolint directives for linters that .golangci.yml does not enable. golangci-lint
// reports an unused directive only if its linter runs.
func (t *Tree) Nolint() ([]Finding, error) {
	enabled, err := t.enabledLinters()
	if err != nil {
		return nil, err
	}
	var found []Finding
	for _, f := range t.files {
		for _, group := range f.syntax.Comments {
			for _, c := range group.List {
				for _, name := range suppressedLinters(c.Text) {
					if !slices.Contains(enabled, name) {
						found = append(found, Finding{
							Rule: "nolint", Path: f.path, Line: t.line(c),
							Text: ".golangci.yml does not enable " + name + "; remove it from the directive",
						})
					}
				}
			}
		}
	}
	return found, nil
}

// enabledLinters returns the linters and formatters that .golangci.yml enables.
func (t *Tree) enabledLinters() ([]string, error) {
	name := filepath.Join(t.root, ".golangci.yml")
	raw, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	var config struct {
		Linters, Formatters struct{ Enable []string }
	}
	if err := yaml.Unmarshal(raw, &config); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return slices.Concat(config.Linters.Enable, config.Formatters.Enable), nil
}

// suppressedLinters returns the linters that a comment names, if it is a nolint directive.
func suppressedLinters(comment string) []string {
	rest, ok := strings.CutPrefix(comment, "//nolint:")
	if !ok {
		return nil
	}
	names, _, _ := strings.Cut(rest, "//")
	return strings.Fields(strings.ReplaceAll(names, ",", " "))
}
