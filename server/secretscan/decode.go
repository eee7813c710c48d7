package secretscan

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// decode replaces the escapes that begin with a marker. It keeps what is not a valid escape, since the text may be anything. The
// result is shorter than the text if it differs.
func decode(text string, marker byte, escape func(out []byte, rest string) (_ []byte, length int)) string {
	if strings.IndexByte(text, marker) < 0 {
		return text
	}
	out := make([]byte, 0, len(text))
	for {
		at := strings.IndexByte(text, marker)
		if at < 0 {
			return string(append(out, text...))
		}
		var n int
		if out, n = escape(append(out, text[:at]...), text[at:]); n == 0 {
			out, n = append(out, marker), 1
		}
		text = text[at+n:]
	}
}

// decodePercent decodes percent encoding. It keeps plus signs, for which a fingerprint has its own form.
func decodePercent(text string) string {
	return decode(text, '%', func(out []byte, rest string) ([]byte, int) {
		if b, ok := hexAfter(rest, "%", 2); ok {
			return append(out, byte(b)), 3
		}
		return out, 0
	})
}

// decodeJSON decodes the escapes of JSON strings.
func decodeJSON(text string) string {
	const letters, meanings = `"\/bfnrt`, "\"\\/\b\f\n\r\t"
	return decode(text, '\\', func(out []byte, rest string) ([]byte, int) {
		if r, ok := hexAfter(rest, `\u`, 4); ok {
			low, _ := hexAfter(rest[6:], `\u`, 4)
			if pair := utf16.DecodeRune(r, low); pair != utf8.RuneError {
				return utf8.AppendRune(out, pair), 12
			}
			return utf8.AppendRune(out, r), 6
		}
		if len(rest) > 1 {
			if i := strings.IndexByte(letters, rest[1]); i >= 0 {
				return append(out, meanings[i]), 2
			}
		}
		return out, 0
	})
}

// hexAfter returns the number in the n hexadecimal digits that follow a prefix at the start of a text.
func hexAfter(text, prefix string, n int) (rune, bool) {
	digits, ok := strings.CutPrefix(text, prefix)
	if !ok || len(digits) < n || strings.Trim(digits[:n], "0123456789abcdefABCDEF") != "" {
		return 0, false
	}
	number, err := strconv.ParseInt(digits[:n], 16, 32)
	return rune(number), err == nil
}
