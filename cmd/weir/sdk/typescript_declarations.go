package sdk

import (
	"regexp"
	"strings"
)

var (
	// A statement begins at the start of a line, a member of a class after four spaces. The lines of a comment or of the types of
	// parameters begin in other ways.
	statementStart = regexp.MustCompile(`^(/\*\*|//|\w)`)
	memberStart    = regexp.MustCompile(`^    (/\*\*|\w)`)

	// functionBody matches from the brace at the end of a signature. A brace after a colon opens the type of a parameter.
	functionBody = regexp.MustCompile(`(?s)([^:]) \{\n.*`)
	initializer  = regexp.MustCompile(`(?s) = .*`)
	asyncMarks   = strings.NewReplacer("async function*", "function", "async ", "")
)

// declarations returns the declaration file for the TypeScript client: its exported statements without their code. It is not a
// parser, and needs these conventions in exported code: it is indented by four spaces, each field and result has a type, and no
// parameter has a default value. The tests compile the result.
func declarations(source string) string {
	header, source, _ := strings.Cut(source, "\n\n")
	kept := []string{header}
	for _, s := range splitCode(source, statementStart) {
		rest, exported := strings.CutPrefix(s.code, "export ")
		switch {
		case !exported && !strings.HasPrefix(s.code, "declare global"):
		case strings.HasPrefix(rest, "class "):
			kept = append(kept, s.doc+"export declare "+classDeclaration(rest))
		case strings.HasPrefix(rest, "function "), strings.HasPrefix(rest, "async function"):
			kept = append(kept, s.doc+"export declare "+signature(rest))
		case strings.HasPrefix(rest, "namespace "):
			kept = append(kept, s.doc+"export declare "+rest)
		default:
			kept = append(kept, s.doc+s.code)
		}
	}
	return strings.Join(kept, "\n\n") + "\n"
}

// classDeclaration returns a class without the code of its members.
func classDeclaration(class string) string {
	head, body, _ := strings.Cut(strings.TrimSuffix(class, "}"), "\n")
	lines := []string{head}
	for _, member := range splitCode(body, memberStart) {
		if firstLine, _, _ := strings.Cut(member.code, "\n"); strings.HasSuffix(firstLine, ";") {
			lines = append(lines, member.doc+initializer.ReplaceAllString(member.code, ";"))
		} else {
			lines = append(lines, member.doc+signature(member.code))
		}
	}
	return strings.Join(lines, "\n") + "\n}"
}

// signature returns a function or a method without its body.
func signature(function string) string {
	return asyncMarks.Replace(functionBody.ReplaceAllString(function, "$1;"))
}

// documented is a statement or a member, with the comment above it.
type documented struct{ doc, code string }

// splitCode splits a source at the lines that match start.
func splitCode(source string, start *regexp.Regexp) []documented {
	var chunks [][]string
	for line := range strings.Lines(source) {
		if len(chunks) == 0 || start.MatchString(line) {
			chunks = append(chunks, nil)
		}
		chunks[len(chunks)-1] = append(chunks[len(chunks)-1], line)
	}
	var all []documented
	doc := ""
	for _, lines := range chunks {
		text := strings.Join(lines, "")
		switch trimmed := strings.TrimSpace(text); {
		case strings.HasPrefix(trimmed, "/**"):
			doc = text
		case trimmed != "":
			all = append(all, documented{doc: doc, code: strings.TrimRight(text, "\n")})
			doc = ""
		}
	}
	return all
}
