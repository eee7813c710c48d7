package format

import (
	"net/netip"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
)

// The limits of a domain name in bytes. A character of an international name takes at least one of them, and four in UTF-8.
const (
	maxLabel             = 63
	maxName              = 253
	maxInternationalName = 4 * maxName
)

func isIPv4(text string) bool {
	address, err := netip.ParseAddr(text)
	return err == nil && address.Is4()
}

func isIPv6(text string) bool {
	address, err := netip.ParseAddr(text)
	return err == nil && address.Is6() && address.Zone() == ""
}

// isDomain checks the syntax of RFC 1123, section 2.1.
func isDomain(text string) bool { return len(text) <= maxName && isList(text, ".", isLabel) }

func isLabel(text string) bool {
	if text == "" || len(text) > maxLabel || text[0] == '-' || text[len(text)-1] == '-' {
		return false
	}
	return consistsOf(text, func(r rune) bool { return isAlphanumeric(r) || r == '-' })
}

// isHostname also requires that labels in Punycode stand for valid international ones.
func isHostname(text string) bool {
	return isDomain(text) && isList(text, ".", func(label string) bool {
		_, encoded := cutPrefixFold(label, "xn--")
		return !encoded || isInternationalHostname(label)
	})
}

// otherDots replaces the separators of labels in East Asian scripts.
var otherDots = strings.NewReplacer("\u3002", ".", "\uFF0E", ".", "\uFF61", ".")

// isInternationalHostname follows RFC 5890 to 5893. Package idna checks the encoding, normalization, joiners and directions.
func isInternationalHostname(text string) bool {
	if len(text) > maxInternationalName {
		return false
	}
	labels := strings.Split(otherDots.Replace(text), ".")
	for i, label := range labels {
		if isASCII(label) {
			labels[i] = strings.ToLower(label)
		}
	}
	name := strings.Join(labels, ".")
	if isASCII(name) && !strings.Contains(name, "xn--") {
		return isDomain(name)
	}
	encoded, err := idna.Registration.ToASCII(name)
	if err != nil || !isDomain(encoded) || isASCII(name) && encoded != name {
		return false
	}
	decoded, err := idna.Registration.ToUnicode(encoded)
	return err == nil && isList(decoded, ".", hasPermittedCharacters)
}

// hasPermittedCharacters applies RFC 5892 to a label. Package idna follows UTS 46, which also permits symbols and has no rules for
// the context of punctuation.
func hasPermittedCharacters(label string) bool {
	characters := []rune(" " + label + " ")
	for i := 1; i < len(characters)-1; i++ {
		if !isPermitted(characters[i-1], characters[i], characters[i+1], label) {
			return false
		}
	}
	return true
}

// The exceptions of RFC 5892, section 2.6, to its rule that letters, marks and digits are permitted. The joiners are among the first.
const (
	alsoPermitted = "-\u06FD\u06FE\u0F0B\u3007\u200C\u200D"
	notPermitted  = "\u0640\u07FA\u302E\u302F\u3031\u3032\u3033\u3034\u3035\u303B"
)

func isPermitted(before, r, after rune, label string) bool {
	switch {
	case r == '\u00B7': // the middle dot of Catalan
		return before == 'l' && after == 'l'
	case r == '\u0375': // the Greek numeral sign
		return unicode.Is(unicode.Greek, after)
	case r == '\u05F3' || r == '\u05F4': // geresh and gershayim
		return unicode.Is(unicode.Hebrew, before)
	case r == '\u30FB': // the middle dot of Katakana
		return strings.ContainsFunc(label, func(r rune) bool { return unicode.In(r, unicode.Hiragana, unicode.Katakana, unicode.Han) })
	case '\u0660' <= r && r <= '\u0669': // the two kinds of Arabic-Indic digits must not be mixed
		return !strings.ContainsFunc(label, func(r rune) bool { return '\u06F0' <= r && r <= '\u06F9' })
	case strings.ContainsRune(notPermitted, r):
		return false
	}
	return unicode.In(r, unicode.L, unicode.Mn, unicode.Mc, unicode.Nd) || strings.ContainsRune(alsoPermitted, r)
}
