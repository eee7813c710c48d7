package format

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// The limits of RFC 5321 in bytes.
const (
	maxLocalPart = 64
	maxMailbox   = 254
)

// isEmail checks the rule Mailbox of RFC 5321, section 4.1.2.
func isEmail(text string) bool { return isASCII(text) && isMailbox(text, isDomain) }

// isInternationalEmail checks that rule as RFC 6531 extends it.
func isInternationalEmail(text string) bool {
	return isMailbox(text, func(domain string) bool { return isInternationalHostname(norm.NFC.String(domain)) })
}

func isMailbox(text string, validDomain func(string) bool) bool {
	at := strings.LastIndexByte(text, '@')
	if at < 0 || at > maxLocalPart || len(text) > maxMailbox {
		return false
	}
	local, domain := text[:at], text[at+1:]
	return (isList(local, ".", isAtom) || isQuoted(local)) && (isAddressLiteral(domain) || validDomain(domain))
}

func isAtom(text string) bool {
	return text != "" && consistsOf(text, func(r rune) bool {
		return isAlphanumeric(r) || r >= utf8.RuneSelf || strings.ContainsRune("!#$%&'*+-/=?^_`{|}~", r)
	})
}

func isQuoted(text string) bool {
	inner, ok := between(text, `"`, `"`)
	escaped := false
	for _, r := range inner {
		switch {
		case r < ' ' || r == 0x7F || escaped && r >= utf8.RuneSelf:
			return false
		case escaped:
			escaped = false
		case r == '"':
			return false
		case r == '\\':
			escaped = true
		}
	}
	return ok && !escaped
}

// isAddressLiteral accepts an IP address in brackets. The numbers of an IPv4 address may have leading zeros here.
func isAddressLiteral(text string) bool {
	address, ok := between(text, "[", "]")
	if !ok {
		return false
	}
	if v6, found := cutPrefixFold(address, "IPv6:"); found {
		return isIPv6(v6)
	}
	return strings.Count(address, ".") == 3 && isList(address, ".", func(number string) bool {
		_, err := strconv.ParseUint(number, 10, 8)
		return err == nil && len(number) <= 3
	})
}
