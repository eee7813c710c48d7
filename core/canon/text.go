package canon

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
)

// AppendText appends a string as encoding/json encodes it without HTML escaping. It differs from
// AppendString for some characters outside of ASCII.
func AppendText(dst []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c >= ' ' && c <= '~' && c != '"' && c != '\\' {
			continue
		}
		w := bytes.NewBuffer(dst)
		e := json.NewEncoder(w)
		e.SetEscapeHTML(false)
		_ = e.Encode(s) // a string and a buffer cannot fail
		return bytes.TrimSuffix(w.Bytes(), []byte{'\n'})
	}
	return append(append(append(dst, '"'), s...), '"')
}

// PercentEncode encodes all bytes of a text but the unreserved characters of RFC 3986 and those in keep.
func PercentEncode(text, keep string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("-._~"+keep, c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}
