//go:build e2e

package sample_test

import (
	"go/parser"
	"go/token"
	"os/exec"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/transport/sample"
	"github.com/weir-store/weir/transport/wire"
)

// TestSamplesParse parses all samples with a shell and the Go parser.
func TestSamplesParse(t *testing.T) {
	var script strings.Builder
	for _, set := range core.Sets() {
		for _, o := range set.Operations() {
			for _, route := range wire.Routes(o) {
				for _, s := range sample.Of(route) {
					if s.Language == "Shell" {
						script.WriteString(s.Source + "\n")
						continue
					}
					if _, err := parser.ParseFile(token.NewFileSet(), o.Name, "package p\nfunc f() {\n"+s.Source+"\n}", 0); err != nil {
						t.Error(err)
					}
				}
			}
		}
	}
	shell := exec.CommandContext(t.Context(), "sh", "-n")
	shell.Stdin = strings.NewReader(script.String())
	if out, err := shell.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
