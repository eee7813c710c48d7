package plugin

import (
	"encoding/base64"
	"encoding/hex"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/weir-store/weir/core/canon"
)

const replacement = "[hidden]"

// sentSecrets has the values of the secrets that a run has used, with their forms, which no response may contain.
type sentSecrets map[string][]string

// formsOf returns the spellings in which a response may repeat a value, apart from the escapes that redact decodes.
func formsOf(value string) []string {
	quoted, digits := canon.AppendString(nil, value), hex.EncodeToString([]byte(value))
	forms := []string{strings.ReplaceAll(value, " ", "+"), html.EscapeString(value), digits, strings.ToUpper(digits), inLatin1(value)}
	asSent := []string{value, string(quoted[1 : len(quoted)-1]), canon.PercentEncode(value, ""), canon.PercentEncode(value, ":")}
	for _, sent := range slices.Compact(asSent) {
		littleEndian, bigEndian := inUTF16(sent)
		forms = append(forms, sent, littleEndian, bigEndian)
		for shift := range 3 { // base64 within a longer text: the characters that depend on the value alone
			text := base64.RawStdEncoding.EncodeToString([]byte(strings.Repeat(" ", shift) + sent))
			text = text[(4*shift+2)/3 : max(4*(shift+len(sent))/3, (4*shift+2)/3)]
			forms = append(forms, text, strings.NewReplacer("+", "-", "/", "_").Replace(text))
		}
	}
	slices.Sort(forms)
	return slices.DeleteFunc(slices.Compact(forms), func(form string) bool { return form == "" })
}

// inLatin1 returns a text in ISO 8859-1; empty if that lacks one of its characters.
func inLatin1(text string) string {
	var encoded []byte
	for _, r := range text {
		if r > 0xFF {
			return ""
		}
		encoded = append(encoded, byte(r))
	}
	return string(encoded)
}

// inUTF16 returns a text in both byte orders, without an outer zero byte. For ASCII they are then equal, and a replacement of
// the same kind keeps the rest of the response aligned.
func inUTF16(text string) (littleEndian, bigEndian string) {
	var little, big []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		little, big = append(little, byte(unit), byte(unit>>8)), append(big, byte(unit>>8), byte(unit))
	}
	return strings.TrimSuffix(string(little), "\x00"), strings.TrimPrefix(string(big), "\x00")
}

// escaping is a way to escape characters. Hosts differ in which characters they escape, and in the case of the digits.
type escaping struct {
	// start is the first byte of each escape, and pattern matches one at the start of a text.
	start   byte
	pattern *regexp.Regexp
	decode  func(escape string) string
}

var escapings = []escaping{
	{'%', regexp.MustCompile(`^%(25){0,2}[[:xdigit:]]{2}`), func(escape string) string { // a URL within a URL is escaped again
		decoded, _ := hex.DecodeString(escape[len(escape)-2:]) // the pattern has checked the digits
		return string(decoded)
	}},
	{'\\', regexp.MustCompile(`^(\\u[dD][89abAB][[:xdigit:]]{2}\\u[[:xdigit:]]{4}|\\u[[:xdigit:]]{4}|\\["\\/bfnrt])`), decodeJSONEscape},
	{'&', regexp.MustCompile(`^&(#[xX]?[[:xdigit:]]{1,7}|amp|lt|gt|quot|apos);`), html.UnescapeString},
}

func decodeJSONEscape(escape string) string {
	if i := strings.IndexByte(`"\/bfnrt`, escape[1]); i >= 0 {
		return "\"\\/\b\f\n\r\t"[i : i+1]
	}
	var units []uint16
	for digits := range strings.SplitSeq(escape[2:], `\u`) {
		unit, _ := strconv.ParseUint(digits, 16, 16) // the pattern has checked the digits
		units = append(units, uint16(unit))
	}
	return string(utf16.Decode(units))
}

// unescape returns a text without its escapes. starts has the position in the text for each byte of the result, and for its end.
func (e *escaping) unescape(text string) (decoded string, starts []int32) {
	const longestEscape = 12
	var b strings.Builder
	starts = make([]int32, 0, len(text)+1)
	for at := 0; at < len(text); {
		part, size := text[at:at+1], 1
		if text[at] == e.start {
			if escape := e.pattern.FindString(text[at:min(at+longestEscape, len(text))]); escape != "" {
				part, size = e.decode(escape), len(escape)
			}
		}
		b.WriteString(part)
		for range len(part) {
			starts = append(starts, int32(at))
		}
		at += size
	}
	return b.String(), append(starts, int32(len(text)))
}

// find calls found with the range of each form of a secret in a text.
func (s sentSecrets) find(text string, found func(from, to int)) {
	for _, forms := range s {
		for _, form := range forms {
			for at, i := 0, strings.Index(text, form); i >= 0; i = strings.Index(text[at:], form) {
				at += i + len(form)
				found(at-len(form), at)
			}
		}
	}
}

// redact replaces each stretch of bytes that consists of forms of secrets. It never searches its own replacements, so its work and its
// result are linear in the text.
func (s sentSecrets) redact(text string) string {
	if len(s) == 0 {
		return text
	}
	hidden := make([]bool, len(text))
	hide := func(from, to int) {
		for i := from; i < to; i++ {
			hidden[i] = true
		}
	}
	s.find(text, hide)
	for _, e := range escapings {
		if strings.IndexByte(text, e.start) >= 0 {
			decoded, starts := e.unescape(text)
			s.find(decoded, func(from, to int) { hide(int(starts[from]), int(starts[to])) })
		}
	}
	wide, _ := inUTF16(replacement)
	var b strings.Builder
	for from, to := 0, 0; from < len(text); from = to {
		for to < len(text) && hidden[to] == hidden[from] {
			to++
		}
		switch stretch := text[from:to]; {
		case !hidden[from]:
			b.WriteString(stretch)
		case strings.Contains(stretch, "\x00"):
			b.WriteString(wide)
		default:
			b.WriteString(replacement)
		}
	}
	return b.String()
}

// redactName is redact for the name of a header, whose case net/http has changed.
func (s sentSecrets) redactName(name string) string {
	lower := strings.ToLower(name)
	for value := range s {
		if value != "" && !strings.Contains(name, value) && strings.Contains(lower, strings.ToLower(value)) {
			return s.redact(strings.ReplaceAll(lower, strings.ToLower(value), value))
		}
	}
	return s.redact(name)
}
