package integrations_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/tests/fixture/pluginstore"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/wasm"
	"github.com/weir-store/weir/worker/plugin/archive"
)

func pack(files integrations.Files) []byte {
	members, end := archive.Service{}.Pack(files)
	return append(members, end...)
}

func TestRefusedPackageLeavesNothing(t *testing.T) {
	t.Parallel()
	w, module := pluginstore.New(t, testkit.New(t)), wasm.Module("allow")
	with := func(members string) []byte {
		return pack(integrations.Files{Manifest: []byte(`{"name":"p","version":"1.0.0"` + members + `}`), Module: module})
	}

	entries := w.Solo.Length()
	for cause, body := range map[string][]byte{
		"not a tar":          []byte(strings.Repeat("text", 200)),
		"lacks plugin.json":  pack(integrations.Files{Module: module}),
		"lacks plugin.wasm":  pack(integrations.Files{Manifest: []byte(`{"name":"p","version":"1.0.0"}`)}),
		"not a module":       pack(integrations.Files{Manifest: []byte(`{"name":"p","version":"1.0.0"}`), Module: []byte("text")}),
		"plugin.json: ":      with(","),
		"unknown field":      with(`,"hook":[]`),
		"either before or":   with(`,"hooks":[{}]`),
		"object.write":       with(`,"hooks":[{"before":"object.read"}]`),
		"not an event type":  with(`,"hooks":[{"after":"object.eaten"}]`),
		"only to before":     with(`,"hooks":[{"after":"object.*","on_error":"allow"}]`),
		"must list names":    with(`,"hooks":[{"before":"object.write","types":["*"]}]`),
		"such as object.get": with(`,"permissions":["object.eat"]`),
		"twice":              with(`,"hooks":[{"before":"object.write"},{"before":"object.write"}]`),
		"http:HOST":          with(`,"permissions":["http:a.test/path"]`),
		"secret:NAME@HOST":   with(`,"permissions":["secret:token"]`),
		"config_schema":      with(`,"config_schema":{"type":7}`),
		"cannot have a mod":  with(`,"terms":{}`),
	} {
		for _, name := range []string{"plugin.install", "listing.publish"} {
			if err := w.Send(name, "{}", body); !fault.Is(err, fault.ValidationFailed) || !strings.Contains(err.Error(), cause) {
				t.Errorf("%s: got %v, want %s", name, err, cause)
			}
		}
	}

	testkit.EqualText(t, w.Solo.Length(), entries)
	w.Play("test chunks {} -> =0")
}

func TestLimits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		limit int
		// line has the number of the call.
		line, relief string
	}{
		{20, `una@org plugin.install {} last=id << {"name":"p%d","version":"1"}`, `una plugin.uninstall {"id":"$last"}`},
		{100, `pat listing.publish {} last=id << {"name":"p%d","version":"1.0.0"}`, `pat listing.update {"id":"$last","status":"archived"}`},
		{200, `pat listing.publish {} << {"name":"p","version":"1.0.%d"}`, ""},
	} {
		w := pluginstore.New(t, testkit.New(t))
		for i := range c.limit {
			w.Play(fmt.Sprintf(c.line, i))
		}
		next := fmt.Sprintf(c.line, c.limit)
		w.Play(fmt.Sprintf("%s -> limit-exceeded\ntest chunks {} -> =%d", next, c.limit))
		if c.relief != "" {
			w.Play(c.relief + "\n" + next)
		}
	}
}

func TestHiddenRecordsLookUnknown(t *testing.T) {
	t.Parallel()
	w := pluginstore.New(t, testkit.New(t))
	w.Play(`una@org start {} p=id << {"name":"p","version":"1"}
		root start {} c=id << {"name":"p","version":"1"}
		pat listing.publish {} l=id << {"name":"l","version":"1.0.0"}
		pat listing.publish {"visibility":"public"} a=id << {"name":"a","version":"1.0.0"}
		pat listing.update {"id":"$a","status":"archived"}`)
	more := map[string]string{"review.put": `,"rating":5`}
	for _, o := range w.Solo.Catalog.Operations() {
		hidden := map[string][]string{"plugin": {"p", "c"}, "listing": {"l", "a"}, "review": {"l", "a"}}[o.Noun]
		if _, takesID := o.Input.Field("id"); !takesID || o.Internal {
			continue
		}
		for _, name := range hidden {
			for _, caller := range []string{"zoe", "eve", "eve@rival"} {
				try := func(id string) string {
					return string(w.Play(fmt.Sprintf(`%s %s {"id":%q%s} -> not-found`, caller, o.Name, id, more[o.Name])))
				}
				testkit.EqualText(t, try(w.Names[name]), try(w.Names[name][:4]+"01890a5d0c1e7000a000000000000001"))
			}
		}
	}
}
