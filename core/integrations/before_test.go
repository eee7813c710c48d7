package integrations_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/fixture/pluginstore"
	"github.com/weir-store/weir/tests/testkit"
)

// inBothStores runs a test on a plain store and on one that seals content.
func inBothStores(t *testing.T, test func(t *testing.T, w *pluginstore.World)) {
	t.Helper()
	t.Parallel()
	for _, name := range []string{"plain", "sealed"} {
		t.Run(name, func(t *testing.T) {
			w := pluginstore.New(t, testkit.New(t))
			if name == "sealed" {
				w.Solo.Seal()
			}
			test(t, w)
			w.Comply()
		})
	}
}

func list(item string, n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }

func TestItemsOfACallShareARun(t *testing.T) {
	inBothStores(t, func(_ *testing.T, w *pluginstore.World) {
		items := make([]string, 100)
		for i := range items {
			items[i] = `{"type":"note","data":{"n":"` + strings.Repeat("x", i) + `"}}`
		}
		all := `{"items":[` + strings.Join(items, ",") + `]}`
		w.Play(`una@org start {} << {"name":"p","version":"1","config":{"refuse":"bad"},"hooks":[{"before":"object.write"}]}
			una@org object.create_many ` + all + `
			una@org object.import ` + all + `
			test runs {} -> *.items.#=100,100
			una@org object.import {"items":` + list(`{"type":"bad","data":{}}`, 500) + `} -> items.499.error.detail~BECAUSE
			test runs {} -> #=1`)
	})
}

// A change between the rehearsal of a command and its entry makes the hooks run again.
func TestNoHookIsSkippedInARace(t *testing.T) {
	inBothStores(t, func(_ *testing.T, w *pluginstore.World) {
		w.Play(`una@org object.create {"type":"note","data":{"n":0}} note=id created=@
			una@org start {} p=id << {"name":"p","version":"1","hooks":[{"before":"object.write"}]}`)
		for _, c := range []struct{ meanwhile, call, runs string }{
			{`una@org start {} q=id << {"name":"q","version":"1","config":{"refuse":"first"},"hooks":[{"before":"object.write"}]}`, `{"a":"first"}} -> hook-refused`, "*.plugin=p,p,q"},
			{`una plugin.update {"id":"$q","config":{"refuse":"second"}}`, `{"a":"second"}} -> hook-refused`, "*.plugin=p,q,p,q"},
			{`una plugin.suspend {"id":"$q"}`, `{"a":"second"}} -> version=2`, "*.plugin=p,q,p"},
			{`una rollback.create {"target":"$note","at":"$created","reason":"test"}`, `{"n":1}} -> version=4`, "*.items.0.previous.a=second,"},
		} {
			w.Meanwhile = c.meanwhile
			w.Play(`una object.patch {"id":"$note","patch":` + c.call + "\ntest runs {} -> " + c.runs)
		}
	})
}
