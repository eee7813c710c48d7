package format

import "strings"

// grammar is the syntax of URIs (RFC 3986), or of IRIs (RFC 3987), which allow characters beyond ASCII.
type grammar struct{ international bool }

var (
	uri = grammar{}
	iri = grammar{international: true}
)

// isAbsolute checks a reference with a scheme.
func (g grammar) isAbsolute(text string) bool {
	scheme, rest, found := strings.Cut(text, ":")
	return found && isScheme(scheme) && g.isAfterScheme(rest)
}

func (g grammar) isReference(text string) bool {
	if i := strings.IndexAny(text, ":/?#"); i >= 0 && text[i] == ':' { // the first segment of a relative path has no colon
		return g.isAbsolute(text)
	}
	return g.isAfterScheme(text)
}

func isScheme(text string) bool {
	if text == "" || !isLetter(rune(text[0])) {
		return false
	}
	return consistsOf(text, func(r rune) bool { return isAlphanumeric(r) || strings.ContainsRune("+-.", r) })
}

func (g grammar) isAfterScheme(text string) bool {
	text, fragment, _ := strings.Cut(text, "#")
	path, query, _ := strings.Cut(text, "?")
	if rest, found := strings.CutPrefix(path, "//"); found {
		var authority string
		authority, path, _ = strings.Cut(rest, "/")
		if !g.isAuthority(authority) {
			return false
		}
	}
	validQuery := isEncoded(query, func(r rune) bool { return g.allows(r, ":@/?") || g.international && isPrivateUse(r) })
	return validQuery && g.isComponent(path, ":@/") && g.isComponent(fragment, ":@/?")
}

func (g grammar) isAuthority(text string) bool {
	user, host, found := strings.Cut(text, "@")
	if !found {
		user, host = "", text
	}
	if colon := strings.LastIndexByte(host, ':'); colon >= 0 && consistsOf(host[colon+1:], isDigit) {
		host = host[:colon]
	}
	return g.isComponent(user, ":") && (isIPLiteral(host) || g.isComponent(host, ""))
}

// isIPLiteral accepts an address of IPv6 or of a future version, in brackets.
func isIPLiteral(text string) bool {
	address, ok := between(text, "[", "]")
	if !ok {
		return false
	}
	future, found := cutPrefixFold(address, "v")
	if !found {
		return isIPv6(address)
	}
	version, address, _ := strings.Cut(future, ".")
	validVersion := version != "" && consistsOf(version, isHexadecimal)
	return validVersion && address != "" && consistsOf(address, func(r rune) bool { return uri.allows(r, ":") })
}

// isComponent checks a part of a reference, in which some further delimiters are allowed.
func (g grammar) isComponent(text, delimiters string) bool {
	return isEncoded(text, func(r rune) bool { return g.allows(r, delimiters) })
}

// allows reports whether a character is unreserved, one of the sub-delims, or one of further delimiters.
func (g grammar) allows(r rune, delimiters string) bool {
	if r >= 0x80 {
		return g.international && isUCS(r) && !isDirectionMark(r)
	}
	return isAlphanumeric(r) || strings.ContainsRune("-._~!$&'()*+,;=", r) || strings.ContainsRune(delimiters, r)
}

// isEncoded reports whether a text consists of allowed characters and of percent-encoded bytes.
func isEncoded(text string, allowed func(rune) bool) bool {
	for i, r := range text {
		encoded := r == '%' && i+2 < len(text) && consistsOf(text[i+1:i+3], isHexadecimal)
		if !encoded && !allowed(r) {
			return false
		}
	}
	return true
}

// isUCS checks the rule ucschar of RFC 3987.
func isUCS(r rune) bool {
	if r <= 0xFFFF {
		return 0xA0 <= r && r <= 0xD7FF || 0xF900 <= r && r <= 0xFDCF || 0xFDF0 <= r && r <= 0xFFEF
	}
	return r&0xFFFF <= 0xFFFD && (r < 0xE0000 || 0xE1000 <= r && r < 0xF0000)
}

// isPrivateUse checks the rule iprivate of RFC 3987.
func isPrivateUse(r rune) bool {
	return 0xE000 <= r && r <= 0xF8FF || r >= 0xF0000 && r&0xFFFF <= 0xFFFD
}

// isDirectionMark reports whether section 4.1 of RFC 3987 forbids a character.
func isDirectionMark(r rune) bool { return r == 0x200E || r == 0x200F || 0x202A <= r && r <= 0x202E }
