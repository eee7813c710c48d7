package wire

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Names and values for files, and for the protocol tus.
const (
	ParamLink            = "link"
	HeaderReprDigest     = "Repr-Digest"
	HeaderOutdated       = "Weir-Outdated"
	HeaderTus            = "Tus-Resumable"
	HeaderUploadMetadata = "Upload-Metadata"
	HeaderMethodOverride = "X-HTTP-Method-Override"
	TusVersion           = "1.0.0"
	TusType              = "application/offset+octet-stream"
)

// FilesSegment is between the ID of an object and the key of a file in a path.
const FilesSegment = "/files/"

// readHeaders adds the members that are sent in headers. An empty header counts as omitted.
func (r *Route) readHeaders(v canon.Value, h http.Header) (canon.Value, *fault.Fault) {
	for _, field := range r.Header {
		text := strings.Join(h[field.Header], ", ")
		var f *fault.Fault
		if field.Header == HeaderUploadMetadata {
			if text, f = uploadMember(text, field); f != nil {
				return v, f
			}
		}
		if text == "" {
			continue
		}
		var value canon.Value
		if field.Form == op.FormJSON {
			value, f = canon.Parse([]byte(text))
		} else {
			value, f = parameter(field, text)
		}
		if f != nil {
			return v, badHeader(f.Code, field.Header, "is invalid: "+f.Detail)
		}
		v = v.With(field.Name, value)
	}
	return v, nil
}

// EncodeHeaders returns the headers for the members of an input that Encode leaves out.
func (r *Route) EncodeHeaders(input op.JSON) (http.Header, *fault.Fault) {
	if len(r.Header) == 0 && !r.Operation.Tus {
		return nil, nil
	}
	v, f := op.ParseInput(input)
	if f != nil {
		return nil, f
	}
	h := http.Header{}
	var pairs []string
	for _, field := range r.Header {
		value, given := v.Get(field.Name)
		text, scalar := textOf(value)
		if !scalar {
			text = asciiJSON(value)
		}
		switch {
		case !given || value.Kind == canon.Null:
		case field.Header == HeaderUploadMetadata:
			pairs = append(pairs, field.Name+" "+base64.StdEncoding.EncodeToString([]byte(text)))
			h.Set(HeaderUploadMetadata, strings.Join(pairs, ","))
		default:
			h.Set(field.Header, text)
		}
	}
	if r.Operation.Tus {
		h.Set(HeaderTus, TusVersion)
	}
	if r.Operation.Tus && r.Operation.Intake != nil {
		h.Set("Content-Type", TusType)
	}
	return h, nil
}

// asciiJSON escapes all other characters, which proxies may not pass in a header.
func asciiJSON(v canon.Value) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(string(v.Append(nil)))) {
		if unit < 0x7f {
			b.WriteByte(byte(unit))
		} else {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}

// SetOutputHeaders copies the members of an output that have a header.
func SetOutputHeaders(h http.Header, o *op.Operation, output op.JSON) {
	for _, f := range o.Output.Fields {
		value, _ := canon.Parse(canon.Peek(output, f.Name)) // it has no text if the member is absent
		text := value.Text
		if f.Header == "" || text == "" {
			continue
		}
		if t, err := time.Parse(time.RFC3339, text); err == nil && f.Format == "time" {
			text = t.Format(http.TimeFormat)
		}
		h.Set(f.Header, text)
	}
}

// HasPackage reports whether the bytes of an upload or a download are the package of a plugin. No link opens these.
func HasPackage(o *op.Operation) bool { return o.Noun == "plugin" || o.Noun == "listing" }
