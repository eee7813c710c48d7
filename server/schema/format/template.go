package format

import "strings"

// isTemplate checks the grammar of RFC 6570, section 2, with the erratum that allows an apostrophe in literals.
func isTemplate(text string) bool {
	for {
		literal, rest, opened := strings.Cut(text, "{")
		if !isEncoded(literal, isLiteral) {
			return false
		}
		if !opened {
			return true
		}
		expression, rest, closed := strings.Cut(rest, "}")
		if !closed || !isExpression(expression) {
			return false
		}
		text = rest
	}
}

func isLiteral(r rune) bool { return uri.allows(r, ":/?#[]@") || isUCS(r) || isPrivateUse(r) }

func isExpression(text string) bool {
	if text != "" && strings.ContainsRune("+#./;?&=,!@|", rune(text[0])) { // an operator
		text = text[1:]
	}
	return isList(text, ",", isVariable)
}

// isVariable checks a name with its modifier: an asterisk, or a length from 1 to 9999.
func isVariable(text string) bool {
	name, length, limited := strings.Cut(text, ":")
	if !limited {
		name = strings.TrimSuffix(name, "*")
	} else if !isNumber(length) || length[0] == '0' || len(length) > 4 {
		return false
	}
	return isList(name, ".", func(part string) bool {
		return part != "" && isEncoded(part, func(r rune) bool { return isAlphanumeric(r) || r == '_' })
	})
}
