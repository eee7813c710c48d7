package canon

import (
	"bytes"
	"encoding/hex"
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

// PercentDecode reverses PercentEncode. As in the URL Standard, a % without two hexadecimal digits stays.
func PercentDecode(text string) string {
	decoded := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == '%' && i+2 < len(text) {
			if b, err := hex.DecodeString(text[i+1 : i+3]); err == nil {
				c, i = b[0], i+2
			}
		}
		decoded = append(decoded, c)
	}
	return string(decoded)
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
