package arch

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The modules that the published packages import, themselves or through other packages of this module.
//
// go get -u in an application raises all of them to their newest versions. So add a module only if that version
// builds with this code and with the other modules. Raft, its stores and memberlist do not build together then.
var (
	modulesOfClients = []string{
		"filippo.io/mldsa",
		"github.com/fxamacker/cbor/v2",
		"golang.org/x/mod",
		"golang.org/x/net",
		"golang.org/x/text",
	}
	modulesOfWeirtest = slices.Concat(modulesOfClients, []string{
		"code.dny.dev/ssrf",
		"github.com/cbroglie/mustache",
		"github.com/dlclark/regexp2/v2",
		"github.com/go-webauthn/webauthn",
		"github.com/hashicorp/golang-lru/v2",
		"github.com/klauspost/compress",
		"github.com/modelcontextprotocol/go-sdk",
		"github.com/netresearch/go-cron",
		"github.com/prometheus/client_golang",
		"github.com/santhosh-tekuri/jsonschema/v6",
		"github.com/sony/gobreaker/v2",
		"github.com/trustelem/zxcvbn",
		"github.com/xuri/excelize/v2",
		"github.com/yuin/goldmark",
		"go.opentelemetry.io/otel",
		"go.opentelemetry.io/otel/trace",
		"go.yaml.in/yaml/v3",
		"golang.org/x/crypto",
		"golang.org/x/sync",
		"golang.org/x/sys",
	})
)

// TestImportsOfPublishedPackages checks what an application gets with the packages in docs/compatibility.md.
func TestImportsOfPublishedPackages(t *testing.T) {
	tree, err := Load("../..")
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct{ packages, modules []string }{
		{[]string{"client", "client/files", "client/httpauth", "client/jobs", "client/webhook"}, modulesOfClients},
		{[]string{"client/filter", "client/typed"}, modulesOfClients},
		{[]string{"client/weirtest"}, modulesOfWeirtest},
	} {
		packages, modules := dependencies(tree, c.packages)
		if diff := cmp.Diff(slices.Sorted(slices.Values(c.modules)), modules); diff != "" {
			t.Errorf("the modules that %v may import (-) and do import (+):\n%s", c.packages, diff)
		}

		for _, dir := range packages {
			if within(dir, []string{"tests"}) {
				t.Errorf("%v depend on %s, want no package below tests", c.packages, dir)
			}
		}
	}
}

// dependencies returns the packages of the tree that the roots need without their tests, and the modules that these
// packages import.
func dependencies(tree *Tree, roots []string) (packages, modules []string) {
	imports := map[string][]string{}
	for _, f := range tree.files {
		if f.test {
			continue
		}
		for _, spec := range f.syntax.Imports {
			imports[f.dir] = append(imports[f.dir], strings.Trim(spec.Path.Value, `"`))
		}
	}

	packages = slices.Clone(roots)
	found := map[string]bool{}
	for i := 0; i < len(packages); i++ {
		for _, name := range imports[packages[i]] {
			dir, isOwn := strings.CutPrefix(name, tree.module+"/")
			if isOwn && !slices.Contains(packages, dir) {
				packages = append(packages, dir)
			}
			if !isOwn && external(name) {
				found[moduleOf(tree, name)] = true
			}
		}
	}
	return packages, slices.Sorted(maps.Keys(found))
}

// moduleOf returns the required module that contains a package, or the package itself if there is none.
func moduleOf(tree *Tree, name string) string {
	for prefix := name; prefix != "."; prefix = parent(prefix) {
		if tree.require[prefix] {
			return prefix
		}
	}
	return name
}
