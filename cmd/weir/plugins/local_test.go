package plugins_test

import (
	"encoding/binary"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/wasm"
)

const (
	items = `{"items": [{"type": "invoice", "data": {"name": "Zoë 🙂"}}]}`
	event = `{"event": {"type": "object.created"}}`
)

func TestNew(t *testing.T) {
	t.Parallel()
	s, dir := shell{t: t}, filepath.Join(t.TempDir(), "my check")
	testkit.Contains(t, s.weir(0, "plugin", "new", dir), "weir plugin install '"+dir+"' --grant-all", "weir plugin activate 'my check'")
	testkit.Contains(t, s.weir(2, "plugin", "install", dir), "plugin.wasm: is not built yet", "GOOS=wasip1")
	write(t, dir, "plugin.wasm", string(wasm.Module("allow")))
	testkit.Contains(t, s.weir(0, "plugin", "test", dir, "--input", write(t, dir, "in.json", items)), "allowed")

	program := write(t, dir, "main.go", "changed")
	testkit.Contains(t, s.weir(2, "plugin", "new", dir), "exists already")
	testkit.Contains(t, read(t, program), "changed")
	for _, name := range []string{".hidden", `a"b`, "ü", strings.Repeat("n", 65)} {
		testkit.Contains(t, s.weir(2, "plugin", "new", filepath.Join(dir, name)), "is not the name of a plugin")
	}
}

func TestTrial(t *testing.T) {
	size.Long(t)
	t.Parallel()
	allow := wasm.Module("allow")
	for name, c := range map[string]struct {
		module []byte
		input  string
		status int
		want   []string
	}{
		"refusal":        {wasm.Printing(`{"refuse":[{"index":0,"reason":"no\u001b[2J"}]}`), items, 0, []string{"refused", "item 0   /data: no"}},
		"wrong index":    {wasm.Printing(`{"refuse":[{"index":1,"reason":"no"}]}`), items, 1, []string{"failed", "not the position of an item"}},
		"other output":   {wasm.Printing("hello"), items, 1, []string{"invalid-output"}},
		"defaults, log":  {wasm.Module("leak"), items, 1, []string{"status 1", `log      {"hook":"object.write","caller_id":"tester","config":{"a":1},"items":[{`}},
		"own config":     {wasm.Module("leak"), `{"config": {"b": 2}, "items": [{}]}`, 1, []string{`"config":{"b":2}`}},
		"endless output": {wasm.Module("output"), items, 1, []string{"more than 1 MiB"}},
		"not a module":   {[]byte("text"), items, 1, []string{"module of the plugin is invalid"}},
		"requests":       {wasm.Printing(`{"call":"object.get"}` + "\nhello\n"), event, 0, []string{"succeeded", `request  {"call":"object.get"}` + "\nrequest  hello\ninvalid  "}},
		"reply":          {wasm.Module("echo"), event, 1, []string{`{"hook":"object.created"`, `"status":4`, "more than 100 requests"}},
		"replies":        {wasm.Asking(`{"call":"object.get"}`+"\n", false), `{"event": {}, "replies": [{"body_base64": "/w=="}]}`, 0, []string{"\"event\":{}}\nlog      {\"body_base64\":\"/w==\"}"}},
		"wrong place":    {wasm.Printing(`{"http":{"url":"https://a.test/x","secrets":[{"name":"t","path":"/bot"}]}}`), event, 0, []string{"invalid", "must be the start of the path"}},
		"no permission":  {wasm.Printing(`{"http":{"url":"https://a.test/bot/x","secrets":[{"name":"t","path":"/bot"}]}}`), event, 0, []string{"lacks the permission http:a.test"}},
		"empty input":    {allow, "\n", 2, []string{"standard input: is empty"}},
		"data alone":     {allow, `{"total": -1}`, 2, []string{"total", `write {"items"`}},
		"no items":       {allow, `{"items": []}`, 2, []string{"either items or an event"}},
		"other hook":     {allow, `{"hook": "object.delete", "items": [{}]}`, 2, []string{"is not the input of a hook in plugin.json"}},
		"list":           {allow, `[]`, 2, []string{"is not a JSON object"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := folder(t, manifest("1.0.0", `, "config": {"a": 1}`), c.module)
			testkit.Contains(t, shell{t: t, stdin: c.input}.weir(c.status, "plugin", "test", dir, "--input", "-"), c.want...)
		})
	}
}

func TestFilesAsEditorsSaveThem(t *testing.T) {
	t.Parallel()
	wide := func(order binary.AppendByteOrder) func(string) string {
		return func(text string) string {
			var b []byte
			for _, unit := range utf16.Encode([]rune("\uFEFF" + text + "\r\n")) {
				b = order.AppendUint16(b, unit)
			}
			return string(b)
		}
	}

	for name, save := range map[string]func(string) string{
		"byte-order mark": func(text string) string { return "\uFEFF" + text },
		"indented, CRLF":  strings.NewReplacer("{", "{\r\n\t", "}", "\r\n}").Replace,
		"UTF-16LE":        wide(binary.LittleEndian),
		"UTF-16BE":        wide(binary.BigEndian),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := folder(t, save(manifest("1.0.0", `, "config": {"to": "Zoë"}`)), wasm.Module("leak"))
			out := shell{t: t}.weir(1, "plugin", "test", dir, "--input", write(t, dir, "in.json", save(items)))
			testkit.Contains(t, out, `"config":{"to":"Zoë"}`, `"data":{"name":"Zoë 🙂"}`)
		})
	}
}
