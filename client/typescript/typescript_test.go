//go:build e2e

package typescript_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestTypeScript runs the tests of the client in Node.
func TestTypeScript(t *testing.T) {
	t.Parallel()
	p := newProject(t, 3)
	for _, file := range []string{"filter.test.mjs", "numbers.test.mjs", "session.test.mjs", "watch.test.mjs"} {
		p.run(t, "timeout", "300", "node", file)
	}

	leader, err := p.Leader(t.Context())
	check(t, err)
	servers := slices.Concat(p.Nodes()[leader:], p.Nodes()[:leader])
	p.env = append(p.env, "WEIR_SERVER="+strings.Join(servers, ","), fmt.Sprint("LEADER_PID=", p.PIDs()[leader]))
	p.run(t, "timeout", "300", "node", "client.test.mjs")
}

func readFile(t *testing.T, path ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return content
}

// strictest are the options of tsc that refuse the most code.
var strictest = strings.Fields(`--strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess --noUnusedLocals --noUnusedParameters
	--noPropertyAccessFromIndexSignature --noImplicitOverride --noImplicitReturns --noFallthroughCasesInSwitch --isolatedModules
	--preserveValueImports --importsNotUsedAsValues error --noEmit --skipDefaultLibCheck --typeRoots none --listFiles`)

// TestTypeScriptPackage compiles a program with the strictest options, and measures what a page loads.
func TestTypeScriptPackage(t *testing.T) {
	t.Parallel()
	p := newProject(t, 1)
	options := slices.Clone(strictest)
	if strings.Contains(p.run(t, "tsc", "--all"), "verbatimModuleSyntax") { // it replaces these two from version 5
		at := slices.Index(options, "--preserveValueImports")
		options = slices.Replace(options, at, at+3, "--verbatimModuleSyntax")
	}
	compile := func(more string) string {
		return p.run(t, slices.Concat([]string{"tsc"}, options, strings.Fields(more))...)
	}

	// Everything that the JavaScript exports must be declared.
	names := p.run(t, "node", "-e", `import("weir").then((weir) => console.log(Object.keys(weir).join(", ")))`)
	p.write(t, "exports.mts", fmt.Sprintf("export { %s } from \"weir\";\n", names))
	for _, project := range []string{
		"--module node16 --moduleResolution node16 --target es2022 --lib es2022",
		"--module esnext --moduleResolution node --target es2020 --lib es2020,dom",
	} {
		if files := compile(project + " typed.mts exports.mts"); strings.Contains(files, "weir/weir.ts") || !strings.Contains(files, "weir/weir.d.ts") {
			t.Errorf("with %s, tsc reads\n%s", project, files)
		}
	}
	p.write(t, "relative.mts", `export { Client } from "./node_modules/weir/weir.js";`)
	compile("--module node16 --moduleResolution node16 --target es2022 --lib es2022 relative.mts")
	p.run(t, p.binary, "sdk", "typescript", "--dir", ".")
	compile("--module esnext --moduleResolution node --target es2018 --lib es2018,dom weir.ts")

	// weir.js imports nothing, so it is all that a page loads, and programs can copy it.
	script := readFile(t, p.dir, "node_modules/weir/weir.js")
	p.write(t, "copy.mjs", string(script))
	p.run(t, "node", "-e", `import("./copy.mjs").then((weir) => new weir.Client().object.list())`)
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, err := w.Write(script)
	check(t, err)
	check(t, w.Close())
	t.Logf("weir.js has %d bytes with gzip", compressed.Len())
	if compressed.Len() > 40_000 {
		t.Error("a page must not load more than 40 kB")
	}
}
