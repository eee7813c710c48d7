package envfile

import (
	"errors"
	"regexp"
	"strings"
)

// Variable is an assignment in a file.
type Variable struct {
	// Value contains ${NAME} where Expand inserts another variable.
	Name, Value string
	// Line is the line on which the assignment begins.
	Line int
	// Uses are the earlier variables that the value contains as ${NAME}.
	Uses []Use
	// Unexpanded reports whether the value refers to a variable in another way: with ${ or with the $NAME of an earlier variable.
	// Any other $ is probably part of a password.
	Unexpanded bool
	// Warning is set if other programs read another value from the line. It has the form "difference; fix".
	Warning string
	// start and end are the offsets of the value, including its quotes.
	start, end int
}

// Use is an occurrence of ${NAME} in a value.
type Use struct {
	Name   string
	offset int
}

const (
	warnDollar    = "Weir keeps $ as it is, but other programs expand it; write ${NAME} for an earlier variable, or put the value in single quotes"
	warnHash      = "Weir keeps # in the value, but dotenv for Node.js starts a comment there; put the value in single quotes"
	warnSpace     = "Weir keeps a carriage return or an unusual space in the value, but other programs remove it; delete it, or put the value in quotes"
	warnEscape    = `Weir replaces \", \\, \$ and \t and keeps other backslashes, but other programs differ; put the value in single quotes, without escapes`
	warnBackslash = `Weir keeps the backslashes, but other programs read \\ or a final \' as an escape; omit the quotes`
	warnQuote     = `Weir reads \' as a quote, but other programs keep the backslash; put the value in double quotes, without the backslash`
	warnBacktick  = "Weir reads backticks around a value as quotes, as dotenv for Node.js does, but other programs keep them; use single quotes"
)

// dollar matches a $ that some program expands. The groups are the name in ${NAME}, and the brace and the name of other forms.
const dollar = `\$(?:\{([A-Za-z_][\w.-]*)\}|(\{)?([A-Za-z_]\w*)|[\d$({])`

var (
	assignment = regexp.MustCompile(`^(?:export[ \t]+)?([A-Za-z_][A-Za-z0-9_.-]*)[ \t]*=`)
	comment    = regexp.MustCompile(`[ \t]#`)
	inUnquoted = regexp.MustCompile(`\\\$|` + dollar)
	inQuoted   = regexp.MustCompile(`(?s)\\.|` + dollar)
	escapes    = strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\t`, "\t", `\"`, `"`, `\\`, `\`, `\$`, `$`)
)

// Expand returns the value with the values of the variables that it uses.
func (v *Variable) Expand(values map[string]string) (string, error) {
	var b strings.Builder
	at := 0
	for _, u := range v.Uses {
		b.WriteString(v.Value[at:u.offset] + values[u.Name])
		if b.Len() > MaxSize {
			return "", errors.New("the value is larger than 1 MiB with the variables that it uses")
		}
		at = u.offset + len("${}") + len(u.Name)
	}
	return b.String() + v.Value[at:], nil
}

func parseVariable(text string, at int, defined map[string]bool) (Variable, error) {
	end := lineEnd(text, at)
	match := assignment.FindStringSubmatch(text[at:end])
	if match == nil {
		return Variable{}, errors.New("is not of the form NAME=value; put a value of several lines in quotes, and # before a comment")
	}
	at += len(match[0])
	v := Variable{Name: match[1], start: skipBlanks(text, at)}
	if v.start < end && strings.ContainsAny(text[v.start:v.start+1], "\"'`") {
		length, err := quotedLength(text[v.start:])
		if err == nil {
			v.end = v.start + length
			v.unquote(text[v.start], text[v.start+1:v.end-1], defined)
		}
		if err == nil || text[v.start] != '`' { // a password can begin with a backtick
			return v, err
		}
	}
	if found := comment.FindStringIndex(text[at:end]); found != nil {
		end = at + found[0]
	}
	value := strings.Trim(text[at:end], " \t")
	v.start = min(v.start, end)
	v.end = v.start + len(value)
	switch {
	case strings.Contains(value, "#"):
		v.Warning = warnHash
	case strings.Contains(value, "\r") || value != strings.TrimSpace(value):
		v.Warning = warnSpace
	}
	v.decode(value, inUnquoted, defined)
	return v, nil
}

// quotedLength returns the length of the quoted value at the beginning of text, including its quotes.
func quotedLength(text string) (int, error) {
	endsLine := func(at int) bool {
		at = skipBlanks(text, at)
		return at == len(text) || text[at] == '\n' || text[at] == '#'
	}
	end := 0
	for at := 1; at < len(text) && end == 0; at++ {
		switch {
		case text[at] == text[0]:
			end = at + 1
		case text[at] == '\\' && (text[0] == '"' || strings.HasPrefix(text[at+1:], text[:1])):
			at++
		}
	}
	// Without escapes, as in 'C:\dir\', the first quote closes the value. An escape wins only if the value then ends on the same line.
	if first := 2 + strings.IndexByte(text[1:], text[0]); text[0] != '"' && first > 1 && endsLine(first) &&
		(end == 0 || end > lineEnd(text, first) || !endsLine(end)) {
		return first, nil
	}
	switch {
	case end == 0:
		return 0, errors.New("the value has no closing quote")
	case !endsLine(end):
		return 0, errors.New("text follows the closing quote; write a backslash before a quote within the value")
	}
	return end, nil
}

func (v *Variable) unquote(quote byte, body string, defined map[string]bool) {
	switch {
	case quote == '"':
		v.decode(body, inQuoted, defined)
	case quote == '`':
		v.Value, v.Warning = body, warnBacktick
	case strings.Contains(body, `\'`):
		v.Value, v.Warning = strings.ReplaceAll(body, `\'`, "'"), warnQuote
	case strings.Contains(body, `\\`) || strings.HasSuffix(body, `\`):
		v.Value, v.Warning = body, warnBackslash
	default:
		v.Value = body
	}
}

// decode sets the value from a text in which special matches the escapes and the dollar signs.
func (v *Variable) decode(text string, special *regexp.Regexp, defined map[string]bool) {
	var b strings.Builder
	at := 0
	for _, span := range special.FindAllStringIndex(text, -1) {
		b.WriteString(text[at:span[0]])
		match := special.FindStringSubmatch(text[span[0]:span[1]])
		token, braced, brace, name := match[0], match[1], match[2], match[3]
		switch {
		case token[0] == '\\' && special == inQuoted:
			if token != `\n` && token != `\r` {
				v.Warning = warnEscape
			}
			token = escapes.Replace(token)
		case defined[braced]:
			v.Uses = append(v.Uses, Use{braced, b.Len()})
		default:
			v.Warning, v.Unexpanded = warnDollar, v.Unexpanded || braced != "" || brace != "" || defined[name]
		}
		b.WriteString(token)
		at = span[1]
	}
	v.Value = b.String() + text[at:]
}
