package wire

import (
	"encoding/base64"
	"mime"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// IsTusPath reports whether a path, or the template of a route, names all uploads or a single one.
func IsTusPath(path string) bool {
	rest, ok := strings.CutPrefix(path, "/v1/uploads")
	return ok && (rest == "" || strings.LastIndexByte(rest, '/') == 0)
}

// uploadMember returns a member of an input from Upload-Metadata. The names that clients of tus send by default replace an absent
// key and content_type.
func uploadMember(header string, field *op.Field) (string, *fault.Fault) {
	value, f := uploadMetadata(header, field.Name)
	switch {
	case value != "" || f != nil:
		return value, f
	case field.Name == "key":
		return defaultKey(header)
	case field.Name == "content_type":
		return defaultContentType(header, int(field.Max)), nil
	}
	return "", nil
}

// defaultKey returns the name of the file. For a file in a folder that a user has dropped, Uppy adds relativePath, and otherwise
// sends "null" in it. The key keeps the folders, or files with equal names would replace each other.
func defaultKey(header string) (string, *fault.Fault) {
	name, f := uploadMetadata(header, "filename")
	if name == "" && f == nil {
		name, f = uploadMetadata(header, "name")
	}
	if name == "" {
		return "", f
	}
	path, f := uploadMetadata(header, "relativePath")
	path = strings.TrimPrefix(path, "/")
	folders := path[:strings.LastIndexByte(path, '/')+1] // the user may have changed the name since
	return folders + name, f
}

// defaultContentType returns the type that a client has guessed. It ignores values that are not media types, such as "undefined".
func defaultContentType(header string, maxLength int) string {
	for _, name := range []string{"filetype", "type"} {
		value, _ := uploadMetadata(header, name) // it is empty after an error
		essence, _, _ := strings.Cut(value, ";")
		_, _, err := mime.ParseMediaType(essence)
		printable := !strings.ContainsFunc(value, func(r rune) bool { return r > unicode.MaxASCII || unicode.IsControl(r) })
		if err == nil && strings.Contains(essence, "/") && printable && len(value) <= maxLength {
			return value
		}
	}
	return ""
}

// uploadMetadata returns one value of Upload-Metadata, a list of names with values in base64. Clients add names of their own.
func uploadMetadata(header, name string) (string, *fault.Fault) {
	for pair := range strings.SplitSeq(header, ",") {
		if given, encoded, _ := strings.Cut(strings.TrimSpace(pair), " "); given == name {
			value, err := base64.RawStdEncoding.DecodeString(strings.Trim(encoded, " ="))
			if err != nil {
				return "", badHeader(fault.MalformedRequest, HeaderUploadMetadata, "must have the value of "+name+" in base64")
			}
			return string(value), nil
		}
	}
	return "", nil
}
