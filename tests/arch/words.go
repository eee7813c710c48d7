package arch

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// odd matches phrases that technical English avoids: pronouns for users and nodes, "who"
// and "what" as nouns, "X says whether", "is no X", a pronoun before "of" in place of its noun.
// TestWords has the rates of such phrases in other projects.
var odd = regexp.MustCompile(`(?i)\b(whoever|whomever|somebody|someone|nobody|anybody|he|him|his|she|her|for want of)\b` +
	`|(^|[.;:(] |\b(of|to|for|by|from|with|and|or|but|than|as|if|unless|that|because|since|while|where|when) )who\b` +
	`|\b(of|to|for|by|from|with|and|or|but|than|as|on|in|about|behind|that|is|are|gives?|has|have) what\b` +
	`|(^|[.;:(] )what\b|\b(that|those) of\b` +
	`|\b(says?|tells?|said|told|knows?) (whether|that|what|who|how|so|which|it)\b` +
	`|\b(is|are|was|were) no [a-z]+\b`)

// usual matches what odd matches although it is good English.
var usual = regexp.MustCompile(`(?i)\bthere (is|are|was|were) no |\b(is|are|was|were) no (longer|more|less|later|earlier)\b`)

// Words is how many words of an area were read, and the odd phrases in them.
type Words struct {
	Count   int
	Phrases []Finding
}

// PerThousand is the number of odd phrases in a thousand words.
func (w *Words) PerThousand() float64 {
	return 1000 * float64(len(w.Phrases)) / float64(max(w.Count, 1))
}

func (w *Words) read(path string, line int, text string) {
	w.Count += len(strings.Fields(text))
	for sentence := range sentences(text) {
		if strings.HasSuffix(sentence, "?") {
			continue
		}
		for range odd.FindAllStringIndex(usual.ReplaceAllString(sentence, ""), -1) {
			w.Phrases = append(w.Phrases, Finding{Rule: "words", Path: path, Line: line, Text: sentence})
		}
	}
}

// sentences splits a text after full stops, question marks and empty lines.
func sentences(text string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for paragraph := range strings.SplitSeq(text, "\n\n") {
			words := strings.Fields(paragraph)
			from := 0
			for i, word := range words {
				if last := word[len(word)-1]; last != '.' && last != '?' && i < len(words)-1 {
					continue
				}
				if !yield(strings.Join(words[from:i+1], " ")) {
					return
				}
				from = i + 1
			}
		}
	}
}

// storedText returns the text of a node that is part of the state and cannot be reworded: the code in
// a call of fault.Reason, or the registered description of a permission. Otherwise it returns nil.
func storedText(path string, n ast.Node) ast.Node {
	if call, ok := n.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "fault.Reason" {
		return call.Args[0]
	}
	if row, ok := n.(*ast.CompositeLit); ok && path == "core/op/permission.go" && row.Type == nil {
		return row.Elts[len(row.Elts)-1]
	}
	return nil
}

// Words reads the comments and the texts of each top-level folder, and the documentation. It omits
// stored texts.
func (t *Tree) Words() (map[string]*Words, error) {
	areas := map[string]*Words{}
	area := func(name string) *Words {
		if areas[name] == nil {
			areas[name] = &Words{}
		}
		return areas[name]
	}
	for _, f := range t.files {
		if f.generated {
			continue
		}
		top, _, _ := strings.Cut(f.dir, "/")
		for _, group := range f.syntax.Comments {
			area("comments "+top).read(f.path, t.fset.Position(group.Pos()).Line, group.Text())
		}
		if f.test {
			continue
		}
		stored := map[ast.Node]bool{}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			stored[storedText(f.path, n)] = true
			if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING && !stored[n] {
				if text, err := strconv.Unquote(literal.Value); err == nil && strings.Count(text, " ") >= 2 && !strings.Contains(text, `\b`) {
					area("texts "+top).read(f.path, t.fset.Position(literal.Pos()).Line, text)
				}
			}
			return true
		})
	}
	return areas, t.pages(area("docs"))
}

// pages reads the Markdown files, without code and without the generated reference.
func (t *Tree) pages(into *Words) error {
	return filepath.WalkDir(t.root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (strings.HasPrefix(d.Name(), ".") && path != t.root || d.Name() == "testdata" || d.Name() == "reference") {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, ".md") {
			return nil
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(t.root, path)
		if err != nil {
			return err
		}
		var text []string
		from, code := 1, false
		flush := func(next int) {
			into.read(filepath.ToSlash(name), from, strings.Join(text, "\n"))
			text, from = nil, next
		}
		for i, line := range strings.Split(string(raw), "\n") {
			fence := strings.HasPrefix(strings.TrimSpace(line), "```")
			code = code != fence
			if fence || code || strings.TrimSpace(line) == "" || strings.HasPrefix(line, "|") || strings.HasPrefix(line, "#") {
				flush(i + 1)
			}
			if !fence && !code {
				text = append(text, strings.TrimFunc(line, func(r rune) bool { return unicode.IsSpace(r) || r == '|' || r == '#' || r == '-' }))
			}
		}
		flush(0)
		return nil
	})
}

// parseWords reads how many odd phrases each area may have: lines of an area and a number.
func parseWords(text string) (map[string]int, error) {
	limits := map[string]int{}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		at := strings.LastIndexByte(line, ' ')
		n, err := strconv.Atoi(line[at+1:])
		if err != nil || at < 0 {
			return nil, fmt.Errorf("arch: %q is not an area and a number", line)
		}
		limits[strings.TrimSpace(line[:at])] = n
	}
	return limits, nil
}

// formatWords writes what parseWords reads, with the words in each area.
func formatWords(areas map[string]*Words) string {
	var lines []string
	for name, w := range areas {
		lines = append(lines, fmt.Sprintf("%s %d\n", name, len(w.Phrases)))
	}
	slices.Sort(lines)
	return "# Odd phrases in each area: see words.go. These numbers only fall.\n# go test ./tests/arch -run TestWords -update writes them.\n\n" + strings.Join(lines, "")
}
