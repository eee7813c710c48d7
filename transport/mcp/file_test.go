package mcp_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/png"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/unicode"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// attach uploads a file, and returns its ID.
func (n *node) attach(token string, id any, key, contentType, content string) any {
	n.tb.Helper()
	call := op.Call{Op: "file.put", Body: strings.NewReader(content), BodySize: int64(len(content))}
	return testkit.Call(n.tb, n.As(token), call, object{"id": id, "key": key, "content_type": contentType})["id"]
}

// agent returns the token of a new agent with the default permission scopes.
func (n *node) agent(token string) string {
	n.tb.Helper()
	return n.Call(n.As(token), "agent.create", `{"name":"assistant"}`)["token"].(string)
}

func TestReadFileAsText(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.note(n.Root, object{})["id"]
	long := strings.Repeat("ü\"\x1b<😀 \r\n", 5000)
	for name, c := range map[string]struct {
		text, contentType string
		encoding          encoding.Encoding
	}{
		"UTF-8":           {long, "text/plain", encoding.Nop},
		"byte-order mark": {long, "application/octet-stream", unicode.UTF8BOM},
		"UTF-16LE":        {long, "text/plain; charset=utf-8", unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)},
		"UTF-16BE":        {long, "text/csv", unicode.UTF16(unicode.BigEndian, unicode.UseBOM)},
		"declared UTF-16": {"plain", "text/plain; charset=utf-16be", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
		"Excel":           {"BMW;Müller;5 €\r\n", "text/csv; charset=utf-8", charmap.Windows1252},
		"Shift JIS":       {"請求書", "text/plain; charset=shift_jis", japanese.ShiftJIS},
		"SVG":             {"<svg/>", "image/svg+xml", encoding.Nop},
		"not an image":    {"text", "image/png", encoding.Nop},
		"empty":           {"", "text/plain", encoding.Nop},
	} {
		content, err := c.encoding.NewEncoder().String(c.text)
		if err != nil {
			t.Fatal(err)
		}
		n.attach(n.Root, id, name, c.contentType, content)
		var read strings.Builder
		for offset, parts := any(0), 0; offset != nil && parts < 100; parts++ {
			part := n.call(n.Root, "read_file", object{"id": id, "key": name, "offset": offset})
			read.WriteString(part["data"].(string))
			offset = part["next_offset"]
		}
		if read.String() != c.text {
			t.Errorf("%s: got %d bytes, want %d: %.40q", name, read.Len(), len(c.text), read.String())
		}
	}
}

func TestReadFileAsImage(t *testing.T) {
	t.Parallel()
	n := start(t)
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 4, 4))); err != nil {
		t.Fatal(err)
	}
	id := n.note(n.Root, object{})["id"]
	n.attach(n.Root, id, "screenshot", "application/octet-stream", picture.String())
	result := n.result(n.send(n.Root, "tools/call", "read_file", fmt.Sprintf(`"name":"read_file","arguments":{"id":%q},`, id)))
	shown := mcpList(result["content"])[1]
	testkit.EqualText(t, []any{shown["type"], shown["mimeType"], shown["data"], result["structuredContent"]},
		[]any{"image", "image/png", base64.StdEncoding.EncodeToString(picture.Bytes()), nil})
}

func TestReadFileFindsTheFile(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	agent, id := n.agent(alice), n.note(alice, object{})["id"]
	read := func(arguments object) object { return n.call(agent, "read_file", arguments) }
	testkit.EqualText(t, read(object{"id": id})["hint"], "The object has no files.")
	first := n.attach(alice, id, "a.txt", "text/plain", "one")
	testkit.EqualText(t, read(object{"id": id})["data"], "one")
	n.attach(alice, id, "a.txt", "text/plain", "two")
	n.attach(alice, id, "b.txt", "text/plain", handbook())
	testkit.EqualText(t, marshal(t, mcpList(read(object{"id": id})["items"])[0]), `{"content_type":"text/plain","key":"a.txt","size":3}`)
	testkit.EqualText(t, []any{read(object{"id": first})["data"], read(object{"id": id, "key": "a.txt", "version": 1})["data"]}, "[two one]")

	found := mcpList(read(object{"id": id, "key": "b.txt", "search": "days of sabbatical leave"})["matches"])[0]
	testkit.EqualText(t, found["snippet"], sentence)
	testkit.EqualText(t, strings.HasPrefix(read(object{"id": id, "key": "b.txt", "offset": found["offset"]})["data"].(string), sentence), true)
}

func TestReadFileRefusals(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	id := n.note(alice, object{})["id"]
	for key, c := range map[string]struct{ content, code, detail string }{
		"a.pdf":  {"%PDF-1.7\n1 0 obj", "unsupported-media-type", "application/pdf"},
		"a.xlsx": {"PK\x03\x04\x14\x00", "unsupported-media-type", "application/zip"},
		"a.bin":  {"\x81\x02\xfe", "unsupported-media-type", "only text"},
		"a.log":  {strings.Repeat("x", 3<<20+1), "limit-exceeded", "at most 3145728"},
	} {
		n.attach(alice, id, key, "text/plain", c.content)
		if out := n.refused(alice, "read_file", object{"id": id, "key": key}, c.code, ""); !strings.Contains(out["detail"].(string), c.detail) {
			t.Errorf("%s: %v", key, out)
		}
	}
	n.refused(alice, "read_file", object{"key": "a.txt"}, "validation-failed", "id")
	file := n.attach(alice, id, "a.txt", "text/plain", "text")
	bob := n.Token("bob")
	hidden := n.refused(bob, "read_file", object{"id": id, "key": "a.txt"}, "not-found", "")
	testkit.EqualText(t, hidden, n.refused(bob, "read_file", object{"id": "obj_01890a5d0c1e7000a000000000000001", "key": "a.txt"}, "not-found", ""))
	n.refused(bob, "read_file", object{"id": file}, "not-found", "")
	testkit.EqualText(t, n.refused(n.key("alice", "object.*", "file.list"), "read_file", object{"id": id, "key": "a.txt"}, "insufficient-scope", "")["scope"], "file.get")
}
