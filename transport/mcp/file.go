package mcp

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"slices"
	"unicode/utf8"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
)

const (
	// maxFile is the size of the largest file that read_file reads. In Base64, it stays below the 5 MB that models accept as an image.
	maxFile = 3 << 20
	// copiesOfFile is the memory for a file and its encodings, as a multiple of its size.
	copiesOfFile = 4

	download      = "file.get"
	askToDownload = "Ask your user to download it with weir file get, and to give you the part that you need."
)

// imageTypes are the formats that models accept.
var imageTypes = []string{"image/png", "image/jpeg", "image/gif", "image/webp"}

// readFile returns a file as an image, or as a part of its text. If the arguments select no single file, it returns the list of the files.
func readFile(r *request, in invocation) (*sdk.CallToolResult, error) {
	if has(in.extra, "key") {
		return r.showFile(in, textOf(in.extra, "key"))
	}
	list, err := r.listFiles(in)
	if err != nil {
		return nil, err
	}
	files := decoded[[]object](list["items"])
	if len(files) == 0 { // the ID may name a file, as in the audit trail
		file, err := r.query("object.get", in.input)
		if err != nil && !isDenial(err) {
			return nil, err
		}
		if file["parent_id"] != nil {
			in.input = in.input.With("id", text(decoded[string](file["parent_id"])))
			return r.showFile(in, decoded[string](decoded[object](file["data"])["key"]))
		}
		list["hint"] = encode("The object has no files.")
		return toolResult(fit(list), false), nil
	}
	if len(files) == 1 && !decoded[bool](list["has_more"]) {
		return r.showFile(in, decoded[string](files[0]["key"]))
	}
	list["hint"] = encode("Call read_file again with one of these keys. read_operation with file.list continues at next_cursor.")
	return toolResult(fit(list), false), nil
}

// listFiles returns the first page of the files of an object, with only the members that a model needs to choose one.
func (r *request) listFiles(in invocation) (object, error) {
	o, err := r.lookup("file.list")
	if err != nil {
		return nil, err
	}
	return r.page(o, invocation{input: without(in.input, "version")}, func(item object) {
		data := decoded[object](item["data"])
		clear(item)
		maps.Copy(item, data.only("key", "content_type", "size"))
	})
}

// showFile returns the result for the file with a key. The bytes decide about its format, since any type can be declared.
func (r *request) showFile(in invocation, key string) (*sdk.CallToolResult, error) {
	in.input = in.input.With("key", text(key))
	content, file, err := r.download(in)
	if err != nil {
		return nil, r.withAdviceToList(in, err)
	}
	out := object{"key": encode(key), "content_type": encode(file.ContentType), "size": encode(file.Size), "sha256": encode(file.SHA256)}
	format := http.DetectContentType(content)
	if slices.Contains(imageTypes, format) {
		// Claude Code and Codex drop the image of a result that has structured content.
		return &sdk.CallToolResult{Content: []sdk.Content{
			&sdk.TextContent{Text: string(fit(out))}, &sdk.ImageContent{Data: content, MIMEType: format},
		}}, nil
	}
	whole, charset, isText := decodeText(content, file.ContentType)
	if !isText || format == "application/pdf" {
		detail := fmt.Sprintf("the file has %d bytes of %s; read_file reads only text and PNG, JPEG, GIF or WebP images", file.Size, format)
		return nil, fault.New(fault.UnsupportedMediaType, "%s", detail).With("fix", askToDownload).With("content_type", file.ContentType)
	}
	if charset != "" {
		out["charset"] = encode(charset)
	}
	if words := textOf(in.extra, "search"); words != "" {
		var q search.Query
		q.Search(words)
		matches := bestExcerpts(&q, whole)
		out["matches"] = encode(matches)
		hintAtIgnoredOffset(out, in, "to read the text from there, omit search.")
		if len(matches) == 0 {
			hintAtNullTexts(out, emptyObject.With("search", text(words)))
		}
	} else {
		cutText(out, whole, offsetOf(in))
	}
	return toolResult(fit(out), false), nil
}

// withAdviceToList changes the fix of the error for an unknown key, if the caller can list the files of the object.
func (r *request) withAdviceToList(in invocation, err error) error {
	f, ok := fault.Of(err)
	if !ok || f.Code != fault.NotFound || !has(in.extra, "key") {
		return err
	}
	if _, err := r.query("file.list", emptyObject.With("id", text(textOf(in.input, "id"))).With("limit", number(1))); err != nil {
		return f
	}
	return f.With("fix", "Call read_file with only the id of the object, which lists its files.")
}

// download returns all bytes of a file, unless it exceeds the limit.
func (r *request) download(in invocation) ([]byte, *op.Download, error) {
	reply, err := r.send(r.newCall(in.tool.op, in.input))
	if err != nil {
		return nil, nil, err
	}
	end := func() { _ = reply.Stream.Close() } // it only releases the stream
	defer end()
	defer context.AfterFunc(r.ctx, end)()
	limit := int64(maxFile)
	if r.batch { // the messages share the memory
		limit /= maxBatch
	}
	if size := reply.Download.Size; size > limit {
		return nil, nil, fault.New(fault.LimitExceeded, "the file has %d bytes, and read_file reads at most %d", size, limit).With("fix", askToDownload)
	}
	if err := r.lease.Take(r.ctx, copiesOfFile*reply.Download.Size); err != nil {
		return nil, nil, err
	}
	content := make([]byte, reply.Download.Size)
	if _, err := io.ReadFull(reply.Stream, content); err != nil {
		if r.ctx.Err() != nil {
			return nil, nil, timedOut()
		}
		return nil, nil, err
	}
	return content, reply.Download, nil
}

// decodeText returns the bytes of a file as UTF-8 without a byte-order mark, and the charset if it has converted them.
func decodeText(content []byte, contentType string) (_, charset string, isText bool) {
	charset = charsetOf(content, contentType)
	encoding, err := htmlindex.Get(charset)
	if err != nil {
		charset, encoding = "windows-1252", charmap.Windows1252
	}
	converted, err := encoding.NewDecoder().Bytes(content)
	isControl := func(r rune) bool { return r < '\b' || r > '\r' && r < '\x1a' }
	if err != nil || bytes.IndexByte(converted, 0) >= 0 || !utf8.Valid(content) && bytes.ContainsFunc(converted, isControl) {
		return "", "", false
	}
	if encoding == unicode.UTF8 {
		charset = ""
	}
	return string(bytes.TrimPrefix(converted, []byte("\uFEFF"))), charset, true
}

// charsetOf returns the name of the encoding of a text; empty if it is unknown. A declared UTF-8 is ignored, since it is the default
// of many programs.
func charsetOf(content []byte, contentType string) string {
	switch {
	case bytes.HasPrefix(content, []byte("\xFF\xFE")):
		return "utf-16le"
	case bytes.HasPrefix(content, []byte("\xFE\xFF")):
		return "utf-16be"
	case bytes.HasPrefix(content, []byte("\uFEFF")), isMostlyUTF8(content) && bytes.IndexByte(content, 0) < 0:
		return "utf-8"
	}
	_, parameters, _ := mime.ParseMediaType(contentType) // an invalid type has no parameters
	if declared, err := htmlindex.Get(parameters["charset"]); err != nil || declared == unicode.UTF8 {
		return ""
	}
	return parameters["charset"]
}

// isMostlyUTF8 reports whether invalid bytes are rare among those outside of ASCII, as in a log that was cut within a character.
func isMostlyUTF8(content []byte) bool {
	valid, invalid := 0, 0
	for len(content) > 0 {
		r, size := utf8.DecodeRune(content)
		if size > 1 {
			valid++
		} else if r == utf8.RuneError {
			invalid++
		}
		content = content[size:]
	}
	return valid >= 4*invalid
}
